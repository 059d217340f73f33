"""An action hits what was shown, and guardrails hold for what it removes; for simulated and real API servers.

A test module takes these tests and brings the fixtures `live` and `cluster`.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from core.actions import LIVE_ACTIONS, action
from core.actions.live import user_command
from core.api.objects import Kind, Target
from core.api.operations import Unconfirmed
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.objects import editing
from core.kube.objects.relations import VOLUME
from core.kube.rows import PodRow
from core.kube.tables.kinds import APPLICATION, CLAIM, CONFIG_MAP, DEPLOYMENT, EVENT, NAMESPACE, NODE, POD, STATEFUL_SET
from core.operations.guards import binding
from core.operations.guards.removals import REMOVALS
from core.operations.service import Live
from core.support.errors import Refusal
from tests.simulator.live.sample_objects import (
    DEFINITION,
    GUARDED,
    KUSTOMIZATION,
    POD_SPEC,
    attempt,
    create,
    define,
    deployment,
    offering,
    show_all,
    store_release,
)
from tests.simulator.live.world import ALPHA

Guard = Callable[[str], object]

WITHOUT_PRECONDITION = {
    *("shell", "attach", "forward", "copy-to", "copy-from", "restart-instance", "reveal", "command"),
    *("rollback-release", "uninstall", "trigger", "debug-node"),
}
"""These write nothing to their target through the API, so the check before them is all there is."""


def guarding(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Guard:
    """Makes one rule the user's settings."""
    monkeypatch.setenv("GONDOLIER_CONFIG", str(tmp_path / "config.toml"))
    return lambda rule: (tmp_path / "config.toml").write_text("\n".join(["[[guardrails]]", *rule.split(";")]))


async def refusal(live: Live, name: str, target: Target, **arguments: Any) -> str:
    """Why the backend would refuse an action, "" if it would not."""
    try:
        await live.check_allowed(name, [target], arguments)
    except Refusal as refused:
        return str(refused)
    return ""


async def with_pods(cluster: Cluster, name: str, replicas: int = 1) -> Target:
    target = await create(cluster, DEPLOYMENT, name, spec=deployment(name, replicas))
    while len(await cluster.list(paths.pods("default"), PodRow, labels=f"app={name}")) < replicas:
        await asyncio.sleep(0.05)
    return target


def manifest(kind: Kind, name: str, **metadata: Any) -> Object:
    return {"apiVersion": kind.version, "kind": kind.kind, "metadata": {"name": name, **metadata}}


