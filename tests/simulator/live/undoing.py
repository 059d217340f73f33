"""Every undo is followed by a comparison with the object as it was; for simulated and real API servers.

A test module takes these tests and brings the fixtures `backend`, `cluster` and `guard`.
"""

from __future__ import annotations

import asyncio
import base64
import json
from typing import Any

import pytest

from core.api.backend import ConsoleApi
from core.api.objects import Kind, Target
from core.api.operations import EditConflict, Finished, JournalQuery, Replaced, Unconfirmed
from core.backend import Backend
from core.kube.client.api import Cluster, Object
from core.kube.objects.editing import path_of, secret_values
from core.kube.objects.relations import VOLUME
from core.kube.tables.kinds import CLAIM, CONFIG_MAP, CRON_JOB, DEPLOYMENT, JOB, NAMESPACE, NODE, POD, SECRET, SERVICE
from core.kube.writes.sending import send
from core.operations.undo import undoing
from core.support.errors import Refusal, Trouble
from tests.simulator.live.sample_objects import DEFINITION, POD_SPEC, create, define, deployment
from tests.simulator.live.targeting import Guard
from tests.simulator.live.world import ALPHA

JOB_SPEC = {"template": {"spec": POD_SPEC | {"restartPolicy": "Never"}}}
COUNTERS = ("/revision", "/ttl")
STORAGE = {"accessModes": ["ReadWriteOnce"], "storageClassName": "by-hand"}


async def read(cluster: Cluster, target: Target) -> Object:
    manifest = await cluster.get(path_of(target))
    assert manifest is not None, f"{target} does not exist"
    return manifest


async def state(cluster: Cluster, target: Target) -> Object:
    """The object without its status and what counts its versions; the product's own idea of that is not used."""
    manifest = await read(cluster, target)
    metadata = manifest["metadata"]
    notes = {name: text for name, text in metadata.get("annotations", {}).items() if not name.endswith(COUNTERS)}
    fields = {name: part for name, part in manifest.items() if name not in ("status", "metadata")}
    # The node controller's taints follow a moment later.
    fields.get("spec", {}).pop("taints", None)
    return fields | {"labels": metadata.get("labels", {}), "annotations": notes}


async def act(backend: ConsoleApi, name: str, *targets: Target, **arguments: Any) -> str:
    """Perform an operation; returns the id of its undo."""
    *_, finished = [update async for update in backend.live.perform(name, targets, arguments)]
    assert isinstance(finished, Finished)
    assert not finished.failed, finished.text
    return finished.undo


async def edit(backend: Backend, target: Target, old: str, new: str) -> str:
    while True:
        base = await backend.live.editable(target)
        assert old in base
        if isinstance(answer := await backend.live.replace(target, base, base.replace(old, new)), Replaced):
            return answer.undo


async def delete(backend: Backend, cluster: Cluster, target: Target) -> str:
    kept = await act(backend, "delete", target)
    await gone(cluster, target)
    return kept


async def gone(cluster: Cluster, target: Target) -> None:
    while await cluster.get(path_of(target)) is not None:
        await asyncio.sleep(0.05)


async def warnings(backend: Backend, kept: str) -> str:
    return " ".join(warning for change in (await backend.undo.preview(kept)).changes for warning in change.warnings)


async def bound_claim(cluster: Cluster, name: str, policy: str) -> tuple[Target, Target]:
    disk = {"capacity": {"storage": "1Gi"}, "hostPath": {"path": "/srv/a"}, "persistentVolumeReclaimPolicy": policy}
    volume = await create(cluster, VOLUME, name, spec=STORAGE | disk)
    request = {"volumeName": name, "resources": {"requests": {"storage": "1Gi"}}}
    claim = await create(cluster, CLAIM, name, spec=STORAGE | request)
    await bound(cluster, claim)
    return claim, volume


async def bound(cluster: Cluster, claim: Target) -> None:
    while (await read(cluster, claim)).get("status", {}).get("phase") != "Bound":
        await asyncio.sleep(0.05)


def encoded(**values: bytes) -> Object:
    return {name: base64.b64encode(value).decode() for name, value in values.items()}


