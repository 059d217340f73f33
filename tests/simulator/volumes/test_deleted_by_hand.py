"""A volume that somebody else has deleted comes back empty only with consent."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator

import pytest
from aiodocker.volumes import DockerVolume

from core.kube.client import paths
from core.kube.client.api import Cluster
from core.workloads.docker.engine import open_engine
from tests.simulator.applications.documents import CLUSTER, document, host, pod
from tests.simulator.lab import Lab
from tests.simulator.volumes.container_shell import observed
from tests.simulator.volumes.one_volume import with_claim
from tests.simulator.volumes.operated import Operated, operated

ALONE = CLUSTER | {"network": "flannel", "workers": {"count": 0}, "gateways": {"count": 0}}
DOCUMENT = document(ALONE, pod("db", with_claim("main", "ledger")), host(with_claim("store", "stock")))


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Operated]:
    with operated(tmp_path_factory.mktemp("site"), DOCUMENT) as home:
        yield home


async def delete_claim(api: Cluster) -> None:
    await api.delete(claim := paths.item("v1", "persistentvolumeclaims", "default", "ledger"))
    for replica in await api.list(paths.pods("default"), dict, labels="id=db"):
        await api.delete(paths.item("v1", "pods", "default", replica["metadata"]["name"]))
    while await api.get(claim):
        await asyncio.sleep(0.05)


async def prune(lab: Lab) -> None:
    async with observed(lab) as context, open_engine(await context.connections.get("box")) as engine:
        for identity, name in (await engine.running_containers()).items():
            await engine.remove(identity, name)
        await DockerVolume(engine.docker, "stock").delete()


@pytest.mark.parametrize("name", ["alpha/default/ledger", "box/stock"])
def test_the_environment_is_not_well_until_the_loss_is_accepted(site: Operated, name: str) -> None:
    site.with_lab(prune) if name == "box/stock" else site.with_api(delete_claim)
    assert f"`--accept-loss {name}:deleted`" in site.run("deploy", "lab", status=4)
    assert site.json("status", "lab")["health"] == "down"
    site.run("deploy", "lab", "--accept-loss", f"{name}:deleted")
    assert site.json("plan", "lab") == []
