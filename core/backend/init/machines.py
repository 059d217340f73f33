"""Looks at existing machines, and makes an inventory of them."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import AsyncExitStack, suppress
from dataclasses import dataclass, replace
from functools import partial
from ipaddress import IPv4Network

from core.agent.common.quantities import size_text
from core.backend.init.addresses import NodeAddress, closest, free_ranges, is_private, node_addresses
from core.backend.init.destinations import Contact
from core.backend.init.document import ProposedEnvironment
from core.backend.init.encryption import Encryption, Place, propose_encryption
from core.backend.init.firewalls import closed_ports_finding
from core.backend.init.interview import Interview
from core.backend.init.joining import declared_nodes, finds, finds_a_node, resolve
from core.backend.init.jump_hosts import reach
from core.backend.init.layout import Layout
from core.backend.init.logins import Fields, Login, Logins
from core.backend.init.peer_ports import Peer, closed_ports
from core.backend.init.requested_machines import RequestedMachines
from core.backend.init.survey import SCRIPT, Survey, parse_survey
from core.environment.checks.machines import Admission
from core.kube.client.embedded_kubeconfig import API_PORT
from core.machines.artifacts.table import ARCHITECTURES
from core.machines.facts import gather_host
from core.machines.observed import HostFacts
from core.machines.ssh.errors import ForwardingForbidden
from core.model.document import parse
from core.model.schema.cluster import POD_NETWORKS
from core.model.schema.providers import InventoryMachine
from core.model.schema.role import Role
from core.model.schema.strings import is_address
from core.providers.hardware import NEWER_PROCESSOR, node_obstacles, too_old_for_calico
from core.providers.marks import UNREADABLE, describe_owner
from core.providers.provisioning import check_host
from core.providers.traffic import OVERLAYS, role_traffic
from core.support.errors import Refusal, Trouble, Unreachable
from core.support.loopback import LOOPBACK
from core.support.spelling import counted

_GIB = 1024**3
_CONTROL_PLANE_MEMORY = 1700 * 1024**2
"""The memory that a control plane needs: the least that the kernel leaves of 2 GB.

