"""Objects of others are never changed, whichever filters a cloud ignores and whatever the objects' names are.

Each operation of the provider runs in a project where others have objects with the names that ours would have.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import replace
from pathlib import Path

import pytest

from core.model.schema.providers import OpenStack
from core.providers.openstack.objects.names import MACHINE
from core.providers.openstack.orphans import list_marked_objects
from core.providers.openstack.provider import OpenStackCloud
from core.support.errors import Refusal
from tests.unit.providers.openstack.fakes import MARKS
from tests.unit.providers.openstack.scene import NEIGHBOUR, Scene

FILTERS = {
    "servers.tags",
    "servers.status",
    "ports.description",
    "ports.device_owner",
    "ips.description",
    "networks.description",
    "networks.is_router_external",
    "subnets.description",
    "routers.description",
    "security_groups.description",
    "images.status",
}
"""All filters that the provider uses to reduce responses."""


@pytest.fixture(autouse=True)
def _at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("core.providers.openstack.compute.servers._MIN_POLL_INTERVAL", 0.0)


async def _deploys(scene: Scene) -> None:
    await scene.cloud.remove_all(scene.report)
    assert await scene.cloud.preflight(scene.specs) == []
    await scene.deployed()
    assert {resource.status for resource in (await scene.cloud.machines()).values()} == {"running"}
    assert await scene.cloud.network_changes(scene.specs) == []
    assert {resource.block_device_mapping[0]["uuid"] for resource in scene.ours("server")} == {"debian"}


async def _repairs(scene: Scene) -> None:
    (group,) = [resource for resource in scene.ours("security_group") if resource.name == MARKS.name("alpha", "worker")]
    group.security_group_rules.clear()
    for port in scene.ours("port"):
        port.security_group_ids, port.tags = [], []
    await scene.cloud.create_network(scene.specs, scene.report)
    assert group.security_group_rules
    assert await scene.cloud.network_changes(scene.specs) == []


async def _releases_floating_addresses(scene: Scene) -> None:
    specs = [replace(machine_spec, options=(("floating", "false"),)) for machine_spec in scene.specs]
    await scene.cloud.create_network(specs, scene.report)
    assert scene.ours("ip") == []


async def _reattaches_a_floating_address(scene: Scene) -> None:
    for floating in scene.ours("ip"):
        floating.port_id = None
    await scene.cloud.create(scene.spec, scene.report)
    assert any(floating.port_id for floating in scene.ours("ip"))


async def _starts(scene: Scene) -> None:
    for server in scene.ours("server"):
        server.status = "SHUTOFF"
    assert (await scene.cloud.create(scene.spec, scene.report)).status == "running"


async def _replaces(scene: Scene) -> None:
    (server,) = [resource for resource in scene.ours("server") if resource.metadata[MACHINE] == "kube-1"]
    server.status, server.launched_at = "ERROR", None
    await scene.cloud.create(scene.spec, scene.report)
    assert server.id not in scene.project.rows["server"]
    assert len(scene.ours("server")) == 2


async def _scales_down(scene: Scene) -> None:
    await scene.cloud.delete("kube-1", scene.report)
    assert [resource.metadata[MACHINE] for resource in scene.ours("server")] == ["kube-2"]
    assert len(scene.ours("volume")) == len(scene.ours("ip")) == 1


async def _clears_a_component(scene: Scene) -> None:
    assert await scene.cloud.leftover_changes("alpha")
    await scene.cloud.remove_leftovers("alpha", scene.report)
    assert scene.ours("security_group") == scene.ours("server_group") == []


async def _closes_ports(scene: Scene) -> None:
    await scene.cloud.open_ports("alpha", [], scene.report)
    assert await scene.cloud.port_changes("alpha", []) == []


async def _reads_the_console(scene: Scene) -> None:
    assert await scene.cloud.console("kube-1") in {f"console of {resource.id}" for resource in scene.ours("server")}


async def _destroys(scene: Scene) -> None:
    await scene.cloud.remove_all(scene.report)
    assert scene.project.snapshot() == scene.others


async def _removes_orphans(scene: Scene) -> None:
    by_marks = await list_marked_objects(scene.calls)
    assert by_marks.keys() == {MARKS, NEIGHBOUR}
    (orphan,) = by_marks.keys() - {NEIGHBOUR}
    await OpenStackCloud(orphan, OpenStack(cloud="c"), scene.calls).remove_all(scene.report)
    assert scene.project.snapshot() == scene.others


OPERATIONS: tuple[Callable[[Scene], Awaitable[None]], ...] = (
    _deploys,
    _repairs,
    _releases_floating_addresses,
    _reattaches_a_floating_address,
    _starts,
    _replaces,
    _scales_down,
    _clears_a_component,
    _closes_ports,
    _reads_the_console,
    _destroys,
    _removes_orphans,
)


@pytest.mark.parametrize("ignored", ["", *sorted(FILTERS), "all of them"])
@pytest.mark.parametrize("operation", OPERATIONS, ids=lambda function: function.__name__.strip("_"))
async def test_no_operation_touches_what_does_not_carry_the_mark(
    tmp_path: Path, operation: Callable[[Scene], Awaitable[None]], ignored: str
) -> None:
    scene = await Scene(tmp_path).deployed()
    scene.project.ignored = FILTERS if ignored == "all of them" else {ignored}
    await operation(scene)
    assert scene.changed() == {}


async def test_no_filter_is_missing_above(tmp_path: Path) -> None:
    scene = await Scene(tmp_path).deployed()
    await _replaces(scene)
    await _deploys(scene)
    await _removes_orphans(scene)
    assert scene.project.asked == FILTERS


@pytest.mark.parametrize("kind", ["network", "subnet", "router", "port", "ip", "security_group", "server"])
async def test_a_cloud_that_forgets_a_mark_keeps_nothing_without_one(tmp_path: Path, kind: str) -> None:
    """The mark of each new object is checked, even if the preflight found no problem."""
    scene = Scene(tmp_path)
    scene.project.forgets = {kind}
    with pytest.raises(Refusal, match=f"the cloud does not store the .* of a {kind.replace('_', ' ')}, which marks it"):
        await scene.deployed()
    await scene.cloud.remove_all(scene.report)
    assert scene.project.snapshot() == scene.others
