"""Previews of manifests, their application and its undo; for simulated and real API servers.

A test module takes these tests and brings the fixtures `backend`, `cluster` and `guard`.
"""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.api.backend import ConsoleApi
from core.api.live.writing import Manifests
from core.api.local.manifests import parse_manifests
from core.api.objects import Target
from core.api.operations import Finished
from core.backend import Backend
from core.kube.client.api import Cluster
from core.kube.objects.editing import path_of, secret_values
from core.kube.tables.kinds import CONFIG_MAP, NAMESPACE, SECRET
from core.support.errors import Refusal
from tests.simulator.live.sample_objects import DEFINITION, create
from tests.simulator.live.targeting import Guard
from tests.simulator.live.undoing import act, gone, read
from tests.simulator.live.world import ALPHA
from tui.actions.writing.templates import KINDS, template_of

BUNDLE = """
{apiVersion: apply.example/v1, kind: Oar, metadata: {name: left, namespace: yard}, spec: {length: 4}}
---
{apiVersion: v1, kind: Secret, metadata: {name: keys, namespace: yard}, stringData: {pw: applied-canary}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: yard}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: oars.apply.example}
spec:
  group: apply.example
  scope: Namespaced
  names: {plural: oars, kind: Oar}
  versions:
  - {name: v1, served: true, storage: true,
     schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
"""


def manifests(text: str) -> Manifests:
    return Manifests(ALPHA, "default", parse_manifests([("a.yaml", text.encode())]))


async def apply(backend: ConsoleApi, text: str) -> Finished:
    return await backend.apply.perform(manifests(text), (await backend.apply.preview(manifests(text))).state)


def config_map(name: str, value: str) -> str:
    return f"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: {name}}}, data: {{colour: {value}}}}}"


class TestApply:
    async def test_a_preview_changes_nothing_and_an_undo_takes_all_back(
        self, backend: Backend, cluster: Cluster
    ) -> None:
        old = await create(cluster, CONFIG_MAP, "old", data={"colour": "red", "size": "xl"})
        new, before = replace(old, name="new", uid=""), await read(cluster, old)
        text = f"{config_map('old', 'blue')}\n---\n{config_map('new', 'green')}"
        changed, created = (await backend.apply.preview(manifests(text))).changes
        assert (changed.verb, created.verb, changed.after) == (
            "change",
            "create",
            changed.before.replace("red", "blue"),
        )
        assert (await read(cluster, old), await cluster.get(path_of(new))) == (before, None)
        finished = await apply(backend, text)
        assert finished.text == "applied: 1 created, 1 changed"
        assert (await read(cluster, old))["data"] == {"colour": "blue", "size": "xl"}
        assert (await backend.apply.preview(manifests(text))).refusal == "nothing would change"
        await backend.undo.perform(finished.undo)
        assert ((await read(cluster, old))["data"], await cluster.get(path_of(new))) == (before["data"], None)

    async def test_namespaces_and_definitions_come_first(self, backend: Backend, cluster: Cluster) -> None:
        assert "applied-canary" not in repr(await backend.apply.preview(manifests(BUNDLE)))
        kept = (await apply(backend, BUNDLE)).undo
        assert secret_values(await read(cluster, Target(ALPHA, SECRET, "keys", "yard"))) == {"pw": b"applied-canary"}
        foreign = await create(cluster, CONFIG_MAP, "foreign", "yard")
        assert "yard/foreign has been created since" in (await backend.undo.preview(kept)).refusal
        await cluster.delete(path_of(foreign))
        await backend.undo.perform(kept)
        await gone(cluster, Target(ALPHA, NAMESPACE, "yard"))
        await gone(cluster, Target(ALPHA, DEFINITION, "oars.apply.example"))

    @pytest.mark.parametrize("name", KINDS)
    async def test_the_server_accepts_each_template(self, backend: Backend, name: str) -> None:
        text = template_of(await backend.live.kind(ALPHA, name), "default")
        assert [change.verb for change in (await backend.apply.preview(manifests(text))).changes] == ["create"]

    async def test_a_change_after_the_preview_is_not_overwritten(self, backend: Backend, cluster: Cluster) -> None:
        target = await create(cluster, CONFIG_MAP, "raced", data={"colour": "red"})
        preview = await backend.apply.preview(blue := manifests(config_map("raced", "blue")))
        await cluster.patch(path_of(target), {"data": {"colour": "green"}})
        with pytest.raises(Refusal, match="changed since"):
            await backend.apply.perform(blue, preview.state)
        assert (await read(cluster, target))["data"] == {"colour": "green"}

    @pytest.mark.parametrize(
        ("second", "reason"),
        [
            ("{apiVersion: v1, kind: Boat, metadata: {name: a}}", "has no kind Boat in v1"),
            ("{apiVersion: v1, kind: ConfigMap, metadata: {name: a, namespace: nope}}", "nope does not exist"),
            ("{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: []}}", "Pod default/a"),
            (
                "{apiVersion: v1, kind: Secret, metadata: {name: a}, data: {a: '[hidden: 4 characters]'}}",
                "in the place",
            ),
            ("{apiVersion: v1, kind: Secret, metadata: {name: a}, stringData: {a: 1.50}}", "single quotes"),
            ("{apiVersion: v1, kind: ConfigMap, metadata: {generateName: a}}", "a.yaml:3: metadata.name"),
            (config_map("innocent", "red"), "occurs twice"),
        ],
    )
    async def test_one_bad_object_refuses_all(
        self, backend: Backend, cluster: Cluster, second: str, reason: str
    ) -> None:
        with pytest.raises(Refusal, match=reason):
            await apply(backend, f"{config_map('innocent', 'red')}\n---\n{second}")
        assert await cluster.get(path_of(Target(ALPHA, CONFIG_MAP, "innocent", "default"))) is None

    async def test_a_rule_about_edits_covers_labels_and_files(
        self, backend: Backend, cluster: Cluster, guard: Guard
    ) -> None:
        target = await create(cluster, CONFIG_MAP, "ruled", data={"colour": "red"})
        guard('actions = ["edit"];deny = true')
        for attempt in (act(backend, "label", target, labels="a=b"), apply(backend, config_map("ruled", "blue"))):
            with pytest.raises(Refusal, match="guardrails"):
                await attempt
        await backend.guards.set_read_only("lab", True)
        with pytest.raises(Refusal, match="read-only"):
            await apply(backend, config_map("unruled", "blue"))
