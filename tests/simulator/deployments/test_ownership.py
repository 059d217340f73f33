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
from tests.simulator.keys import Keys
from tests.simulator.owned import Owned, seen, with_stand_ins

pytestmark = pytest.mark.asyncio(loop_scope="module")
MARK = "/etc/gondolier/owner.json"


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def owned(tmp_path_factory: pytest.TempPathFactory, keys: Keys) -> AsyncIterator[Owned]:
    """Existing machines, and homes that can deploy to them."""
    folder = tmp_path_factory.mktemp("owned")
    world = await World.open(folder / "world")
    with pytest.MonkeyPatch.context() as monkeypatch:
        with_stand_ins(monkeypatch, folder)
        monkeypatch.setattr(sealed, "_WORK", 2)
        owned = Owned(world, keys, folder)
        yield owned
        owned.close()
    await world.close()


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def machines(owned: Owned) -> Sequence[Machine]:
    """Three machines with ada's cluster, and an unused one."""
    machines = await owned.machines("kube-1", "kube-2", "gateway-1", "kube-3")
    outcome = await owned.home("ada").deploy(owned.document(machines))
    assert outcome.good, outcome.message
    return machines


def mark(machine: Machine) -> Mark | None:
    return read_mark(machine.files.read(MARK) or b"")


def place(home: Path) -> str:
    return f"{current_user()}@{gethostname()}:{home}"


async def test_a_second_home_is_refused_before_any_change(owned: Owned, machines: Sequence[Machine]) -> None:
    before, ada, bob = seen(machines), owned.home("ada"), owned.home("bob")
    with pytest.raises(AlreadyOwned) as refused:
        await bob.deploy(owned.document(machines))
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


async def test_the_plan_reports_an_invalid_key_and_stores_no_host(owned: Owned, machines: Sequence[Machine]) -> None:
    eve, file = owned.home("eve"), owned.folder / "locked"
    asyncssh.generate_private_key("ssh-ed25519").write_private_key(file, passphrase="secret")
    for key, reason in ((file, "passphrase"), (owned.folder / "none", "No such file")):
        with pytest.raises(Refusal, match=f"one, .*: .*{reason}"):
            await eve.backend.documents.apply(owned.document(machines, key_file=str(key)), "site.yaml")
            await eve.plan()
    assert not (eve.home / "inventory").exists()


async def test_the_plan_names_the_environment_that_uses_a_machine(owned: Owned, machines: Sequence[Machine]) -> None:
    other = owned.home("ada", "other")
    with pytest.raises(Refusal, match=r"no host is free for .*: environment site uses one; environment site uses two"):
        await other.deploy(owned.document(machines[:3], environment="other"))


async def test_a_cluster_without_ownership_marks_is_identified_by_its_keys(
    owned: Owned, machines: Sequence[Machine]
) -> None:
    for machine in machines:
        machine.files.remove(MARK)
    with pytest.raises(
        AlreadyOwned, match="belong to a cluster that carries no mark and whose keys are not in this home"
    ):
        await owned.home("bob").plan()
    ada = owned.home("ada")
    assert [step["changes"][0]["subject"] for step in await ada.plan()] == [
        "mark of kube-1", "mark of kube-2", "mark of gateway-1",
    ]  # fmt: skip
    assert (await ada.deploy()).good
    assert [found and found.machine for found in map(mark, machines)] == ["kube-1", "kube-2", "gateway-1", None]


async def test_an_export_moves_the_cluster_to_another_home_and_the_old_home_is_informed(
    owned: Owned, machines: Sequence[Machine]
) -> None:
    ada, carla = owned.home("ada"), owned.home("carla")
    file, running = owned.folder / "site.export", [machine.units.dump() for machine in machines]
    export_to(ada.backend.store, "site", file, "open sesame")
    assert await ada.plan() == []
    told = await carla.backend.transfer.import_(file, lambda: asyncio.sleep(0, "open sesame"), lambda *line: None)
    assert told == "environment site was imported and is now operated from here"
    assert await carla.plan() == []
    with pytest.raises(AlreadyOwned, match=f"which is operated from {place(carla.home)}"):
        await ada.deploy()
    with pytest.raises(AlreadyOwned, match=r"kube-1, gateway-1, kube-2 belong to .* `gondolier abandon site`"):
        await ada.backend.foreground.destroy("site", ada.report)
    assert (await carla.deploy()).good
    assert [machine.units.dump() for machine in machines] == running
    assert [found and found.term for found in map(mark, machines[:3])] == [1, 1, 1]


async def test_the_remains_of_a_deployment_of_this_home_need_no_import(
    owned: Owned, machines: Sequence[Machine]
) -> None:
    carla, spare = owned.home("carla"), machines[3]
    spare.files.write(MARK, Mark(home_identity(carla.home), "here", "old", "beta", "kube-9", "f" * 64).text)
    with pytest.raises(AlreadyOwned) as refused:
        await carla.deploy(owned.document(machines, workers=2))
    assert refused.value.what == "four belongs to cluster beta of environment old of this home"
    assert refused.value.fix.startswith("take over by name")


async def test_a_foreign_machine_is_taken_over_only_if_it_is_named(owned: Owned, machines: Sequence[Machine]) -> None:
    carla, spare = owned.home("carla"), machines[3]
    theirs = Mark("0123456789ab", "dan@desk:/home/dan", "lab", "beta", "kube-9", "f" * 64)
    spare.files.write(MARK, theirs.text)
    spare.files.write("/var/lib/kubelet/theirs", "state")
    wider = owned.document(machines, workers=2)
    with pytest.raises(AlreadyOwned, match=r"^four belongs to cluster beta of environment lab, .* dan@desk:/home/dan"):
        await carla.deploy(wider)
    outcome = await carla.backend.foreground.deploy("site", carla.report, ["four"])
    assert outcome.good, outcome.message
    found = mark(spare)
    assert found is not None
    assert (found.machine, found.component, found.term) == ("kube-3", "alpha", 1)
    assert not spare.files.exists("/var/lib/kubelet/theirs")


async def test_removed_machines_lose_their_mark_and_foreign_ones_are_not_changed(
    owned: Owned, machines: Sequence[Machine]
) -> None:
    carla, lost = owned.home("carla"), machines[3]
    ours = mark(lost)
    assert ours is not None
    lost.files.write(MARK, replace(ours, home="0123456789ab", authority="e" * 64).text)
    before = seen([lost])
    assert (await carla.backend.foreground.destroy("site", carla.report)).good
    assert [mark(machine) for machine in machines[:3]] == [None, None, None]
    assert seen([lost]) == before


async def test_a_docker_host_belongs_to_one_home(owned: Owned) -> None:
    [machine] = await owned.machines("box")
    ada, bob, text = owned.home("ada", "dock"), owned.home("bob", "dock"), owned.docker_host(machine)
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
