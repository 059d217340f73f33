"""A claim is deleted while its volume moves: by hand, or by another step of the same deployment."""

from __future__ import annotations

import asyncio

import pytest

from core.cluster.volumes.local import VOLUMES, local_volumes
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.machines.copying import Transfer
from tests.simulator.applications.documents import CLUSTER, document
from tests.simulator.lab import Lab
from tests.simulator.volumes.container_shell import observed, run_in_pod

DOCUMENT = document(CLUSTER | {"workers": {"count": 2, "max": 2}})


async def _start_pod_with_two_claims(api: Cluster) -> None:
    """The document does not declare them, so no run waits for them."""

    async def create(version: str, kind: str, name: str, **spec: object) -> None:
        metadata = {"name": name, "namespace": "default"}
        await api.apply({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec})

    labels, size = {"app": "db"}, {"requests": {"storage": "1Gi"}}
    for name in "ab":
        await create("v1", "PersistentVolumeClaim", name, accessModes=["ReadWriteOnce"], resources=size)
    volumes = [{"name": name, "persistentVolumeClaim": {"claimName": name}} for name in "ab"]
    pod = {"containers": [{"name": "main", "image": "nginx:1.29"}], "volumes": volumes}
    template = {"metadata": {"labels": labels}, "spec": pod}
    await create("apps/v1", "Deployment", "db", selector={"matchLabels": labels}, template=template)
    await run_in_pod(api, "app=db", "true")


async def test_the_other_volumes_move_and_nothing_is_left(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    begin = Transfer.begin
    async with observed(lab) as context:
        await _start_pod_with_two_claims(api := await context.api("alpha")())
        deleted, kept = await local_volumes(api)
        await context.run_on(kept.node, f"echo kept > {kept.directory}/f")

        async def copy_and_delete(transfer: Transfer) -> None:
            await begin(transfer)
            if transfer.directory == deleted.directory:
                await api.delete(paths.item("apps/v1", "deployments", "default", "db"))
                await api.delete(paths.item("v1", "persistentvolumeclaims", *deleted.claim.split("/")))
                while await api.get(f"{VOLUMES}/{deleted.name}"):
                    await asyncio.sleep(0.1)

        monkeypatch.setattr(Transfer, "begin", copy_and_delete)
        assert (await lab.act(f"alpha/{kept.node}", "remove-node")).good, lab.report.texts
        assert any(f"{deleted.title} was deleted during its move" in text for text in lab.report.texts)
        (moved,) = await local_volumes(api)
        assert (await context.run_on(moved.node, f"cat {kept.directory}/f")).stdout == "kept\n"
        listed = (await context.run_on(moved.node, f"ls -a {kept.directory.rpartition('/')[0]}")).stdout
        assert kept.name in listed and deleted.name not in listed
