"""Creating the infrastructure takes as many calls for many machines as for one."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from core.model.schema.providers import OpenStack
from core.providers.openstack.compute.infrastructure import InfrastructureManager
from core.providers.openstack.compute.server_groups import ServerGroups
from core.providers.openstack.networking.networks import Networks
from core.providers.openstack.networking.security_groups import RoleSpec, SecurityGroups
from core.providers.openstack.objects.creation import Creator
from core.providers.openstack.objects.records import Infrastructure, ServerGroup
from core.providers.openstack.provider import OpenStackCloud
from tests.unit.providers.openstack.fake_cloud import FakeCloud
from tests.unit.providers.openstack.fakes import MARKS, FakeCalls, Report
from tests.unit.providers.openstack.scene import WEB, Scene

WORKER = RoleSpec("alpha", "worker")


class SlowCalls(FakeCalls):
    """Calls that yield to other tasks."""

    async def execute(self, work: Callable[[Any], Any]) -> Any:
        await asyncio.sleep(0)
        return await super().execute(work)


async def based(project: FakeCloud, machines: int) -> int:
    """The number of calls for so many machines that request their placement concurrently."""
    fake = SlowCalls(project)
    calls, provider = fake, OpenStack(cloud="c", access=("192.0.2.0/24",))
    creator = Creator(calls, MARKS)
    manager = InfrastructureManager(
        calls,
        MARKS,
        provider,
        networks=Networks(calls, creator, MARKS, provider),
        groups=SecurityGroups(calls, creator, MARKS, provider),
        server_groups=ServerGroups(calls, MARKS, provider.model_copy(update={"anti_affinity": "none"})),
    )
    bases = await asyncio.gather(*(manager.placement([WORKER], Report()) for _ in range(machines)))
    assert len({placement.location.network for placement in bases}) == 1
    return fake.done


async def cost(machines: int, laid: bool) -> tuple[int, dict[str, int]]:
    """The number of calls for so many machines, and the number of resulting objects by kind."""
    project = FakeCloud()
    if laid:
        await based(project, 1)
    calls = await based(project, machines)
    return calls, {kind: len(rows) for kind, rows in project.rows.items()}


@pytest.mark.parametrize("laid", [True, False], ids=["laid", "not laid"])
async def test_concurrent_machines_share_listing_and_creating_the_infrastructure(laid: bool) -> None:
    alone, together = await cost(1, laid), await cost(8, laid)
    assert together == alone
    assert together[1]["network"] == 1


async def planned(hosts: int) -> int:
    """The number of calls for the published ports of so many Docker hosts on an existing network."""
    project = FakeCloud()
    project.add_subnet(network_id=project.add_network(name="net").id, cidr="10.0.0.0/24")
    fake = SlowCalls(project)
    cloud = OpenStackCloud(MARKS, OpenStack(cloud="c", network="net"), fake)
    await asyncio.gather(*(cloud.port_changes(f"host-{number}", []) for number in range(hosts)))
    return fake.done


async def test_a_plan_makes_as_many_calls_for_many_components_as_for_one() -> None:
    assert await planned(8) == await planned(1)


def test_voters_of_all_roles_are_in_one_server_group() -> None:
    provider = OpenStack(cloud="c", access=("192.0.2.0/24",))
    groups = ServerGroups(FakeCalls(None), MARKS, provider)
    roles = [RoleSpec("alpha", "control-plane"), WORKER, RoleSpec("alpha", "gateway"), RoleSpec("beta", "worker")]
    assert [change.subject for change in groups.changes(roles, Infrastructure())] == [
        f"server group {groups.name_of(component)}" for component in ("alpha", "beta")
    ]
    own_group = ServerGroup("g", groups.name_of("alpha"), "soft-anti-affinity")
    assert groups.of("alpha", Infrastructure(server_groups=(own_group,))) == [own_group]
    assert groups.of("beta", Infrastructure(server_groups=(own_group,))) == []


async def test_a_rule_opens_a_published_port_only_to_those_who_did_not_reach_it(tmp_path: Path) -> None:
    scene = Scene(tmp_path, public_access=("198.51.100.0/24",))
    scene.specs = [replace(spec, role="gateway") for spec in scene.specs]
    await scene.deployed()

    async def opened(*networks: str) -> set[tuple[str, int | None, tuple[str, ...]]]:
        scene.wanted = scene.wanted.model_copy(update={"public_access": networks})
        changes = await scene.cloud.port_changes("alpha", [WEB])
        return {(opening.where, opening.port, opening.sources) for change in changes for opening in change.opens}

    assert await opened("198.51.100.128/25") == set()
    assert await opened("198.51.100.0/24", "203.0.113.0/24") == {("gateways", WEB.port, ("203.0.113.0/24",))}
    assert await opened("0.0.0.0/0") == {("gateways", WEB.port, ("anywhere",))}