class TestUndo:
    @pytest.mark.parametrize(
        ("name", "kind", "arguments"),
        [
            ("scale", DEPLOYMENT, {"replicas": 0}),
            ("scale-up", DEPLOYMENT, {}),
            ("scale-down", DEPLOYMENT, {}),
            ("set-image", DEPLOYMENT, {"container": "main", "image": "httpd:2.4"}),
            ("hold", DEPLOYMENT, {}),
            ("label", DEPLOYMENT, {"labels": "tier=web, team-"}),
            ("suspend", CRON_JOB, {}),
            ("cordon", NODE, {}),
            ("drain", NODE, {}),
        ],
    )
    async def test_an_operation_is_undone_and_done_again(
        self, backend: Backend, cluster: Cluster, name: str, kind: Kind, arguments: Object
    ) -> None:
        specs = {DEPLOYMENT: deployment(name), CRON_JOB: {"schedule": "0 3 1 1 *", "jobTemplate": {"spec": JOB_SPEC}}}
        target = await create(cluster, kind, name, spec=specs.get(kind, {}), metadata={"labels": {"team": "shop"}})
        before, kept = await state(cluster, target), await act(backend, name, target, **arguments)
        after = await state(cluster, target)
        assert after != before
        await backend.undo.perform(kept)
        assert await state(cluster, target) == before
        revert, original = await backend.undo.find()
        assert (original.id, original.is_undone) == (kept, True)
        assert [entry.id for entry in await backend.journal.find(JournalQuery())] == [revert.entry, original.entry]
        assert (await backend.undo.preview(kept)).refusal == "it has been undone"
        await backend.undo.perform(revert.id)
        assert await state(cluster, target) == after
        assert not (await backend.undo.find())[-1].is_undone

    @pytest.mark.parametrize(
        ("kind", "fields"),
        [
            (CONFIG_MAP, {"data": {"a": "1\n2\n"}}),
            (SECRET, {"data": encoded(key=b"\x00\xff")}),
            (DEPLOYMENT, {"spec": deployment("deleted")}),
            (SERVICE, {"spec": {"type": "NodePort", "selector": {"app": "a"}, "ports": [{"port": 80}]}}),
        ],
    )
    async def test_a_deleted_object_comes_back(
        self, backend: Backend, cluster: Cluster, kind: Kind, fields: Object
    ) -> None:
        target = await create(cluster, kind, "deleted", metadata={"annotations": {"a": "b"}}, **fields)
        before = await state(cluster, target)
        await backend.undo.perform(await delete(backend, cluster, target))
        assert await state(cluster, target) == before

    async def test_a_job_comes_back_and_says_that_it_runs_again(self, backend: Backend, cluster: Cluster) -> None:
        job = await create(cluster, JOB, "once", spec=JOB_SPEC)
        before, kept = await state(cluster, job), await delete(backend, cluster, job)
        assert "runs again" in await warnings(backend, kept)
        await backend.undo.perform(kept)
        uid = (await read(cluster, job))["metadata"]["uid"]
        assert json.loads(json.dumps(await state(cluster, job)).replace(uid, job.uid)) == before

    async def test_a_service_whose_port_was_taken_says_so(self, backend: Backend, cluster: Cluster) -> None:
        spec = {"type": "NodePort", "ports": [{"port": 80, "nodePort": 31082}]}
        kept = await delete(backend, cluster, await create(cluster, SERVICE, "former", spec=spec))
        await create(cluster, SERVICE, "later", spec=spec)
        assert "has new ones" in (await backend.undo.perform(kept)).text

    async def test_actions_are_undone_one_after_another_also_across_a_deletion(
        self, backend: Backend, cluster: Cluster
    ) -> None:
        target = await create(cluster, DEPLOYMENT, "chain", spec=deployment("chain"))
        before = await state(cluster, target)
        await edit(backend, target, "nginx:1.29", "nginx:1.28")
        await asyncio.gather(*(act(backend, "scale-up", target) for _ in range(3)))
        assert (await read(cluster, target))["spec"]["replicas"] == 4
        await delete(backend, cluster, target)
        for kept in await backend.undo.find():
            await backend.undo.perform(kept.id)
        assert await state(cluster, target) == before

    async def test_a_later_change_of_any_object_refuses_all(self, backend: Backend, cluster: Cluster) -> None:
        targets = [await create(cluster, CONFIG_MAP, name, data={"a": "1"}) for name in ("first", "second")]
        kept = await act(backend, "label", *targets, labels="tier=web")
        await cluster.patch(path_of(targets[1]), {"data": {"a": "2"}})
        now = [await read(cluster, target) for target in targets]
        preview = await backend.undo.preview(kept)
        assert preview.refusal == "ConfigMap default/second has been changed since: data.a"
        assert "tier: web" in preview.changes[0].before
        with pytest.raises(Refusal, match="changed since"):
            await backend.undo.perform(kept)
        assert [await read(cluster, target) for target in targets] == now

    async def test_a_scaling_during_an_undo_is_not_overwritten(
        self, backend: Backend, cluster: Cluster, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        target = await create(cluster, DEPLOYMENT, "contested", spec=deployment("contested"))
        kept = await act(backend, "scale-up", target)

        async def scale_first(*arguments: Any) -> Any:
            monkeypatch.setattr(undoing, "send", send)
            await act(backend, "scale-up", target)
            return await send(*arguments)

        monkeypatch.setattr(undoing, "send", scale_first)
        with pytest.raises(Trouble, match=r"changed since.*spec\.replicas"):
            await backend.undo.perform(kept)
        assert (await read(cluster, target))["spec"]["replicas"] == 3

    async def test_a_namesake_is_left_alone(self, backend: Backend, cluster: Cluster) -> None:
        target = await create(cluster, CONFIG_MAP, "namesake")
        labelled = await act(backend, "label", target, labels="a=b")
        deleted = await delete(backend, cluster, target)
        assert "has been deleted since" in (await backend.undo.preview(labelled)).refusal
        await create(cluster, CONFIG_MAP, "namesake", metadata={"labels": {"a": "b"}})
        for kept in (labelled, deleted):
            with pytest.raises(Refusal, match="has been created again since"):
                await backend.undo.perform(kept)

    async def test_a_deletion_that_waits_is_named(self, backend: Backend, cluster: Cluster) -> None:
        target = await create(cluster, CONFIG_MAP, "held", metadata={"finalizers": ["example.org/hold"]})
        refusal = (await backend.undo.preview(await act(backend, "delete", target))).refusal
        assert "is still being deleted, and waits for example.org/hold" in refusal

    async def test_what_a_controller_replaces_has_no_undo(self, backend: Backend, cluster: Cluster) -> None:
        owner = await create(cluster, CONFIG_MAP, "owner")
        reference = {"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": owner.uid, "controller": True}
        pod = await create(cluster, POD, "owned", spec=POD_SPEC, metadata={"ownerReferences": [reference]})
        assert (await act(backend, "delete", pod), await backend.undo.find()) == ("", [])

    async def test_a_claim_gets_its_retained_volume_again(self, backend: Backend, cluster: Cluster) -> None:
        claim, volume = await bound_claim(cluster, "retained", "Retain")
        before, kept = await state(cluster, claim), await delete(backend, cluster, claim)
        assert await warnings(backend, kept) == ""
        await backend.undo.perform(kept)
        await bound(cluster, claim)
        assert await state(cluster, claim) == before
        assert (await read(cluster, volume))["spec"]["claimRef"]["uid"] != claim.uid

    async def test_a_claim_says_that_its_data_is_gone(self, backend: Backend, cluster: Cluster) -> None:
        claim, _ = await bound_claim(cluster, "reclaimed", "Delete")
        before, kept = (await state(cluster, claim))["spec"], await delete(backend, cluster, claim)
        assert "its data does not come back" in await warnings(backend, kept)
        await backend.undo.perform(kept)
        assert (await state(cluster, claim))["spec"] | {"volumeName": "reclaimed"} == before

    async def test_a_namespace_comes_back_with_its_objects(self, backend: Backend, cluster: Cluster) -> None:
        namespace = await create(cluster, NAMESPACE, "shop")
        inside = [
            await create(cluster, SECRET, "keys", "shop", data=encoded(key=b"sesame")),
            await create(cluster, DEPLOYMENT, "web", "shop", spec=deployment("web")),
            await create(cluster, SERVICE, "web", "shop", spec={"selector": {"app": "web"}, "ports": [{"port": 80}]}),
        ]
        labelled = await act(backend, "label", inside[0], labels="a=b")
        before = [await state(cluster, target) for target in (namespace, *inside)]
        await backend.undo.perform(await delete(backend, cluster, namespace))
        assert [await state(cluster, target) for target in (namespace, *inside)] == before
        assert not (await backend.undo.preview(labelled)).refusal

    async def test_a_definition_comes_back_with_its_objects(self, backend: Backend, cluster: Cluster) -> None:
        kind = Kind("Boat", "boats", "undo.example/v1")
        await define(cluster, kind)
        boat = await create(cluster, kind, "gondola", spec={"oars": 1})
        before = await state(cluster, boat)
        await backend.undo.perform(await delete(backend, cluster, Target(ALPHA, DEFINITION, kind.id)))
        assert await state(cluster, boat) == before

    async def test_guardrails_and_read_only_hold(self, backend: Backend, cluster: Cluster, guard: Guard) -> None:
        target = await create(cluster, DEPLOYMENT, "guarded", spec=deployment("guarded", 0))
        before, kept = await state(cluster, target), await act(backend, "scale-up", target)
        await backend.guards.set_read_only("lab", True)
        with pytest.raises(Refusal, match="read-only"):
            await backend.undo.perform(kept)
        await backend.guards.set_read_only("lab", False)
        guard('actions = ["scale"];deny = true')
        assert "guardrails[1]" in (await backend.undo.preview(kept)).refusal
        guard('confirm = "name"')
        with pytest.raises(Unconfirmed):
            await backend.undo.perform(kept, ["another"])
        assert await state(cluster, target) != before
        await backend.undo.perform(kept, ["guarded"])
        assert await state(cluster, target) == before


class TestSecrets:
    @pytest.mark.parametrize("typed", ["Summer2027ab", "postgres", "0123", "1.50", "true", "null", "пароль"])
    async def test_what_is_typed_is_stored(self, backend: Backend, cluster: Cluster, typed: str) -> None:
        others = {"binary": b"\xff\x00", "lines": b"a\r\n b \n", "empty": b"", "number": b"007"}
        secret = await create(cluster, SECRET, f"typed-{typed.encode().hex()}", data=encoded(pw=b"sesame", **others))
        before, kept = await state(cluster, secret), await edit(backend, secret, "pw: sesame", f"pw: {typed}")
        assert secret_values(await read(cluster, secret)) == {"pw": typed.encode(), **others}
        await backend.undo.perform(kept)
        assert await state(cluster, secret) == before

    async def test_no_value_is_in_the_home_or_in_a_preview(self, backend: Backend, cluster: Cluster) -> None:
        secret = await create(cluster, SECRET, "canary", data=encoded(pw=b"first-canary"))
        preview = await backend.undo.preview(await edit(backend, secret, "first-canary", "other-canary"))
        assert "pw: '[hidden, changed]'" in preview.changes[0].after
        shown = repr([preview, await backend.undo.preview(await delete(backend, cluster, secret))]).encode()
        files = [path.read_bytes() for path in backend.store.home.rglob("*") if path.is_file()]
        for value in (b"first-canary", b"other-canary"):
            assert not any(form in text for form in (value, base64.b64encode(value)) for text in (shown, *files))
        assert [entry.action for entry in await backend.journal.find(JournalQuery())] == ["delete", "edit", "reveal"]

    async def test_behind_a_guardrail_values_are_replaced_unseen(
        self, backend: Backend, cluster: Cluster, guard: Guard
    ) -> None:
        guard('actions = ["reveal"];deny = true')
        secret = await create(cluster, SECRET, "unseen", data=encoded(pw=b"sesame", user=b"ada", old=b"1"))
        await edit(backend, secret, "pw: '[hidden: 6 characters]'", "pw: postgres")
        await edit(backend, secret, "  old: '[hidden: 1 characters]'\n", "")
        assert secret_values(await read(cluster, secret)) == {"pw": b"postgres", "user": b"ada"}

    async def test_a_concurrent_edit_is_merged_as_text(self, backend: Backend, cluster: Cluster) -> None:
        secret = await create(cluster, SECRET, "shared", data=encoded(pw=b"sesame", user=b"ada"))
        base = await backend.live.editable(secret)
        await cluster.patch(path_of(secret), {"data": encoded(user=b"bob")})
        conflict = await backend.live.replace(secret, base, base.replace("sesame", "0123"))
        assert isinstance(conflict, EditConflict)
        await backend.live.replace(secret, conflict.theirs, conflict.merged or "")
        assert secret_values(await read(cluster, secret)) == {"pw": b"0123", "user": b"bob"}

    @pytest.mark.parametrize("typed", ["#abc", "[abc]", "{a: b}"])
    async def test_what_yaml_would_swallow_is_refused(self, backend: Backend, cluster: Cluster, typed: str) -> None:
        secret = await create(cluster, SECRET, f"odd-{typed.encode().hex()}", data=encoded(pw=b"sesame"))
        with pytest.raises(Refusal, match="single quotes"):
            await edit(backend, secret, "sesame", typed)
