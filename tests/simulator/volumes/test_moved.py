"""A claim's data follows its pod off every machine that leaves, and every loss is reported."""

from __future__ import annotations

import asyncio
from typing import Any

import pytest

from core.cluster.volumes.local import local_volumes, node_affinity
from core.kube.client import paths
from core.support.errors import Refusal
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, Part, application, document, pod
from tests.simulator.lab import is_ready
from tests.simulator.volumes.container_shell import in_pod

SIZE = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}


def workload(kind: str, name: str, mounts: list[str], pod_fields: Part, **fields: Any) -> Part:
    """A workload whose pod mounts volumes at their names."""
    mounted = [{"name": mount, "mountPath": f"/{mount}"} for mount in mounts]
    spec = {"containers": [{"name": "main", "image": "nginx:1.29", "volumeMounts": mounted}], **pod_fields}
    template = {"metadata": {"labels": {"app": name}}, "spec": spec}
    whole = {"selector": {"matchLabels": {"app": name}}, "template": template, **fields}
    return {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name, "namespace": "default"}, "spec": whole}


def declared(pool: str) -> str:
    """A pod with two claims on the only machine of a pool, and one whose claim has no storage class."""
    names = ["ledger", "log"]
    pools = [{"name": pool, "count": 1, "max": 1, "labels": {"disks": pool}, "taints": ["disks=yes:NoSchedule"]}]
    placed = {
        "nodeSelector": {"disks": pool},
        "tolerations": [{"key": "disks", "operator": "Exists"}],
        "volumes": [{"name": name, "persistentVolumeClaim": {"claimName": name}} for name in names],
    }
    claims = [
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": n}, "spec": SIZE} for n in names
    ]
    objects = [*claims, workload("Deployment", "db", names, placed, strategy={"type": "Recreate"})]
    seed = {"/seed": {"kind": "claim", "claim": "seed", "size": "1Gi", "read_only": True}}
    return document(
        CLUSTER | {"workers": {"count": 2, "max": 3}, "pools": pools},
        {"kind": "KubernetesManifest", "name": "db", "cluster": "alpha", "manifests": objects},
        pod("reader", application("main", volumes=seed)),
    )


DOCUMENT = declared("fast")

TEMPLATES = [{"metadata": {"name": "data"}, "spec": SIZE}]
STATEFUL = workload("StatefulSet", "queue", ["data"], {}, serviceName="queue", volumeClaimTemplates=TEMPLATES)
SCALE = paths.item("apps/v1", "statefulsets", "default", "queue")


async def nodes(lab: Applications) -> dict[str, str]:
    """The node of each claim in the namespace default."""
    async with lab.cluster() as api:
        return {volume.claim.removeprefix("default/"): volume.node for volume in await local_volumes(api)}


async def losses(lab: Applications) -> list[str]:
    return sorted({loss["name"] for step in await lab.plan() for loss in step["losses"]})


async def acted(lab: Applications, place: str, action: str) -> None:
    """Perform an action; it must succeed, lose nothing and leave nothing to do."""
    outcome = await lab.act(place, action)
    assert outcome.good, "\n".join([*lab.report.texts, outcome.message])
    assert not [line for line in lab.report.texts if "lost for good" in line or "starts empty" in line]
    assert await lab.plan() == []


async def test_the_only_machine_of_a_pool_is_replaced_with_its_data(lab: Applications) -> None:
    await in_pod(lab, "app=db", "echo rows > /ledger/f; echo lines > /log/f")
    before, node = await lab.object("v1", "persistentvolumeclaims", "ledger"), (await nodes(lab))["ledger"]
    await acted(lab, f"alpha/{node}", "replace-node")
    assert await in_pod(lab, "app=db", "cat /ledger/f /log/f") == "rows\nlines\n"
    assert (await nodes(lab))["ledger"] == (await nodes(lab))["log"] == node
    after = await lab.object("v1", "persistentvolumeclaims", "ledger")
    assert (
        before
        and after
        and (after["metadata"]["uid"], after["status"]["phase"]) == (before["metadata"]["uid"], "Bound")
    )
    async with lab.cluster() as api:
        policies = {
            volume.claim: volume.manifest["spec"]["persistentVolumeReclaimPolicy"]
            for volume in await local_volumes(api)
        }
    assert policies == {"default/ledger": "Delete", "default/log": "Delete", "default/seed": "Retain"}


async def test_a_renamed_pool_keeps_its_data_and_announces_no_loss(lab: Applications) -> None:
    await lab.backend.documents.apply(declared("quick"), "lab.yaml")
    assert await losses(lab) == []
    await lab.deployed_as(declared("quick"))
    assert await in_pod(lab, "app=db", "cat /ledger/f /log/f") == "rows\nlines\n"
    assert "quick" in (await nodes(lab))["ledger"]