class TestBinding:
    async def test_every_action_refuses_another_server_and_another_uid(self, live: Live, cluster: Cluster) -> None:
        targets = await show_all(cluster, "bound")
        for guarded_action in GUARDED:
            for target in offering(guarded_action, targets):
                elsewhere = await attempt(live, guarded_action, replace(target, origin="https://former.example 00"))
                assert "points to another server or authority" in elsewhere, (guarded_action.id, target)
                replaced = await attempt(live, guarded_action, replace(target, uid="former"))
                assert "check it, then try again" in replaced, (guarded_action.id, target)

    async def test_the_server_refuses_an_object_that_was_replaced_after_the_check(
        self, live: Live, cluster: Cluster, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        targets = await show_all(cluster, "raced")
        web = targets[0]
        await attempt(live, action("set-image"), web)
        while len(await live.rollout(web)) < 4:
            await asyncio.sleep(0.05)
        for module in (binding, editing):
            monkeypatch.setattr(module, "check_uid", lambda *_: None)
        # An edit names the uid and the version of its text, which `test_objects` covers.
        for guarded_action in (
            candidate for candidate in GUARDED if candidate.id not in {*WITHOUT_PRECONDITION, "edit"}
        ):
            for target in offering(guarded_action, targets):
                error = (await attempt(live, guarded_action, replace(target, uid="former"))).lower()
                assert any(word in error for word in ("uid", "replaced", "no longer", "rejected")), (
                    guarded_action.id,
                    error,
                )

    async def test_the_right_uid_passes(self, live: Live, cluster: Cluster) -> None:
        targets = await show_all(cluster, "same")
        for name in ("cordon", "uncordon", "restart", "set-image", "hold", "scale", "suspend", "sync", "delete"):
            for target in offering(action(name), targets):
                assert await attempt(live, action(name), target) == "", (name, target)

    async def test_a_namesake_of_a_node_is_not_the_node(self, live: Live, cluster: Cluster) -> None:
        kind = Kind("Node", "nodes", "storage.example/v1")
        await define(cluster, kind)
        node, disks = await create(cluster, NODE, "twice"), await create(cluster, kind, "twice")
        about = {"kind": "Node", "name": "twice", "uid": "twice"}
        await create(cluster, EVENT, "twice.1", involvedObject=about, reason="Rebooted", type="Warning")
        assert ("Rebooted" in await live.describe(node), "Rebooted" in await live.describe(disks)) == (True, False)
        for name in ("cordon", "drain"):
            assert "is not for a Node.storage.example" in await attempt(live, action(name), replace(disks, uid=""))
        assert not (await editing.read_object(cluster, node))["spec"].get("unschedulable")
        async with live.program(disks, "kubectl delete $RESOURCE_NAME $NAME") as variables:
            assert variables["RESOURCE_NAME"] == "nodes.storage.example"


class TestRemovals:
    def test_whatever_destroys_says_what_it_removes(self) -> None:
        assert {candidate.id for candidate in LIVE_ACTIONS if candidate.danger == "destroys"} <= REMOVALS.keys()

    async def test_a_drain_is_refused_for_a_guarded_pod(self, live: Live, cluster: Cluster, guard: Guard) -> None:
        node = await create(cluster, NODE, "guarded")
        await create(cluster, NAMESPACE, "leak")
        pod = await create(
            cluster, POD, "db", "leak", spec=POD_SPEC | {"nodeName": node.name, "tolerations": [{"operator": "Exists"}]}
        )
        guard('namespaces = ["leak"]; deny = true')
        error = await attempt(live, action("drain"), node, {"force": True})
        assert error == "guardrails[1] of the settings refuses this, because it would remove Pod leak/db"
        assert not (await editing.read_object(cluster, node))["spec"].get("unschedulable")
        assert "deletionTimestamp" not in (await editing.read_object(cluster, pod))["metadata"]
        assert "Pod leak/db" in await refusal(live, "delete", node)
        assert await refusal(live, "cordon", node) == ""
        guard('namespaces = ["leak"]; confirm = "name"')
        with pytest.raises(Unconfirmed) as needed:
            await live.check_allowed("drain", [node])
        assert (needed.value.text, needed.value.removed) == ("guarded", [pod])
        assert await refusal(live, "drain", replace(node, confirmed="guarded")) == ""
        guard('namespaces = ["leak"]; actions = ["edit"]; deny = true')
        assert await refusal(live, "drain", node) == ""

    async def test_helm_is_refused_for_what_it_deletes(self, live: Live, cluster: Cluster, guard: Guard) -> None:
        await with_pods(cluster, "shop")
        kept = manifest(CLAIM, "data", annotations={"helm.sh/resource-policy": "keep"})
        await store_release(cluster, "shop", 1, manifest(CONFIG_MAP, "a"))
        await store_release(cluster, "shop", 2, manifest(DEPLOYMENT, "shop"))
        release = await store_release(cluster, "shop", 3, manifest(DEPLOYMENT, "shop"), kept)
        guard('kinds = ["Deployment"]; actions = ["delete"]; deny = true')
        assert "would remove Deployment default/shop" in await attempt(live, action("uninstall"), release)
        assert "would remove Deployment default/shop" in await refusal(live, "rollback-release", release, revision=1)
        assert await refusal(live, "rollback-release", release) == ""
        guard('kinds = ["Pod"]; deny = true')
        assert "would remove Pod default/shop-" in await refusal(live, "uninstall", release)
        guard('kinds = ["pvc"]; deny = true')
        assert await refusal(live, "uninstall", release) == ""

    async def test_dependents_and_the_last_replica_count(self, live: Live, cluster: Cluster, guard: Guard) -> None:
        single, double = await with_pods(cluster, "one"), await with_pods(cluster, "two", 2)
        guard('kinds = ["Pod"]; actions = ["delete"]; deny = true')
        assert "would remove Pod default/one-" in await refusal(live, "delete", replace(single, uid=""))
        assert "and 1 more" in await refusal(live, "scale", double, replicas="0")
        assert "would remove Pod" in await refusal(live, "scale-down", single)
        assert "would remove Pod" in await attempt(live, user_command(dangerous=True), single)
        base = await live.yaml(single)
        with pytest.raises(Refusal, match="would remove Pod"):
            await live.replace(single, base, base.replace("\n  replicas: 1\n", "\n  replicas: 0\n"))
        assert await attempt(live, user_command(), single) == ""
        assert await refusal(live, "delete", single, propagation="Orphan") == ""
        assert await refusal(live, "scale-down", double) == await refusal(live, "restart", double) == ""
        guard('kinds = ["Pod"]; at_once = 1')
        assert "allows 1 at a time, this would remove 2" in await refusal(live, "delete", double)
        guard('namespaces = ["default"]; at_once = 1')
        assert await refusal(live, "delete", double) == ""

    async def test_a_namespace_and_a_definition_take_their_objects(
        self, live: Live, cluster: Cluster, guard: Guard
    ) -> None:
        gadget = Kind("Gadget", "gadgets", "example.org/v1")
        await define(cluster, gadget)
        full, empty = await create(cluster, NAMESPACE, "full"), await create(cluster, NAMESPACE, "empty")
        await create(cluster, gadget, "a", "full")
        guard('kinds = ["Gadget"]; deny = true')
        for target in (full, Target(ALPHA, DEFINITION, gadget.id)):
            assert "would remove Gadget full/a" in await refusal(live, "delete", target, propagation="Orphan")
        assert await refusal(live, "delete", empty) == ""

    async def test_claims_and_their_volumes_count(self, live: Live, cluster: Cluster, guard: Guard) -> None:
        size = {"storage": "1Gi"}
        common = {"accessModes": ["ReadWriteOnce"], "storageClassName": "none"}
        volume = common | {"capacity": size, "hostPath": {"path": "/a"}, "persistentVolumeReclaimPolicy": "Delete"}
        await create(cluster, VOLUME, "disk", spec=volume)
        claim = common | {"resources": {"requests": size}}
        await create(cluster, CLAIM, "data-db-0", spec=claim | {"volumeName": "disk"})
        claims = {
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim}],
            "persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"},
        }
        database = await create(cluster, STATEFUL_SET, "db", spec=deployment("db") | claims)
        guard('kinds = ["pv"]; deny = true')
        assert "would remove PersistentVolume disk" in await refusal(live, "scale", database, replicas=0)

    async def test_fewer_replicas_take_their_claims(self, live: Live, cluster: Cluster, guard: Guard) -> None:
        claim = {"accessModes": ["ReadWriteOnce"], "storageClassName": "none"}
        claim_spec = claim | {"resources": {"requests": {"storage": "1Gi"}}}
        for ordinal in (5, 6, 7):
            await create(cluster, CLAIM, f"data-queue-{ordinal}", spec=claim_spec)
        claims = {
            "ordinals": {"start": 5},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim_spec}],
            "persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"},
        }
        queue = await create(cluster, STATEFUL_SET, "queue", spec=deployment("queue", 3) | claims)
        guard('kinds = ["pvc"]; deny = true')
        assert (await refusal(live, "scale-down", queue)).endswith("default/data-queue-7")
        assert (await refusal(live, "scale", queue, replicas=1)).endswith("default/data-queue-6 and 1 more")
        assert await refusal(live, "scale", queue, replicas=4) == ""
        base = await live.yaml(queue)
        with pytest.raises(Refusal, match="data-queue-7"):
            await live.replace(queue, base, base.replace("\n  replicas: 3\n", "\n  replicas: 2\n", 1))

    async def test_gitops_is_refused_for_what_it_prunes(self, live: Live, cluster: Cluster, guard: Guard) -> None:
        for kind in (APPLICATION, KUSTOMIZATION):
            await define(cluster, kind)
        common = {"version": "v1", "kind": "ConfigMap", "namespace": "pay"}
        status = {"resources": [common | {"name": "stays"}, common | {"name": "old", "requiresPruning": True}]}
        finalizers = {"finalizers": ["resources-finalizer.argocd.argoproj.io/background"]}
        plain = await create(cluster, APPLICATION, "plain", spec={}, status=status)
        cascading = await create(cluster, APPLICATION, "cascading", metadata=finalizers, spec={}, status=status)
        inventory = {"inventory": {"entries": [{"id": "pay_a__ConfigMap", "v": "v1"}]}}
        flux = await create(cluster, KUSTOMIZATION, "pay", spec={"prune": True}, status=inventory)
        guard('namespaces = ["pay"]; deny = true')
        assert (await refusal(live, "sync", plain, prune=True)).endswith("would remove ConfigMap pay/old")
        assert await refusal(live, "sync", plain) == await refusal(live, "delete", plain) == ""
        assert "ConfigMap pay/old and 1 more" in await refusal(live, "delete", cascading)
        assert "ConfigMap pay/a" in await refusal(live, "delete", flux)

    async def test_read_only_refuses_a_dangerous_command(self, live: Live, cluster: Cluster) -> None:
        settings = await create(cluster, CONFIG_MAP, "closed")
        await live.action_check._guards.set_read_only("lab", True)
        assert "is read-only" in await attempt(live, user_command(dangerous=True), settings)
        assert await attempt(live, user_command(), settings) == ""