kubeadm asks for the same (`ControlPlaneMem` in its constants.go).
"""

_NODE_PORTS = [f"{port}/tcp" for port in (2379, 2380, 6443, 10248, 10249, 10250, 10256, 10257, 10259)]
"""The ports that etcd and Kubernetes listen on."""

_NODE_ROLES: dict[str | None, Role] = {"control-plane": "control-plane", "gateway": "gateway"}


@dataclass(frozen=True, slots=True)
class Machine:
    """The observations of one machine at the time `seen`. `ssh_address` is the IPv4 address of its host name, or ""."""

    contact: Contact
    login: Login
    facts: HostFacts
    seen: float
    survey: Survey
    ssh_address: str

    @property
    def addresses(self) -> list[str]:
        """The machine's IPv4 addresses: first the one used for SSH, then those of the default route's interface."""
        interfaces, default = self.survey.interfaces, self.facts.interface
        own = interfaces or _ipv4(self.facts.addresses)
        return sorted(own, key=lambda address: (address != self.ssh_address, interfaces.get(address) != default))

    @property
    def outside(self) -> str:
        """The address of its SSH if no interface has that, as behind NAT; else ""."""
        return "" if self.ssh_address in self.addresses else self.ssh_address

    @property
    def identity(self) -> object:
        """A value that tells machines apart: boot id, machine id and addresses together.

        Copies of an image may share the machine id and host keys, and containers may share the boot id.
        """
        return self.facts.boot_id, self.facts.machine_id, self.facts.addresses

    def using(self, ports: Iterable[str]) -> str:
        """List those of the given ports that are in use, each with the listening program."""
        return ", ".join(f"{port} ({self.survey.listeners[port]})" for port in ports if port in self.survey.listeners)


async def survey_machines(
    interview: Interview, requested_machines: RequestedMachines, declared: Sequence[InventoryMachine] = ()
) -> ProposedEnvironment:
    """Inspect the requested machines, and build an inventory of them; `declared` are those that they will join.

    If some cannot be used, shows why and then raises `Refusal`.
    """
    async with AsyncExitStack() as stack:
        logins = Logins(interview, stack, declared)
        machines = await interview.each(await reach(interview, logins, requested_machines), partial(_look_at, logins))
        for name in machines:
            _report(interview, name, machines)
        interview.stop_after_errors()
        is_docker = interview.request.docker
        addresses, encryption = (
            ({}, Encryption()) if is_docker else await _choose_addresses(interview, machines, declared)
        )
        site = _site(interview, machines, addresses, encryption, is_first=not declared)
        if addresses:
            await _report_firewalls(interview, machines, addresses, site)
    jump_hosts = [jump_host.fields for jump_host in logins.jump_hosts.values() if "roles" in jump_host.fields]
    return replace(site, provider=site.provider | {"machines": [*jump_hosts, *site.provider["machines"]]})


async def _look_at(logins: Logins, contact: Contact) -> Machine:
    login = await logins.open(contact)
    facts, seen = await gather_host(login.connection), time.time()
    survey = parse_survey((await login.connection.run(SCRIPT, check=False)).stdout)
    return Machine(contact, login, facts, seen, survey, await resolve(contact.entry.host.address))


def _report(interview: Interview, name: str, machines: Mapping[str, Machine]) -> None:
    machine, request = machines[name], interview.request
    if (first := next(other for other in machines if machines[other].identity == machine.identity)) != name:
        interview.reject(name, Refusal(f"it is the same machine as {first}", fix="name each machine once"))
        return
    for text in _describe(machine):
        interview.tell(name, text)
    if not machine.survey.listeners:
        interview.tell(name, "its ports and routes were not checked: that needs the package iproute2", "warning")
    if not request.docker:
        _report_hardware(interview, name, machine.facts)
    for refusal in _obstacles(machine, is_node=not request.docker):
        interview.reject(name, refusal)
    try:
        check_host(name, machine.facts, machine.seen)
        runtime = None if request.docker else request.settings.get("runtime", "containerd")
        if warning := Admission({}, restoring=False).check_for(runtime, name, machine.facts):
            interview.tell(name, warning, "warning")
    except Refusal as refusal:
        interview.reject(name, refusal)


def _report_hardware(interview: Interview, name: str, facts: HostFacts) -> None:
    network = interview.request.settings.get("network", "")
    for refusal in node_obstacles(name, facts, network):
        interview.reject(name, refusal)
    if not network and (reason := too_old_for_calico(facts)):
        interview.tell(
            name, f"{reason}, so the cluster gets Flannel; for network policies, {NEWER_PROCESSOR}", "warning"
        )


async def _report_firewalls(
    interview: Interview, machines: Mapping[str, Machine], addresses: Mapping[str, str], site: ProposedEnvironment
) -> None:
    await asyncio.gather(*(_check_forwarding(interview, name, machine) for name, machine in machines.items()))
    settings, document = interview.request.settings, interview.request.document
    has_firewall = document is None or parse(document).firewall is not None
    network = settings.get("network") or site.network or "calico"
    pod_cidr = settings.get("pod_cidr") or site.ranges.get("pod_cidr") or _default_pod_cidr(network)
    for name, machine in machines.items():
        for text, level in machine.survey.firewall.findings(pod_cidr, has_firewall=has_firewall):
            interview.tell(name, text, level)
    try:
        peers = {name: peer.under(site.encryption) for name, peer in _peers(machines, addresses, network).items()}
        closed = await closed_ports(peers) if len(machines) > 1 else {}
    except Trouble as trouble:
        closed = {}
        interview.tell("network", f"the ports between the machines were not checked: {trouble}", "warning")
    for name, by_sender in closed.items():
        is_hidden = has_firewall and machines[name].survey.firewall.hides_ports
        interview.tell(name, *closed_ports_finding(by_sender, is_hidden=is_hidden))


async def _check_forwarding(interview: Interview, name: str, machine: Machine) -> None:
    """A deployment asks a node's daemons through SSH, and the API server too if its port is closed."""
    # That nothing listens there yet is the expected answer.
    with suppress(Unreachable):
        try:
            async with machine.login.connection.tcp(LOOPBACK, API_PORT):
                pass
        except ForwardingForbidden as forbidden:
            interview.tell(
                name, f"its SSH server forbids port forwarding, which a cluster needs: {forbidden.fix}", "warning"
            )


