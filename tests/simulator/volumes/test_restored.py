"""A restored etcd knows volumes as they were; the deployment that ends a restore binds them where their data is now."""

from __future__ import annotations

import asyncio
from functools import partial

from core.cluster.volumes.local import local_volumes
from core.environment.backups.restore_source import RestoreSource
from core.environment.backups.snapshots import take_snapshots
from core.kube.client import paths
from tests.consent import consenting
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, application, document, pod
from tests.simulator.lab import PATIENCE
from tests.simulator.volumes.container_shell import in_pod, observed

PODS = [
    pod(name, application("main", volumes={"/data": {"kind": "claim", "claim": name, "size": "1Gi"}}))
    for name in ("db", "cache")
]
DOCUMENT = document(CLUSTER | {"workers": {"count": 2, "max": 2}}, *PODS)

SNAPSHOTS: list[str] = []


async def node_of(lab: Applications, claim: str) -> str:
    async with lab.cluster() as api:
        return next((volume.node for volume in await local_volumes(api) if volume.claim == f"default/{claim}"), "")


async def restore(lab: Applications) -> str:
    """Go back to the first snapshot; returns the report."""
    lab.report.texts.clear()
    outcome = await consenting(partial(lab.backend.restores.restore_from, RestoreSource("lab", SNAPSHOTS), lab.report))
    assert outcome.good, "\n".join(lab.report.texts)
    return "\n".join(lab.report.texts)


async def test_a_successor_of_the_same_name_does_not_pass_for_the_data(lab: Applications) -> None:
    async with observed(lab) as context:
        SNAPSHOTS.extend(path.name for path in await take_snapshots(context, "", lambda text, level="info": None))
    node = await node_of(lab, "db")
    assert (await lab.act(f"alpha/{node}", "replace-node")).good
    await in_pod(lab, "id=db", "echo later > /data/f")
    report = await restore(lab)
    assert "starts empty" not in report
    assert report.index("where its data is") < report.index("start the kubelets: finished")
    assert await node_of(lab, "db") != node
    async with lab.cluster() as api:
        pods = [
            manifest for manifest in await api.list("/api/v1/pods", dict) if not manifest["spec"].get("hostNetwork")
        ]
    addresses = [address for manifest in pods if (address := manifest["status"].get("podIP"))]
    assert len(set(addresses)) == len(addresses)
    assert await in_pod(lab, "id=db", "cat /data/f") == "later\n"
    assert await lab.plan() == []


async def test_a_claim_that_was_deleted_since_is_named(lab: Applications) -> None:
    async with lab.cluster() as api, asyncio.timeout(PATIENCE):
        await api.delete(paths.item("apps/v1", "deployments", "default", "cache"))
        await api.delete(paths.item("v1", "persistentvolumeclaims", "default", "cache"))
        while len(await api.list("/api/v1/persistentvolumes", dict)) > 1:
            await asyncio.sleep(0.05)
    assert "claim alpha/default/cache starts empty" in await restore(lab)
    assert await in_pod(lab, "id=db", "cat /data/f") == "later\n"
    assert await lab.plan() == []
