"""Operations on a Docker host never change foreign containers, networks and volumes.

What an engine's filters and names are worth is in moby: `GetContainer` in daemon/container.go takes the beginning of an
identity for a name, and so do `FindNetwork` in daemon/network.go and `getImage` in daemon/images/image.go.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import aclosing
from functools import partial
from typing import Any

import pytest

from core.simulator.docker import engine as simulated
from core.simulator.docker import filters
from core.simulator.docker.engine import Engine
from core.support.errors import Refusal
from core.workloads.docker.actions import container_usage, recreate_containers, restart_containers
from core.workloads.docker.host import StandaloneHost
from core.workloads.docker.labels import APPLICATION, ENVIRONMENT, HOST
from core.workloads.docker.logs import host_log
from core.workloads.docker.removal import remove_containers
from core.workloads.docker.steps import standalone_host
from tests.simulator.docker.box import Box, box
from tests.simulator.docker.foreign import theirs

__all__ = ["box"]

PORT = {"port": 80, "scope": "cloud"}
CLAIM = {"kind": "claim", "claim": "data", "size": "1Gi"}
WEB: dict[str, Any] = {"image": "nginx:1.29", "probe": {"kind": "tcp", "port": 80}}
SITE = WEB | {"name": "site", "ports": [PORT], "volumes": {"/data": CLAIM}}
OTHER = WEB | {"name": "other"}

FILTERS = {("CONTAINER", "label")}
"""The filters that the product uses; the tests fail for any other, which must then be added here."""


def state(engine: Engine, containers: Sequence[str]) -> list[Any]:
    """The properties of foreign containers, volumes and networks that must not change."""
    foreign = [engine.containers[id] for id in containers]
    runs = [(entry.id, entry.state, [run.started for run in entry.runs]) for entry in foreign]
    volumes = sorted(entry.name for entry in engine.volumes.values() if HOST not in entry.labels)
    networks = sorted(entry.name for entry in engine.networks.all.values() if HOST not in entry.labels)
    return [*runs, volumes, networks]


async def everything(box: Box) -> None:
    """All operations of the product on a Docker host."""
    site = box.site(SITE, OTHER)
    await box.deploy(site)
    await restart_containers(site, site.host.applications, box.report)
    await recreate_containers(site, site.host.applications, box.report)
    assert len(await container_usage(site, site.host.applications)) == 2
    async with aclosing(host_log(site, ["site", "other"], False)) as batches:
        assert [batch async for batch in batches]
    await box.deploy(box.site(SITE | {"image": "nginx:1.28"}, OTHER))
    await box.deploy(box.site(OTHER))
    host: StandaloneHost = standalone_host(box.site(OTHER))
    await host.delete("other", box.report)
    await box.deploy(site)
    await remove_containers(await site.connect(), "lab", box.report)


@pytest.fixture(params=sorted(FILTERS), ids="-".join)
def ignored(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """An engine that ignores one filter."""
    for kind in ("CONTAINER", "IMAGE", "NETWORK", "VOLUME"):
        tests = getattr(filters, kind)
        for name in list(tests):
            if (kind, name) not in FILTERS:
                monkeypatch.delitem(tests, name)
    kind, name = request.param
    monkeypatch.setitem(getattr(filters, kind), name, lambda each, value: True)


@pytest.mark.usefixtures("ignored")
async def test_foreign_objects_survive_an_engine_that_ignores_filters(box: Box) -> None:
    marks = {HOST: "box", APPLICATION: "other", ENVIRONMENT: "elsewhere"}
    containers = [await theirs(box.engine, "payroll"), await theirs(box.engine, "mail", **marks)]
    before = state(box.engine, containers)
    await everything(box)
    assert state(box.engine, containers) == before


async def test_a_foreign_container_with_our_name_stops_the_deployment(box: Box) -> None:
    containers = [await theirs(box.engine, "site")]
    before = state(box.engine, containers)
    with pytest.raises(Refusal, match="container site already exists and was not created by Gondolier for box"):
        await box.deploy(box.site(SITE))
    await standalone_host(box.site(SITE)).delete("site", box.report)
    await box.deploy(box.site())
    assert state(box.engine, containers) == before


async def test_a_container_of_another_environment_with_our_name_stops_the_deployment(box: Box) -> None:
    containers = [await theirs(box.engine, "site", **{HOST: "box", APPLICATION: "site", ENVIRONMENT: "elsewhere"})]
    before = state(box.engine, containers)
    with pytest.raises(Refusal, match="container site already exists and was not created by Gondolier for box"):
        await box.deploy(box.site(SITE))
    await box.deploy(box.site())
    assert state(box.engine, containers) == before


async def test_a_foreign_network_with_our_name_stops_the_deployment(box: Box) -> None:
    box.engine.networks.create({"Name": "gondolier", "IPAM": {"Config": [{"Subnet": "10.9.0.0/24"}]}}, 0.0)
    with pytest.raises(Refusal, match="network gondolier already exists and was not created by Gondolier for box"):
        await box.deploy(box.site(SITE))
    await remove_containers(await box.site().connect(), "lab", box.report)
    assert box.engine.networks.all["gondolier"].subnet == "10.9.0.0/24"


async def test_a_foreign_volume_with_our_name_stops_the_deployment(box: Box) -> None:
    box.engine.create_volume("data", {"whose": "theirs"})
    with pytest.raises(Refusal, match="volume data already exists and was not created by Gondolier for box"):
        await box.deploy(box.site(SITE))
    assert not box.engine.containers
    volumes = {"/data": {"kind": "claim", "claim": "data"}}
    await box.deploy(box.site(SITE | {"volumes": volumes}))
    assert box.engine.volumes["data"].labels == {"whose": "theirs"}, "a claim without a size asks for what is there"


async def test_the_start_of_an_id_is_not_mistaken_for_a_name(box: Box, monkeypatch: pytest.MonkeyPatch) -> None:
    containers = []
    for name, identity in (("payroll", "db1" + "0" * 61), ("mail", "db2" + "0" * 61)):
        monkeypatch.setattr(simulated, "new_id", partial(str, identity))
        containers.append(await theirs(box.engine, name))
        monkeypatch.undo()
        before = state(box.engine, containers)
        await box.deploy(box.site(OTHER | {"name": "db"}))
        await box.deploy(box.site())
        assert state(box.engine, containers) == before
    short = next(iter(box.engine.images.all)).removeprefix("sha256:")[:6]
    async with box.site().engine() as engine:
        assert await engine.image("nginx:1.29")
        assert not await engine.image(short)


async def test_unlabelled_objects_of_older_versions_are_kept(box: Box) -> None:
    """Docker cannot add labels later, so an old host would otherwise be recreated without its data."""
    site = box.site(SITE)
    await box.deploy(site)
    (container,) = box.engine.containers.values()
    del container.body["Labels"][ENVIRONMENT]
    box.engine.networks.all["gondolier"].labels = {}
    box.engine.volumes["data"].labels = {}
    assert await box.deploy(site) == []
    await recreate_containers(site, site.host.applications, box.report)
    (container,) = box.engine.containers.values()
    await box.engine.remove(container, force=True, volumes=False)
    assert "box/site/container" in await box.deploy(site)