def _peers(machines: Mapping[str, Machine], addresses: Mapping[str, str], network: str) -> dict[str, Peer]:
    overlay = network if network in OVERLAYS else ""
    return {
        name: Peer(
            machine.login.connection, addresses[name], role_traffic(role, overlay, acme=True), role == "control-plane"
        )
        for name, machine in machines.items()
        for role in (_NODE_ROLES.get(machine.contact.destination.role, "worker"),)
    }


def _default_pod_cidr(network: str) -> str:
    """The range of a pod network; for an unknown one, the document's own check has the error."""
    return next((cidr for name, cidr in POD_NETWORKS.items() if name == network), POD_NETWORKS["calico"])


def _describe(machine: Machine) -> Iterator[str]:
    facts, user, fields = machine.facts, machine.login.connection.access.user, machine.login.fields
    sizes = f"{facts.memory / _GIB:.1f} GiB of memory, {size_text(facts.free_var_lib)} of free disk"
    yield f"{facts.system.capitalize()}, {facts.arch}, {counted(facts.processors, 'processor')}, {sizes}"
    key = fields.get("key_file") or ("the SSH agent" if "agent" in fields else "~/.ssh/config")
    sudo = "" if user == "root" else f"; sudo works {'with' if 'sudo_password' in fields else 'without'} a password"
    yield f"login as {user} with {key}{sudo}"


def _obstacles(machine: Machine, *, is_node: bool) -> Iterator[Refusal]:
    # No machine has our mark, because the environment does not exist yet.
    if owner := describe_owner(UNREADABLE, machine.facts, is_recorded=False):
        yield Refusal(f"it belongs to {owner}", fix="destroy that, or use another machine")
    elif is_node and (ports := machine.using(_NODE_PORTS)):
        yield Refusal(f"Kubernetes needs ports that are in use: {ports}", fix="stop these, or use another machine")
    if is_node and not machine.addresses:
        yield Refusal("it has no IPv4 address", fix="give it one; clusters cannot use IPv6")
    elif is_node and (listed := machine.contact.destination.node_address) and listed not in machine.addresses:
        what = f"it does not have the listed address {listed}; it has {', '.join(machine.addresses)}"
        yield Refusal(what, fix="correct the listing, or try again when that interface is up")


async def _choose_addresses(
    interview: Interview, machines: Mapping[str, Machine], declared: Sequence[InventoryMachine]
) -> tuple[dict[str, str], Encryption]:
    nodes = await declared_nodes(declared)
    own = {name: _candidates(machine, list(nodes)) for name, machine in machines.items()}
    joins = await interview.each(machines if nodes else {}, partial(_joins, nodes))
    chosen = await node_addresses(own, partial(_reaches, machines))
    for name, machine in machines.items():
        _report_address(interview, name, machine, chosen)
    interview.stop_after_errors()
    met = {name: node.is_reached and joins.get(name, True) for name, node in chosen.items()}
    places = {node.address: Place(machines[name].outside, not met[name]) for name, node in chosen.items()}
    encryption = await propose_encryption(interview, places, nodes)
    # Through a NAT, they meet only in the tunnel.
    for name in () if encryption.behind_nat else machines:
        if not joins.get(name, True):
            text = f"it did not reach SSH at {next(iter(nodes))} of the document: check firewalls, and `node_address`"
            interview.tell(name, text, "warning")
        if not chosen[name].is_reached:
            text = (
                f"another machine did not reach its SSH at {chosen[name].address}: check firewalls, and `node_address`"
            )
            interview.tell(name, text, "warning")
    return {name: node.address for name, node in chosen.items()}, encryption


def _candidates(machine: Machine, nodes: Sequence[str]) -> list[str]:
    if listed := machine.contact.destination.node_address:
        return [listed]
    return [closest(machine.addresses, nodes)] if nodes else machine.addresses


async def _joins(nodes: Mapping[str, InventoryMachine], machine: Machine) -> bool:
    return await finds_a_node(machine.login.connection, nodes)


