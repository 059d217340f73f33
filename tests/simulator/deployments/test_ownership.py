"""A machine belongs to one cluster of one home, and is protected from other homes and environments."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Sequence
from dataclasses import replace
from pathlib import Path
from socket import gethostname

import asyncssh
import pytest
import pytest_asyncio

from core.api.home.ownership import AlreadyOwned
from core.environment.backups.exporting import export_to
from core.providers.marks import Mark, read_mark
from core.simulator.machine.machine import Machine
from core.simulator.world import World
from core.store import sealed
from core.store.home import home_identity
from core.support.errors import Refusal
from core.support.user import current_user
from tests.simulator.inventory_lab import InventoryLab, seen, use_fake_artifacts
from tests.simulator.keys import Keys

pytestmark = pytest.mark.asyncio(loop_scope="module")
MARK = "/etc/gondolier/owner.json"


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def inventory_lab(tmp_path_factory: pytest.TempPathFactory, keys: Keys) -> AsyncIterator[InventoryLab]:
    """Existing machines, and homes that can deploy to them."""
    folder = tmp_path_factory.mktemp("inventory_lab")
    world = await World.open(folder / "world")
    with pytest.MonkeyPatch.context() as monkeypatch:
        use_fake_artifacts(monkeypatch, folder)
        monkeypatch.setattr(sealed, "_WORK", 2)
        inventory_lab = InventoryLab(world, keys, folder)
        yield inventory_lab
        inventory_lab.close()
    await world.close()


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def machines(inventory_lab: InventoryLab) -> Sequence[Machine]:
    """Three machines with ada's cluster, and an unused one."""
    machines = await inventory_lab.machines("kube-1", "kube-2", "gateway-1", "kube-3")
    outcome = await inventory_lab.home("ada").deploy(inventory_lab.document(machines))
    assert outcome.good, outcome.message
    return machines


def mark(machine: Machine) -> Mark | None:
    return read_mark(machine.files.read(MARK) or b"")


def place(home: Path) -> str:
    return f"{current_user()}@{gethostname()}:{home}"


async def test_a_second_home_is_refused_before_any_change(
    inventory_lab: InventoryLab, machines: Sequence[Machine]
) -> None:
    before, ada, bob = seen(machines), inventory_lab.home("ada"), inventory_lab.home("bob")
    with pytest.raises(AlreadyOwned) as refused:
        await bob.deploy(inventory_lab.document(machines))
    owner = f"cluster alpha of environment site, which is operated from {place(ada.home)}"
    assert refused.value.what == f"one, two, three belong to {owner}"
    assert "`gondolier import FILE`" in refused.value.fix
    assert "--take-over one --take-over two --take-over three" in refused.value.fix
    with pytest.raises(
        AlreadyOwned, match=r"^two, three belong to .*--take-over one --take-over two --take-over three"
    ):
        await bob.backend.foreground.deploy("site", bob.report, ["one"])
    with pytest.raises(AlreadyOwned):
        await bob.plan()
    assert bob.backend.store.deployments.list("site") == []
    assert seen(machines) == before
    assert await ada.plan() == []


async def test_the_plan_reports_an_invalid_key_and_stores_no_host(
    inventory_lab: InventoryLab, machines: Sequence[Machine]
) -> None:
    eve, file = inventory_lab.home("eve"), inventory_lab.folder / "locked"
    asyncssh.generate_private_key("ssh-ed25519").write_private_key(file, passphrase="secret")
    for key, reason in ((file, "passphrase"), (inventory_lab.folder / "none", "No such file")):
        with pytest.raises(Refusal, match=f"one, .*: .*{reason}"):
            await eve.backend.documents.apply(inventory_lab.document(machines, key_file=str(key)), "site.yaml")
            await eve.plan()
    assert not (eve.home / "inventory").exists()


async def test_the_plan_names_the_environment_that_uses_a_machine(
    inventory_lab: InventoryLab, machines: Sequence[Machine]
) -> None:
    other = inventory_lab.home("ada", "other")
    with pytest.raises(Refusal, match=r"no host is free for .*: environment site uses one; environment site uses two"):
        await other.deploy(inventory_lab.document(machines[:3], environment="other"))


async def test_a_cluster_without_ownership_marks_is_identified_by_its_keys(
    inventory_lab: InventoryLab, machines: Sequence[Machine]
) -> None:
    for machine in machines:
        machine.files.remove(MARK)
    with pytest.raises(
        AlreadyOwned, match="belong to a cluster that carries no mark and whose keys are not in this home"
    ):
        await inventory_lab.home("bob").plan()
    ada = inventory_lab.home("ada")
    assert [step["changes"][0]["subject"] for step in await ada.plan()] == [
        "mark of kube-1", "mark of kube-2", "mark of gateway-1",
    ]  # fmt: skip
    assert (await ada.deploy()).good
    assert [machine_mark and machine_mark.machine for machine_mark in map(mark, machines)] == [
        "kube-1",
        "kube-2",
        "gateway-1",
        None,
    ]


