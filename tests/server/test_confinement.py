"""A document reaches nothing of the server but what it was sent or granted."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import asyncssh
import pytest

from tests.server.conftest import DOCUMENT
from tests.server.sent_password import encoded, password_in_cluster, with_password
from tests.server.serving import LAB, Api, Server

HOST_KEY = asyncssh.generate_private_key("ssh-ed25519").export_public_key().decode().strip()
CLUSTER = {"kind": "KubernetesCluster", "name": "alpha", "version": "1.36"}
SIMULATED = {"kind": "simulated"}


def inventory(**fields: object) -> dict[str, object]:
    machine = {"address": "127.0.9.1", "host_key": HOST_KEY, "key_file": "/sent/key"} | fields
    return {"provider": {"kind": "inventory", "machines": [machine]}}


def with_cluster(*more: object, **fields: object) -> dict[str, object]:
    return {"components": [CLUSTER | fields, *more]}


def release(**fields: object) -> dict[str, object]:
    return with_cluster({"kind": "HelmRelease", "name": "r", "cluster": "alpha", "version": "1.0.0"} | fields)


def pod(**application: object) -> dict[str, object]:
    return with_cluster(
        {"kind": "KubernetesPod", "name": "p", "cluster": "alpha", "applications": [{"name": "a"} | application]}
    )


_LOCAL = 'networks = ["127.0.9.0/24"]'
_CHART = {"chart": "c", "repository": "https://charts.invalid"}

REACHING: dict[str, tuple[dict[str, object], str]] = {
    "provider.kind": ({"provider": {"kind": "nspawn"}}, "nspawn = true"),
    "provider.cloud": ({"provider": {"kind": "openstack", "cloud": "ours", "project": "x"}}, 'clouds = ["ours/x"]'),
    "provider.context": ({"provider": {"kind": "kubeconfig", "context": "prod"}}, 'contexts = ["prod"]'),
    "machines[0].address": (inventory(), _LOCAL),
    "machines[0].agent": (inventory(agent=True), f"{_LOCAL}\nagent = true"),
    "machines[0].ssh_config": (inventory(ssh_config=True), f"{_LOCAL}\nssh_config = true"),
    "machines[0].key_file": (inventory(key_file="/srv/keys/id"), f'{_LOCAL}\npaths = ["/srv/keys"]'),
    "bundle": (inventory() | {"bundle": "/srv/bundles/b"}, f'{_LOCAL}\npaths = ["/srv/bundles"]'),
    "registry.ca": (with_cluster(registry={"host": "r.invalid", "ca": "/srv/ca.pem"}), 'paths = ["/srv/ca.pem"]'),
    "repository": (release(**_CHART), 'networks = ["*.invalid"]'),
    "chart": (release(chart="oci://charts.invalid:5000/c"), 'networks = ["charts.invalid"]'),
    "values.a[0].env": (
        release(**_CHART, values={"a": [{"kind": "secret", "env": "OS_PASSWORD"}]}),
        'networks = ["*"]\nvariables = ["OS_*"]',
    ),
    "env.KEY.file": (pod(image="x", env={"KEY": {"kind": "secret", "file": "~/keys/ca.key"}}), 'paths = ["~/keys"]'),
    "parameters.password.env": (
        pod(catalogue="redis", parameters={"password": {"env": "PATH"}}),
        'variables = ["PATH"]',
    ),
}
"""By the field that reaches out: a document, and the grant that allows it."""


def draft(name: str, fields: dict[str, object]) -> dict[str, Any]:
    text = json.dumps({"environment": name, "provider": SIMULATED} | fields, indent=1)
    return {"text": text, "secrets": encoded({"file:/sent/key": "key"})}


def granting(server: Server, environment: str, grant: str) -> None:
    server.configure(f'[[server.grants]]\nenvironments = ["{environment}"]\n{grant}\n')


@pytest.mark.parametrize("field", REACHING)
def test_a_field_that_reaches_out_needs_a_grant_for_its_environment(server: Server, admin: Api, field: str) -> None:
    (fields, grant), name = REACHING[field], f"new-{list(REACHING).index(field)}"
    granting(server, "lab", grant)
    for method, path, body in (
        ("PUT", "draft", draft(name, fields)),
        ("POST", "plans", {"document": draft(name, fields)}),
    ):
        problems = admin(method, f"/environments/{name}/{path}", body, status=422)["problems"]
        assert any(problem["field"].endswith(field) for problem in problems), problems
    admin("GET", f"/environments/{name}", status=404)

    granting(server, "new-*", grant)
    assert "draft saved" in admin("PUT", f"/environments/{name}/draft", draft(name, fields))["message"]


def test_a_stored_document_is_refused_once_its_grant_is_gone(server: Server, admin: Api) -> None:
    granting(server, "gone", _LOCAL)
    admin("PUT", "/environments/gone/draft", draft("gone", inventory()))
    server.configure("")
    for method, path in (("POST", "plans"), ("POST", "deployments"), ("GET", "preview"), ("GET", "status")):
        failure = admin(method, f"/environments/gone/{path}", {} if method == "POST" else None, status=409)
        assert 'provider.machines[0].address: "127.0.9.1"' in failure["message"]


@pytest.mark.parametrize("path", ["granted/link", "granted-not/x"])
def test_nothing_leads_out_of_a_granted_directory(server: Server, admin: Api, path: str) -> None:
    (granted := server.directory / "granted").mkdir(exist_ok=True)
    if not (granted / "link").is_symlink():
        (granted / "link").symlink_to(server.home.path / "identity")
    granting(server, "*", f'{_LOCAL}\npaths = ["{granted}"]')
    body = draft("out", inventory() | {"bundle": f"{server.directory}/{path}"})
    (problem,) = admin("PUT", "/environments/out/draft", body, status=422)["problems"]
    assert problem["field"] == "bundle" and "`paths` in `server.grants`" in str(problem)


def test_a_document_cannot_name_another_environment_than_its_request(server: Server) -> None:
    failure = server.caller("dev", "change", ["dev"])("PUT", "/environments/dev/draft", {"text": DOCUMENT}, status=422)
    assert failure["problems"][0]["field"] == "environment"


def test_a_secret_is_sent_used_and_never_returned(server: Server, admin: Api, tmp_path: Path) -> None:
    """The server's own file of that name is never read."""
    server.configure("")
    (file := tmp_path / "password").write_text("the server's own")
    name, text = f"file:{file}", with_password(file)
    admin("PUT", f"{LAB}/draft", {"text": text, "secrets": encoded({name: "first-secret\n", "env:UNUSED": "x"})})
    admin.ended(admin("POST", f"{LAB}/deployments", {}))

    assert password_in_cluster(admin) == "first-secret"
    assert [secret["name"] for secret in admin("GET", f"{LAB}/secrets")] == [name]
    stored = (path for path in server.home.path.rglob("*") if path.is_file() and "simulator" not in path.parts)
    assert [path for path in stored if b"first-secret" in path.read_bytes()] == []

    job = server.caller("pull-request", "change", ["lab"], ["plan"])
    plan = job("POST", f"{LAB}/plans", {"document": {"text": text, "secrets": encoded({name: "planted"})}})
    assert (plan["steps"], "the server keeps its own" in plan["warnings"][0]) == ([], True)
    job("PATCH", f"{LAB}/secrets", {"secrets": encoded({name: "planted"})}, status=403)
    for caller, content, warns in ((admin, "first-secret\n", False), (admin, "x", True), (job, "first-secret\n", True)):
        saved = caller("PUT", f"{LAB}/draft", {"text": text, "secrets": encoded({name: content})})
        assert ("the server keeps its own" in str(saved["warnings"])) == warns
        caller("DELETE", f"{LAB}/draft")

    admin("PATCH", f"{LAB}/secrets", {"secrets": encoded({name: "second-secret"})})
    assert "secrets was replaced" in admin("POST", f"{LAB}/deployments", {"plan": plan["id"]}, status=409)["message"]
    admin.ended(admin("POST", f"{LAB}/deployments", {}))
    assert password_in_cluster(admin) == "second-secret"

    admin("POST", f"{LAB}/clone", {"name": "copy"})
    assert admin("GET", "/environments/copy/secrets") == []
    assert "was not sent to the server" in admin("POST", "/environments/copy/plans", {}, status=409)["message"]


