"""Secrets are planted in generated objects, and looked for in everything that is made of an object."""

from __future__ import annotations

import base64
import json
from collections.abc import Callable, Iterator
from typing import Any

import msgspec
from hypothesis import given
from hypothesis import strategies as st

from core.kube.changes.fields import differences, hide_in_spec
from core.kube.comparison.comparing import Sides
from core.kube.describe.describing import description
from core.kube.helm.manifests import manifest_text, notes_text, objects_text, value_secrets
from core.kube.helm.storage import Release
from core.kube.objects.editing import LAST_APPLIED, to_yaml
from core.support.redact.known import KnownSecrets
from core.support.redact.objects import hide_secret_data, hide_secrets, secrets_in
from core.workloads.manifests.objects import DesiredObject, object_change
from core.workloads.object_reference import reference_to

Object = dict[str, Any]
CORE = "Zq7xK2mW9"
"""The part of every planted secret that no output may have."""

NAMES = st.sampled_from(["DB_PASSWORD", "MYSQL_PWD", "ENCRYPTION_KEY", "apiToken", "secretKey", "client-secret"])
AROUND = st.text("ab1;/:@,&=+!é'\" ", max_size=4)
ANNOTATIONS = st.sampled_from([LAST_APPLIED, "kapp.k14s.io/original", "example.org/before"])


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def workload(**container: Any) -> Object:
    spec = {"containers": [{"name": "site", "image": "nginx:1.29", **container}]}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "spec": {"selector": {}, "template": {"spec": spec}}}


def plain(kind: str, **fields: Any) -> Object:
    return {"apiVersion": "v1", "kind": kind, **fields}


def address(secret: str) -> str:
    return "amqp://app:{}@mq/".format(secret.replace(" ", "").replace('"', ""))


PLACES: list[Callable[[str, str], Object]] = [
    lambda name, secret: workload(env=[{"name": name, "value": secret}]),
    lambda name, secret: workload(env=[{"name": "BROKER", "value": address(f"p{secret}")}]),
    lambda name, secret: workload(args=[f"--{name}", secret]),
    lambda name, secret: workload(args=["--verbose", f"--{name}={secret}"]),
    lambda name, secret: workload(command=["sh", "-c", f"run --{name} {json.dumps(secret)} now"]),
    lambda name, secret: workload(
        livenessProbe={"httpGet": {"port": 80, "httpHeaders": [{"name": "Authorization", "value": secret}]}}
    ),
    lambda name, secret: plain("ConfigMap", data={name: secret}),
    lambda name, secret: plain("ConfigMap", data={"app.yaml": to_yaml({"a": 1, "db": {name: secret}})}),
    lambda name, secret: plain("ConfigMap", data={"app.json": json.dumps({"db": {name: secret}})}),
    lambda name, secret: plain("Secret", data={"anything": encoded(secret)}),
    lambda name, secret: plain("Database", spec={"users": [{"name": "app", name: secret}]}),
    lambda name, secret: plain("Database", spec={"credentials": {"app": secret}}),
]
COPIES: list[Callable[[Object], str]] = [json.dumps, to_yaml, lambda manifest: encoded(json.dumps(manifest))]


@st.composite
def versions(draw: st.DrawFn) -> tuple[Object, Object, list[str]]:
    """Two versions of an object that differ in a secret, and the secrets."""
    place, name, before, after = draw(st.sampled_from(PLACES)), draw(NAMES), draw(AROUND), draw(AROUND)
    annotation, copy = draw(ANNOTATIONS), draw(st.none() | st.sampled_from(COPIES))
    secrets = [f"{before}{CORE}{number}{after}" for number in (1, 2)]
    old, new = (place(name, secret) | {"metadata": {"name": "web", "namespace": "shop"}} for secret in secrets)
    if copy is not None:
        new["metadata"]["annotations"] = {annotation: copy(new)}
    return old, new, secrets


def outputs(old: Object, new: Object) -> Iterator[tuple[str, object]]:
    known = KnownSecrets(secrets_in(new))
    yield "incident", (to_yaml(hide_secrets(new, known=known)), description(hide_secrets(new, known=known)))
    yield "compare", Sides.of(old, new).described("old", "new")
    yield "plan", object_change(DesiredObject(reference_to(new), new), old, new)
    yield "release", (manifest_text(to_yaml(new), reveal=False), objects_text([new], [old], reveal=False))
    yield "annotations", hide_secret_data(new)["metadata"]
    if "spec" in new:
        yield "changes", (differences(old["spec"], new["spec"], "spec"), differences({}, new["spec"], "spec"))
        yield "memory", hide_in_spec(msgspec.json.encode(new["spec"]))
    if new["kind"] == "Secret":
        yield "console", (hide_secret_data(new), description(new))


@given(versions())
def test_no_output_has_a_planted_secret(planted: tuple[Object, Object, list[str]]) -> None:
    old, new, _ = planted
    traces = [CORE, *(encoded(CORE[offset:][:6]) for offset in range(3))]
    assert [(name, shown) for name, shown in outputs(old, new) if any(trace in str(shown) for trace in traces)] == []


@given(versions())
def test_a_changed_secret_is_a_difference_and_an_equal_one_is_none(planted: tuple[Object, Object, list[str]]) -> None:
    old, new, _ = planted
    assert Sides.of(old, new | {"metadata": old["metadata"]}).differences
    assert not Sides.of(new, new).differences
    assert hide_secrets(hide_secrets(old)) == hide_secrets(old)


@given(NAMES, AROUND)
def test_notes_and_manifests_hide_what_the_values_of_a_release_hide(name: str, around: str) -> None:
    given_value, default, generated = (f"{around}{CORE}{number}" for number in range(3))
    stored = {
        "name": "shop",
        "namespace": "shop",
        "version": 1,
        "info": {"notes": f"Use {given_value} or {default} or {generated} at shop.example.org"},
        "config": {"auth": {name: given_value}, "host": "shop.example.org"},
        "chart": {"values": {"admin": {name: default}}},
        "manifest": to_yaml(plain("Secret", metadata={"name": "shop"}, data={"made": encoded(generated)})),
    }
    release = msgspec.convert(stored, Release)
    assert CORE not in notes_text(release, reveal=False)
    assert notes_text(release, reveal=False).endswith(" at shop.example.org")
    assert notes_text(release, reveal=True) == release.info.notes
    listed = to_yaml(plain("List", items=[plain("ConfigMap", data={"login": f"admin {given_value}"})]))
    assert CORE not in manifest_text(f"# {default}\n{listed}", reveal=False, known=value_secrets(release))
