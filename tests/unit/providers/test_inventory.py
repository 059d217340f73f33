"""Declared hosts are inspected, adopted once, by role, and released."""

from __future__ import annotations

import socket
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest

from core.api.home.ownership import AlreadyOwned
from core.engine.step import Level
from core.machines.observed import HostFacts
from core.machines.ssh.errors import LoginRefused
from core.providers.base import InventoryHost, MachineSpec
from core.providers.inventory.provider import InventoryCloud, renamed_hosts
from core.support.errors import Refusal, Transient, Trouble, Unreachable
from tests.unit.providers.host_facts import host

HOSTS = (
    InventoryHost("any", "192.0.2.1"),
    InventoryHost("w", "192.0.2.2", roles=("worker",), user="debian", port=2222, jump="any"),
    InventoryHost("c", "192.0.2.3", roles=("control-plane",)),
)


def test_a_host_with_another_name_is_recognized_by_its_key_unless_others_have_it() -> None:
    assert renamed_hosts({"10.0.0.1": "A", "b": "B"}, {"10.0.0.9": "A", "b": "B"}) == {"10.0.0.1": "10.0.0.9"}
    assert renamed_hosts({"10.0.0.1": "A", "b": "A"}, {"10.0.0.9": "A", "b": "A"}) == {}, "copies of one machine"


def spec(name: str, role: str = "worker", **options: str) -> MachineSpec:
    return MachineSpec("lab", "alpha", role, name, Path("/key"), "ssh-ed25519 A", options=tuple(options.items()))


def quiet(text: str, level: Level = "info") -> None:
    """Nobody listens."""


class Hosts:
    """The results of inspecting the hosts, by name: facts with all addresses, or an exception."""

    def __init__(self, **answers: HostFacts | Refusal | Unreachable) -> None:
        self.answers = answers

    async def inspect(self, inspected: InventoryHost, spec: MachineSpec, timeout: float) -> HostFacts:
        answer = self.answers.get(inspected.name, host())
        if isinstance(answer, Exception):
            raise answer
        return answer


def opened(
    home: Path, environment: str = "lab", hosts: Sequence[InventoryHost] = HOSTS, **answers: Any
) -> InventoryCloud:
    return InventoryCloud(environment, home, hosts, Hosts(**answers).inspect, ["lab", "prod"])


@pytest.fixture
def cloud(tmp_path: Path) -> InventoryCloud:
    return opened(tmp_path)


async def test_a_host_with_the_role_is_preferred_to_one_without_roles(cloud: InventoryCloud) -> None:
    machine = await cloud.create(spec("kube-2"), quiet)
    assert (machine.id, machine.address, machine.user, machine.port, machine.jump) == (
        "w", "192.0.2.2", "debian", 2222, "any",
    )  # fmt: skip
    assert (await cloud.create(spec("kube-3"), quiet)).id == "any"


async def test_a_machine_keeps_its_host_across_processes(cloud: InventoryCloud, tmp_path: Path) -> None:
    first = await cloud.create(spec("kube-2"), quiet)
    assert await opened(tmp_path).create(spec("kube-2"), quiet) == first
    assert await cloud.machines() == {"kube-2": first}


async def test_too_few_hosts_are_refused_with_what_to_declare(cloud: InventoryCloud) -> None:
    await cloud.create(spec("kube-2"), quiet)
    await cloud.create(spec("kube-3"), quiet)
    with pytest.raises(Refusal, match="no host is free for worker kube-4") as caught:
        await cloud.create(spec("kube-4"), quiet)
    assert caught.value.fix == "declare another host with role worker or without roles"


async def test_preflight_reports_all_machines_without_a_host_and_adopts_none(cloud: InventoryCloud) -> None:
    obstacles = await cloud.preflight([spec(f"kube-{number}") for number in range(1, 5)])
    assert [obstacle.what for obstacle in obstacles] == [
        "no host is free for worker kube-3",
        "no host is free for worker kube-4",
    ]
    assert await cloud.machines() == {}


async def test_a_deleted_machine_frees_its_host(cloud: InventoryCloud) -> None:
    await cloud.create(spec("kube-2"), quiet)
    await cloud.delete("kube-2", quiet)
    await cloud.delete("kube-2", quiet)
    assert (await cloud.create(spec("kube-9"), quiet)).id == "w"


async def test_a_host_used_by_another_environment_is_skipped(cloud: InventoryCloud, tmp_path: Path) -> None:
    other = opened(tmp_path, "prod")
    assert (await other.create(spec("kube-2"), quiet)).id == "w"
    assert (await cloud.create(spec("kube-2"), quiet)).id == "any"
    await other.remove_all(quiet)
    assert (await cloud.create(spec("kube-3"), quiet)).id == "w"