async def test_scaling_down_prefers_a_worker_without_data(lab: Applications) -> None:
    await acted(lab, f"alpha/{(await nodes(lab))['seed']}", "replace-node")
    assert (await nodes(lab))["seed"] == "kube-3"
    await acted(lab, "alpha", "scale-workers-down")
    assert {"kube-2", "kube-3"} & (await lab.machines()).keys() == {"kube-3"}
    assert not [line for line in lab.report.texts if "copying" in line]


async def test_a_move_without_space_is_refused_before_the_drain(lab: Applications) -> None:
    async with lab.cluster() as api:
        await api.apply(STATEFUL)
    await in_pod(lab, "app=queue", "echo jobs > /data/f")
    await acted(lab, "alpha", "scale-workers-up")
    other = next(name for name in await lab.machines() if name in ("kube-2", "kube-4"))
    await lab.inject("disk-full", other)
    with pytest.raises(Refusal, match=rf"cannot move: [\d.]+ \w+ must be free, but {other} has 0 bytes"):
        await lab.act("alpha/kube-3", "remove-node")
    await lab.clear()
    assert await lab.plan() == []


async def test_a_claim_that_no_pod_mounts_moves_too(lab: Applications) -> None:
    async with lab.cluster() as api:
        await api.patch(SCALE, {"spec": {"replicas": 0}})
    await acted(lab, "alpha/kube-3", "remove-node")
    async with lab.cluster() as api:
        await api.patch(SCALE, {"spec": {"replicas": 1}})
    assert await in_pod(lab, "app=queue", "cat /data/f") == "jobs\n"


async def test_the_only_worker_is_replaced_with_its_data(lab: Applications) -> None:
    await acted(lab, f"alpha/{(await nodes(lab))['seed']}", "replace-node")
    assert await in_pod(lab, "app=queue", "cat /data/f") == "jobs\n"


async def test_plan_report_and_condition_name_the_claims_of_a_vanished_machine(lab: Applications) -> None:
    await lab.inject("machine-vanished", (await nodes(lab))["ledger"])
    assert await losses(lab) == ["alpha/default/ledger", "alpha/default/log"]
    status, message = await lab.condition("VolumesIntact")
    assert status == "False" and "claim default/ledger" in message
    outcome = await lab.deploy(None, "alpha/default/ledger", "alpha/default/log")
    assert outcome.good, "\n".join(lab.report.texts)
    assert [line for line in lab.report.texts if "alpha/default/ledger starts empty" in line]
    assert await in_pod(lab, "app=db", "ls /ledger") == ""
    assert "claim default/ledger lost its data" in (await lab.condition("VolumesIntact"))[1]
    assert is_ready(await lab.component("alpha"))
    assert await lab.plan() == []


async def test_a_plan_without_a_control_plane_says_that_it_cannot_list_the_claims(lab: Applications) -> None:
    await lab.inject("machine-vanished", "kube-1")
    (step,) = [step for step in await lab.plan() if step["id"] == "alpha/lost-data"]
    assert "only the run can tell which claims start empty" in step["trouble"]
    assert (await lab.deploy()).good, "\n".join(lab.report.texts)
    assert await lab.plan() == []


async def test_a_dead_worker_is_replaced_and_its_claims_start_empty(lab: Applications) -> None:
    node = (await nodes(lab))["seed"]
    await lab.inject("connection-refused", node)
    lab.report.texts.clear()
    accepted = ["alpha/default/data-queue-0", "alpha/default/seed"]
    replacing = asyncio.create_task(lab.act(f"alpha/{node}", "replace-node", *accepted))
    # The fault goes by the name, so it would strike the successor, too.
    while not replacing.done() and f"machine {node} released" not in lab.report.texts:
        await asyncio.sleep(0.05)
    await lab.clear()
    assert (await replacing).good, "\n".join(lab.report.texts)
    lost = [line.split(": ")[1] for line in lab.report.texts if line.startswith("lost for good")]
    assert sorted(lost) == accepted
    assert await in_pod(lab, "app=queue", "ls /data") == ""
    assert await lab.plan() == []


async def test_a_directory_of_somebody_else_is_a_loss_and_a_silent_machine_stops_the_move(lab: Applications) -> None:
    spec = {"local": {"path": "/mnt/disk"}, "nodeAffinity": node_affinity("quick-1"), "capacity": {"storage": "1Gi"}}
    async with lab.cluster() as api:
        await api.create("/api/v1/persistentvolumes", {"metadata": {"name": "disk"}, "spec": spec})
    await lab.backend.documents.apply(declared("other"), "lab.yaml")
    assert await losses(lab) == ["alpha/disk"]
    await lab.inject("connection-refused", "quick-1")
    (move,) = [step for step in await lab.plan() if step["id"] == "alpha/quick-1/move-data"]
    assert "claim default/ledger" in move["trouble"]
    assert [loss["kind"] for loss in move["losses"]] == ["unknown"]