async def test_an_export_moves_the_cluster_to_another_home_and_the_old_home_is_informed(
    inventory_lab: InventoryLab, machines: Sequence[Machine]
) -> None:
    ada, carla = inventory_lab.home("ada"), inventory_lab.home("carla")
    file, running = inventory_lab.folder / "site.export", [machine.units.dump() for machine in machines]
    export_to(ada.backend.store, "site", file, "open sesame")
    assert await ada.plan() == []
    message = await carla.backend.transfer.import_(file, lambda: asyncio.sleep(0, "open sesame"), lambda *line: None)
    assert message == "environment site was imported and is now operated from here"
    assert await carla.plan() == []
    with pytest.raises(AlreadyOwned, match=f"which is operated from {place(carla.home)}"):
        await ada.deploy()
    with pytest.raises(AlreadyOwned, match=r"kube-1, gateway-1, kube-2 belong to .* `gondolier abandon site`"):
        await ada.backend.foreground.destroy("site", ada.report)
    assert (await carla.deploy()).good
    assert [machine.units.dump() for machine in machines] == running
    assert [machine_mark and machine_mark.term for machine_mark in map(mark, machines[:3])] == [1, 1, 1]


async def test_the_remains_of_a_deployment_of_this_home_need_no_import(
    inventory_lab: InventoryLab, machines: Sequence[Machine]
) -> None:
    carla, spare = inventory_lab.home("carla"), machines[3]
    spare.files.write(MARK, Mark(home_identity(carla.home), "here", "old", "beta", "kube-9", "f" * 64).text)
    with pytest.raises(AlreadyOwned) as refused:
        await carla.deploy(inventory_lab.document(machines, workers=2))
    assert refused.value.what == "four belongs to cluster beta of environment old of this home"
    assert refused.value.fix.startswith("take over by name")


async def test_a_foreign_machine_is_taken_over_only_if_it_is_named(
    inventory_lab: InventoryLab, machines: Sequence[Machine]
) -> None:
    carla, spare = inventory_lab.home("carla"), machines[3]
    foreign_mark = Mark("0123456789ab", "dan@desk:/home/dan", "lab", "beta", "kube-9", "f" * 64)
    spare.files.write(MARK, foreign_mark.text)
    spare.files.write("/var/lib/kubelet/theirs", "state")
    wider = inventory_lab.document(machines, workers=2)
    with pytest.raises(AlreadyOwned, match=r"^four belongs to cluster beta of environment lab, .* dan@desk:/home/dan"):
        await carla.deploy(wider)
    outcome = await carla.backend.foreground.deploy("site", carla.report, ["four"])
    assert outcome.good, outcome.message
    machine_mark = mark(spare)
    assert machine_mark is not None
    assert (machine_mark.machine, machine_mark.component, machine_mark.term) == ("kube-3", "alpha", 1)
    assert not spare.files.exists("/var/lib/kubelet/theirs")


async def test_removed_machines_lose_their_mark_and_foreign_ones_are_not_changed(
    inventory_lab: InventoryLab, machines: Sequence[Machine]
) -> None:
    carla, lost = inventory_lab.home("carla"), machines[3]
    own_mark = mark(lost)
    assert own_mark is not None
    lost.files.write(MARK, replace(own_mark, home="0123456789ab", authority="e" * 64).text)
    before = seen([lost])
    assert (await carla.backend.foreground.destroy("site", carla.report)).good
    assert [mark(machine) for machine in machines[:3]] == [None, None, None]
    assert seen([lost]) == before


async def test_a_docker_host_belongs_to_one_home(inventory_lab: InventoryLab) -> None:
    [machine] = await inventory_lab.machines("box")
    ada, bob, text = (
        inventory_lab.home("ada", "dock"),
        inventory_lab.home("bob", "dock"),
        inventory_lab.docker_host(machine),
    )
    assert (await ada.deploy(text)).good
    before = seen([machine])
    with pytest.raises(
        AlreadyOwned, match=f"^five belongs to Docker host box of environment dock, .* {place(ada.home)}"
    ):
        await bob.deploy(text)
    assert seen([machine]) == before
    machine.files.remove(MARK)
    with pytest.raises(
        AlreadyOwned, match="five belongs to a Docker host that carries no mark and is not known to this home"
    ):
        await bob.plan()
    assert [step["changes"][0]["subject"] for step in await ada.plan()] == ["mark of box"]
    outcome = await bob.backend.foreground.deploy("dock", bob.report, ["five"])
    assert outcome.good, outcome.message
    with pytest.raises(AlreadyOwned, match=place(bob.home)):
        await ada.plan()