async def test_a_host_named_in_the_spec_is_adopted_or_refused(cloud: InventoryCloud) -> None:
    assert (await cloud.create(spec("kube-2", host="any"), quiet)).id == "any"
    with pytest.raises(Refusal, match="host any is already in use"):
        await cloud.create(spec("kube-3", host="any"), quiet)
    with pytest.raises(Refusal, match="host x is not declared"):
        await cloud.create(spec("kube-3", host="x"), quiet)


async def test_a_host_of_another_environment_is_reported_with_that_environment(tmp_path: Path) -> None:
    prod = opened(tmp_path, "prod", HOSTS[2:])
    await prod.create(spec("kube-1", "control-plane"), quiet)
    with pytest.raises(Refusal, match="no host is free for control-plane kube-1: environment prod uses c"):
        await opened(tmp_path, hosts=HOSTS[2:]).create(spec("kube-1", "control-plane"), quiet)


@pytest.mark.parametrize("trouble", [LoginRefused("it refuses the key"), Unreachable("no answer")])
async def test_a_host_whose_login_failed_stays_free(tmp_path: Path, trouble: Refusal | Unreachable) -> None:
    with pytest.raises(Trouble, match=trouble.what) as raised:
        await opened(tmp_path, w=trouble).create(spec("kube-2"), quiet)
    assert not isinstance(raised.value, Transient), "it was waited for, and would be again"
    assert await opened(tmp_path).machines() == {}
    assert (await opened(tmp_path, "prod").create(spec("kube-2"), quiet)).id == "w"


async def test_preflight_reports_unusable_hosts_and_their_owners(tmp_path: Path) -> None:
    refused = LoginRefused("it refuses the key", where="w", fix="name another")
    obstacles = await opened(tmp_path, w=refused, any=Unreachable("no answer")).preflight(
        [spec("kube-2"), spec("kube-3")]
    )
    assert [(obstacle.what, obstacle.fix) for obstacle in obstacles] == [("w: it refuses the key", "name another")]
    owned = opened(tmp_path, w=AlreadyOwned({"w": "somebody"}), any=AlreadyOwned({"any": "somebody"}))
    with pytest.raises(AlreadyOwned, match="w, any belong to somebody"):
        await owned.preflight([spec("kube-2"), spec("kube-3")])


async def test_a_name_is_looked_up_and_the_machine_has_the_address(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def looked_up(name: str, *args: object) -> list[object]:
        if name != "node.example.org":
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return [(socket.AF_INET, socket.SOCK_STREAM, 6, "", ("192.0.2.9", 0))]

    monkeypatch.setattr(socket, "getaddrinfo", looked_up)
    named = [InventoryHost("n", "node.example.org")]
    cloud = opened(tmp_path, hosts=named, n=host(addresses=("10.0.0.5", "192.0.2.9")))
    assert (await cloud.create(spec("kube-2"), quiet)).address == "192.0.2.9"
    assert (await opened(tmp_path, hosts=named).machines())["kube-2"].address == "192.0.2.9"
    [obstacle] = await opened(tmp_path / "b", hosts=[InventoryHost("n", "node.example.net")]).preflight(
        [spec("kube-3")]
    )
    assert obstacle.what == "n: node.example.net cannot be resolved: Name or service not known"


async def test_a_machine_without_the_nodes_address_is_refused_with_those_that_it_has(tmp_path: Path) -> None:
    inside = host(addresses=("10.0.0.5", "10.9.0.5"))
    with pytest.raises(Refusal, match=r"not have the address 192\.0\.2\.2; it has 10\.0\.0\.5, 10\.9\.0\.5"):
        await opened(tmp_path, w=inside).create(spec("kube-2"), quiet)
    second = [InventoryHost("w", "192.0.2.2", node_address="10.9.0.5")]
    machine = await opened(tmp_path, hosts=second, w=inside).create(spec("kube-2"), quiet)
    assert (machine.address, machine.floating) == ("10.9.0.5", "192.0.2.2")


async def test_a_docker_host_needs_no_address_of_its_own(tmp_path: Path) -> None:
    cloud = opened(tmp_path, hosts=[InventoryHost("d", "docker.example.org")], d=host(addresses=("10.0.0.5",)))
    assert (await cloud.create(spec("box", "docker-host"), quiet)).address == "docker.example.org"