async def _reaches(machines: Mapping[str, Machine], name: str, address: str) -> bool:
    """Whether the preceding machine in the list finds the named machine's host key at the address."""
    machine, peer = machines[name], list(machines.values())[list(machines).index(name) - 1]
    key, port = machine.contact.key, machine.contact.entry.host.port
    # A router may forward another port to the usual one.
    is_forwarded = f"{port}/tcp" not in machine.survey.listeners and "22/tcp" in machine.survey.listeners
    return await finds(peer.login.connection, address, 22 if is_forwarded else port, key)


def _report_address(interview: Interview, name: str, machine: Machine, chosen: Mapping[str, NodeAddress]) -> None:
    address, host = chosen[name].address, machine.contact.entry.host.address
    if (first := next(other for other in chosen if chosen[other].address == address)) != name:
        interview.reject(name, Refusal(f"{first} has its address {address}, too", fix="connect them to one network"))
        return
    if machine.outside:
        interview.tell(name, f"no interface has {host}, as behind NAT: the cluster uses {address}")
    elif address != machine.ssh_address:
        interview.tell(name, f"the cluster uses its {'private ' if is_private(address) else ''}address {address}")


def _site(
    interview: Interview,
    machines: Mapping[str, Machine],
    addresses: Mapping[str, str],
    encryption: Encryption,
    *,
    is_first: bool,
) -> ProposedEnvironment:
    request = interview.request
    roles = {name: role for name, machine in machines.items() if (role := machine.contact.destination.role)}
    layout = Layout.with_roles(list(roles.values()))
    are_alike = is_first and not (layout.workers or layout.gateways)
    public = [name for name in roles if roles[name] == layout.public_role] or list(machines)[:1]
    for name, role in roles.items():
        if role == "control-plane" and machines[name].facts.memory < _CONTROL_PLANE_MEMORY:
            interview.tell(name, "a control plane needs 2 GB of memory; a Docker host needs less", "warning")
    web_ports = ("80/tcp",) if request.docker else ("80/tcp", "443/tcp")
    network = "flannel" if any(too_old_for_calico(machine.facts) for machine in machines.values()) else ""
    pod_cidr = _default_pod_cidr(request.settings.get("network", network))
    architectures = {ARCHITECTURES.get(machine.facts.arch) for machine in machines.values()}
    return ProposedEnvironment(
        {"kind": "inventory", "machines": list(_entries(machines, addresses, {} if are_alike else roles, encryption))},
        len(machines),
        ranges=free_ranges(
            list(_networks(machines.values())), request.settings, docker=request.docker, pod_cidr=pod_cidr
        ),
        platform=f"linux/{architectures.pop()}" if len(architectures) == 1 else "",
        network=network,
        encryption=encryption,
        public=tuple(machines[name].ssh_address or machines[name].addresses[0] for name in public if addresses),
        busy={name: ports for name in public if (ports := machines[name].using(web_ports))},
        routes=tuple(_networks(machines.values())),
        roles=tuple(roles.values()),
        ipv6=tuple(address for name in public for address in machines[name].facts.ipv6[:1]),
    )


def _entries(
    machines: Mapping[str, Machine], addresses: Mapping[str, str], roles: Mapping[str, str], encryption: Encryption
) -> Iterator[Fields]:
    for name, machine in machines.items():
        # A name with a dot may be public, for which a cluster would have to decide on WireGuard.
        address = str(machine.login.fields["address"])
        is_evident = addresses.get(name) == machine.ssh_address and (is_address(address) or "." not in address)
        fields = {
            **machine.login.fields,
            "node_address": None if is_evident else addresses.get(name),
            "wireguard_address": encryption.behind_nat.get(addresses.get(name, "")),
            "roles": [roles[name]] if name in roles else None,
        }
        yield {field: value for field, value in fields.items() if value}


def _networks(machines: Iterable[Machine]) -> Iterator[IPv4Network]:
    for machine in machines:
        yield from machine.survey.networks
        yield from map(IPv4Network, _ipv4([machine.ssh_address, *machine.facts.addresses, *machine.facts.nameservers]))


def _ipv4(addresses: Iterable[str]) -> list[str]:
    return [address for address in addresses if is_address(address) and ":" not in address]
