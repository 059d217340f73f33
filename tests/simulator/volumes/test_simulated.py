"""Simulated volumes keep their bytes on the disks of simulated machines."""

from __future__ import annotations

import asyncio

import pytest

from core.kube.client import paths
from core.support.errors import Trouble
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, application, document, host, pod
from tests.simulator.lab import PATIENCE
from tests.simulator.volumes.container_shell import in_container, in_pod, observed

DATA = {"/data": {"kind": "claim", "claim": "ledger", "size": "1Gi"}}
SEED = {"/seed": {"kind": "claim", "claim": "seed", "size": "1Gi", "read_only": True}}
HOST = host(application("store", volumes=DATA))
DOCUMENT = document(CLUSTER, pod("db", application("main", volumes=DATA | SEED)), HOST)

CLAIM = paths.item("v1", "persistentvolumeclaims", "default", "ledger")


async def volume_of_claim(lab: Applications) -> tuple[str, str, str]:
    """The path in the API, the node and the directory of the claim's volume."""
    async with lab.cluster() as api:
        path = f"/api/v1/persistentvolumes/{(await api.get(CLAIM) or {})['spec']['volumeName']}"
        spec = (await api.get(path) or {})["spec"]
    (term,) = spec["nodeAffinity"]["required"]["nodeSelectorTerms"]
    return path, term["matchExpressions"][0]["values"][0], spec["hostPath"]["path"]


async def on_machine(lab: Applications, machine: str, path: str) -> bytes | None:
    async with observed(lab) as context:
        return await (await context.connections.get(machine)).read(path)


async def test_a_file_in_a_claim_is_on_the_disk_of_the_volumes_node(lab: Applications) -> None:
    assert await in_pod(lab, "id=db", "echo one > /data/f; echo two >> /data/f; ls /data") == "f\n"
    _, node, directory = await volume_of_claim(lab)
    assert directory.startswith("/var/lib/gondolier-volumes/pvc-")
    assert await on_machine(lab, node, f"{directory}/f") == b"one\ntwo\n"
    assert "Read-only file system" in await in_pod(lab, "id=db", "echo one > /seed/f")


async def test_a_file_in_a_docker_volume_is_on_the_hosts_disk(lab: Applications) -> None:
    assert await in_container(lab, "store", "echo kept > /data/f; cat /data/f") == "kept\n"
    assert await on_machine(lab, "box", "/var/lib/docker/volumes/ledger/_data/f") == b"kept\n"


async def test_files_survive_a_restart_of_the_simulator(lab: Applications) -> None:
    await lab.client.stop()
    await lab.client.start()
    await lab.deployed_as(DOCUMENT)
    assert await in_pod(lab, "id=db", "cat /data/f") == "one\ntwo\n"
    assert await in_container(lab, "store", "cat /data/f") == "kept\n"


async def test_a_volumes_node_cannot_be_changed(lab: Applications) -> None:
    path, _, _ = await volume_of_claim(lab)
    async with lab.cluster() as api:
        with pytest.raises(Trouble, match="immutable"):
            await api.patch(path, {"spec": {"nodeAffinity": None}})


async def test_the_directory_is_deleted_with_the_claim_once_no_pod_uses_it(lab: Applications) -> None:
    path, node, directory = await volume_of_claim(lab)
    async with lab.cluster() as api, asyncio.timeout(PATIENCE):
        await api.delete(CLAIM)
        assert await in_pod(lab, "id=db", "cat /data/f") == "one\ntwo\n"
        await api.delete(paths.item("apps/v1", "deployments", "default", "db"))
        while await api.get(path):
            await asyncio.sleep(0.05)
    assert await on_machine(lab, node, f"{directory}/f") is None