def test_a_plan_replaces_no_secret_that_the_server_has_by_a_grant(server: Server, admin: Api, tmp_path: Path) -> None:
    (file := tmp_path / "granted").write_text("the server's own")
    granting(server, "lab", f'paths = ["{file}"]')
    admin("PUT", f"{LAB}/draft", {"text": with_password(file)})
    admin.ended(admin("POST", f"{LAB}/deployments", {}))

    job, planted = server.caller("planter", "change", ["lab"], ["plan"]), encoded({f"file:{file}": "planted"})
    plan = job("POST", f"{LAB}/plans", {"document": {"text": with_password(file), "secrets": planted}})
    assert (plan["steps"], "the server keeps its own" in plan["warnings"][0]) == ([], True)


def test_a_name_that_is_used_again_inherits_no_secret_but_a_renamed_environment_keeps_them(
    server: Server, admin: Api
) -> None:
    granting(server, "*", _LOCAL)
    admin("PUT", "/environments/first/draft", draft("first", inventory()))
    admin("POST", "/environments/first/rename", {"name": "second"})
    assert len(admin("GET", "/environments/second/secrets")) == 1

    admin("DELETE", "/environments/second/draft")
    admin("PUT", "/environments/second/draft", draft("second", inventory()) | {"secrets": {}}, status=422)
