"""Calico and Flannel on simulated machines, through the product's own code."""

from __future__ import annotations

import asyncio
import json
from pathlib import Path

import pytest

from core.cluster.daemons.etcd import etcdctl
from core.cluster.etcd.access_control import _missing_commands
from core.cluster.networks.calico import CALICO_NODES, observe_network, tunnel_addresses
from core.cluster.networks.calico_settings import CONTROLLERS
from core.cluster.networks.flannel import Flannel, flanneld_problem
from core.machines.apply_state import apply_state
from core.machines.artifacts import Artifacts
from core.machines.facts import gather
from core.machines.ssh.connection import Connection
from core.machines.ssh.connections import Connections
from core.simulator.machine.machine import Machine
from core.simulator.network.calico import delete_node, register
from core.simulator.network.store import Access, AddressesExhausted, NetworkStore
from tests.simulator.conftest import Maker
from tests.simulator.etcd.machines import prepare, prepare_calico, prepare_flannel
from tests.unit.cluster.blueprints import blueprint
from tests.unit.cluster.conftest import control_plane, quiet

_FOLDER = "/etc/kubernetes/network"


@pytest.fixture
async def voter(make: Maker, connections: Connections) -> Connection:
    """The connection to machine "a", on which etcd runs."""
    machine = await make("a")
    prepare(machine, {"a": machine})
    machine.files.write("/usr/local/bin/calicoctl", "simulated calicoctl", 0o755)
    assert await machine.units.start("etcd.service") == []
    return await connections.get("a")


def endpoints(machine: Machine) -> str:
    return f"https://{machine.address}:2379"


async def settled(connection: Connection) -> None:
    while await flanneld_problem(connection):
        await asyncio.sleep(0.02)


async def test_calico_is_ready_once_registered_and_can_be_deleted(voter: Connection, make: Maker) -> None:
    machine = await make("a")
    for command in await _missing_commands(voter, "/calico/"):
        await etcdctl(voter, command)
    prepare_calico(machine, endpoints(machine))
    assert "calico-node is" in (await observe_network(voter)).problem
    assert await machine.units.start("calico-node.service") == []
    while (await observe_network(voter)).problem:
        await asyncio.sleep(0.02)
    assert (await etcdctl(voter, f"get --keys-only {CALICO_NODES}a")).split() == [f"{CALICO_NODES}a"]
    assert await tunnel_addresses(voter) == {"a": "10.244.0.0"}
    assert (await observe_network(voter)).neighbours == frozenset()
    register(_store(machine), "b", "127.0.0.1", "10.244.0.0/16")
    assert (await observe_network(voter)).neighbours == {"10.244.0.64"}
    assert delete_node(_store(machine), "b")
    assert "10.244.0.0-26" in await etcdctl(voter, "get --keys-only --prefix /calico/ipam/")
    await voter.run(f"{_ctl(machine)} delete node a --skip-not-exists")
    assert (await etcdctl(voter, "get --keys-only --prefix /calico/")).split() == []
    assert await tunnel_addresses(voter) == {}
    await voter.run(f"{_ctl(machine)} delete node a --skip-not-exists")


async def test_calicos_settings_are_applied_and_read(voter: Connection, make: Maker) -> None:
    command = f"{_ctl(await make('a'))}"
    response = await voter.run(f"{command} get kubecontrollersconfiguration default -o json", check=False)
    assert response.status == 1
    await voter.run(f"{command} apply -f -", stdin=json.dumps(CONTROLLERS))
    response = await voter.run(f"{command} get kubecontrollersconfiguration default -o json")
    assert json.loads(response.stdout)["spec"] == CONTROLLERS["spec"]


async def test_flannel_works_on_a_prepared_machine(voter: Connection, make: Maker) -> None:
    machine = await make("a")
    prepare_flannel(machine, endpoints(machine))
    await machine.units.start("flanneld.service")
    assert any("Failed to check br_netfilter" in line.text for line in machine.journal.lines("flanneld.service"))
    desired = Flannel().preparation(blueprint(network="flannel"), control_plane())
    await apply_state(voter, desired, await gather(voter, desired), Artifacts(Path("/nowhere")), quiet)
    await etcdctl(voter, """put /coreos.com/network/config '{"Network": "10.244.0.0/16"}'""")
    await machine.units.restart("flanneld.service")
    await settled(voter)


async def test_flannel_waits_for_its_configuration(voter: Connection, make: Maker) -> None:
    machine = await make("a")
    machine.kernel.load_module("br_netfilter")
    prepare_flannel(machine, endpoints(machine))
    assert await machine.units.start("flanneld.service") == []
    assert await flanneld_problem(voter) == "flanneld has no subnet yet"
    await etcdctl(voter, """put /coreos.com/network/config '{"Network": "10.244.0.0/16"}'""")
    await settled(voter)
    text = machine.files.text("/run/flannel/subnet.env")
    assert "FLANNEL_SUBNET=10.244.1.1/24" in text
    await machine.units.restart("flanneld.service")
    await settled(voter)
    assert machine.files.text("/run/flannel/subnet.env") == text


def _store(machine: Machine) -> NetworkStore:
    access = Access(endpoints(machine), f"{_FOLDER}/etcd-ca.crt", f"{_FOLDER}/etcd-client.crt", "")
    return NetworkStore.open(machine.world, machine, access)


def _ctl(machine: Machine) -> str:
    return (
        f"DATASTORE_TYPE=etcdv3 ETCD_ENDPOINTS={endpoints(machine)} ETCD_CA_CERT_FILE={_FOLDER}/etcd-ca.crt "
        f"ETCD_CERT_FILE={_FOLDER}/etcd-client.crt ETCD_KEY_FILE={_FOLDER}/etcd-client.key /usr/local/bin/calicoctl"
    )


async def test_calico_gets_no_block_when_the_pool_is_exhausted(voter: Connection, make: Maker) -> None:
    machine = await make("a")
    store = _store(machine)
    assert register(store, "one", "127.0.0.1", "10.244.0.0/25") == "10.244.0.0/26"
    assert register(store, "two", "127.0.0.1", "10.244.0.0/25") == "10.244.0.64/26"
    assert register(store, "one", "127.0.0.1", "10.244.0.0/25") == "10.244.0.0/26"
    with pytest.raises(AddressesExhausted):
        register(store, "three", "127.0.0.1", "10.244.0.0/25")
    assert delete_node(store, "two")
    assert register(store, "three", "127.0.0.1", "10.244.0.0/25") == "10.244.0.64/26"
