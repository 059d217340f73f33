"""Machines of an inventory are exchanged for others, whether they live or not, and may get other addresses.

The tests build on each other: each gets the environment as the previous one left it.
"""

from __future__ import annotations

import pytest

from core.simulator.machine.machine import Machine
from core.simulator.world import World
from core.support.errors import Refusal
from tests.simulator.deployments.inventory_site import Site, is_retired, site
from tests.simulator.volumes.container_shell import in_pod

__all__ = ["site"]

pytestmark = pytest.mark.asyncio(loop_scope="module")


async def test_all_machines_are_exchanged_while_they_live_one_after_another(site: Site) -> None:
    await in_pod(site.lab, "id=db", "echo kept > /data/rows")
    names = {"kube-1": "one", "kube-2": "two", "gateway-1": "three"}
    former = {node: site.hosts.pop(name)[0] for node, name in names.items()}
    new = {node: await site.add(f"next-{node}", node) for node in former}
    steps = await _planned(site)
    assert not [loss for step in steps for loss in step["losses"]]
    planned = {change["subject"] for step in steps for change in step["changes"]}
    assert {f"{what} {node}" for node in former for what in ("etcd member", "machine")} <= planned
    await site.deploy()
    assert await site.lab.machines() == {node: machine.address for node, machine in new.items()}
    assert all(is_retired(machine) for machine in former.values())
    drained = [text.split()[1].strip(":") for text in site.lab.report.texts if text.startswith("draining")]
    assert [*dict.fromkeys(drained)] == ["kube-2", "gateway-1"], "the API is on the only control plane"
    assert await site.rows() == "kept\n"


async def _planned(site: Site) -> list[dict[str, list[dict[str, str]]]]:
    await site.lab.backend.documents.apply(site.document(), "site.yaml")
    return await site.lab.plan()


async def test_the_only_control_plane_is_dead_and_exchanged(site: Site) -> None:
    old, _ = site.hosts.pop("next-kube-1")
    await site.inventory_lab.world.power_off(old, orderly=False)
    new = await site.add("four", "kube-1")
    await site.deploy()
    assert await site.address("kube-1") == new.address


async def test_a_machine_keeps_its_data_at_another_address_and_under_another_name(site: Site) -> None:
    machine, _ = site.hosts["moved"] = site.hosts.pop("four")
    await _move(site.inventory_lab.world, machine)
    await site.deploy()
    assert any("has moved from" in text for text in site.lab.report.texts)
    assert not any("as a learner" in text or "draining" in text for text in site.lab.report.texts)
    assert await site.address("kube-1") == machine.address


async def _move(world: World, machine: Machine) -> None:
    """Give a machine another address."""
    await world.power_off(machine)
    head, _, number = machine.address.rpartition(".")
    machine.address = machine.record.address = f"{head}.{int(number) + 100}"
    await world.power_on(machine)


async def test_an_action_exchanges_a_machine_for_a_free_one(site: Site) -> None:
    old, _ = site.hosts["next-kube-2"]
    with pytest.raises(Refusal, match="no host is free for worker kube-2"):
        await site.lab.act("alpha/kube-2", "replace-node")
    assert await site.lab.plan() == []
    new = await site.add("five", "kube-2")
    await site.deploy()
    outcome = await site.lab.act("alpha/kube-2", "replace-node")
    assert outcome.good, "\n".join([*site.lab.report.texts, outcome.message])
    await site.check()
    assert await site.address("kube-2") == new.address
    assert is_retired(old)
    assert await site.rows() == "kept\n"


async def test_the_claim_of_a_dead_worker_is_named_and_starts_empty_on_its_successor(site: Site) -> None:
    del site.hosts["next-kube-2"]  # It is free, and would be the successor.
    old, _ = site.hosts.pop("five")
    await site.inventory_lab.world.power_off(old, orderly=False)
    await site.add("six", "kube-2")
    assert [loss["name"] for step in await _planned(site) for loss in step["losses"]] == ["alpha/default/ledger"]
    await site.deploy("alpha/default/ledger")
    assert await in_pod(site.lab, "id=db", "ls /data") == ""
    assert "claim default/ledger lost its data" in (await site.lab.condition("VolumesIntact"))[1]


async def test_a_dead_worker_leaves_without_a_successor_and_its_old_data_does_not_come_back(site: Site) -> None:
    await in_pod(site.lab, "id=db", "echo old > /data/rows")
    await site.add("seven", "kube-3")
    site.workers["count"] = 2
    await site.deploy()
    old, keys = site.hosts.pop("six")
    await site.inventory_lab.world.power_off(old, orderly=False)
    site.workers = {"count": 1, "max": 4, "without": ["kube-2"]}
    assert [loss["name"] for step in await _planned(site) for loss in step["losses"]] == ["alpha/default/ledger"]
    await site.deploy("alpha/default/ledger")
    assert old.address in site.hosts["seven"][0].files.text("/etc/gondolier/nftables/fence.nft")
    assert await in_pod(site.lab, "id=db", "ls /data; echo new > /data/rows") == ""

    await site.inventory_lab.world.power_on(old)
    site.hosts["six"], site.workers = (old, keys), {"count": 2, "max": 4}
    await site.deploy()
    assert await site.rows() == "new\n"
    assert any("kube-2 had other files for claim default/ledger" in text for text in site.lab.report.texts)


async def test_the_only_control_plane_keeps_its_volumes_while_its_api_is_away(site: Site) -> None:
    old, _ = site.hosts.pop("moved")
    old.files.mkdir("/var/lib/gondolier-volumes/parked")
    await old.units.stop("kube-apiserver.service")
    await site.add("eight", "kube-1")
    with pytest.raises(Refusal, match="its volumes in /var/lib/gondolier-volumes cannot be moved"):
        await site.deploy()
    assert not is_retired(old)
