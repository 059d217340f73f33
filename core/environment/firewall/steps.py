"""The steps that put each machine's firewall in force, or remove it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace

from core.cluster.context import ClusterContext
from core.cluster.firewall.listeners import Listeners, read_listeners
from core.cluster.firewall.rules import NAME, SSH, OpenPorts, Rules, firewall_state, read_open_ports
from core.cluster.firewall.tables import load_tables, service_state, table_path, without_table
from core.cluster.firewall.trial import TRIAL_SECONDS, end_trials, passes_trial
from core.cluster.nodes.former_gateways import has_gateway_agent
from core.engine.step import Change, Loss, Report, Step, closed_port
from core.environment.access.addresses import host_connection_name
from core.environment.context import EnvironmentContext
from core.environment.firewall import advice
from core.environment.firewall.addresses import AddressBook
from core.environment.firewall.admitted import machine_rules
from core.machines.ssh.connection import Connection
from core.machines.state import DesiredState
from core.model.audience import audience_of
from core.model.phases import Phase
from core.model.ports.opening import MACHINES, Opening
from core.model.schema.scope import Scope
from core.providers.base import ReservesHosts
from core.providers.machine_context import MachineContext, Node
from core.support.errors import Trouble

_PATH = table_path(NAME)
_TITLES = {Phase.FIREWALL: "firewall on {}", Phase.FINAL_FIREWALL: "firewall on {}, with the final ports and machines"}


def firewall_steps(context: EnvironmentContext) -> Iterator[Step]:
    """A step for each machine, and another where applications or leaving machines may change its rules.

    A leaving machine has the first one, too: it still serves while a successor joins.
    """
    book, sites = AddressBook(context), list(context.components_with_nodes())
    declared = {node.name for site, nodes in sites for node in nodes if node not in _leaving(site)}
    some_leave = any(record.name not in declared for record in context.store.machines.list(context.name))
    for site, node in ((site, node) for site, nodes in sites for node in nodes):
        if node.name not in declared and node.name not in context.facts:
            continue
        if context.environment.firewall is None:
            yield _removal_step(site, node)
            continue
        firewall = _Firewall(context, site, node, book)
        yield firewall.step(Phase.FIREWALL)
        if node.name in declared and (some_leave or set(node.roles) != {"worker"}):
            yield replace(firewall).step(Phase.FINAL_FIREWALL)


def _leaving(site: MachineContext) -> Sequence[Node]:
    return site.blueprint.layout.leaving if isinstance(site, ClusterContext) else ()


def _removal_step(site: MachineContext, node: Node) -> Step:
    title = f"no firewall on {node.name}"
    step = site.state_step(Phase.FIREWALL, title, node, lambda: without_table(NAME), verify=load_tables)

    async def probe() -> Sequence[Change]:
        return [replace(change, opens=(advice.everything(site.component),)) for change in await step.probe()]

    return replace(step, probe=probe)


@dataclass
class _Firewall:
    """The firewall of one machine, for one step. `rules` are those of its latest probe."""

    context: EnvironmentContext
    site: MachineContext
    node: Node
    book: AddressBook
    rules: Rules = field(default_factory=lambda: Rules(()))
    _listeners: dict[object, Listeners] = field(default_factory=dict)

    def step(self, phase: Phase) -> Step:
        title = _TITLES[phase].format(self.node.name)
        files = self.site.state_step(phase, title, self.node, self._state, verify=end_trials)

        async def probe() -> Sequence[Change]:
            self.rules = await self._find_rules()
            # Of a new machine, a plan would show the same files twice.
            if phase is Phase.FINAL_FIREWALL and not self.site.exists(self.node):
                return ()
            return [await self._with_openings(change) for change in await files.probe()]

        async def apply(changes: Sequence[Change], report: Report) -> None:
            await self._try_if_ssh_changes(phase, report)
            await files.apply(changes, report)

        step = replace(files, probe=probe, apply=apply)
        return replace(step, advice=self._advice, losses=self._losses) if phase is Phase.FIREWALL else step

    def _state(self) -> DesiredState:
        return firewall_state(self.rules)

    async def _find_rules(self) -> Rules:
        site, node, roles = self.site, self.node, list(self.node.roles)
        # A control plane keeps publishing until the new gateways serve.
        if node.is_control_plane and not node.is_gateway and site.exists(node):
            roles += ["gateway"] if await has_gateway_agent(await site.connect(node)) else []
        ssh_port = (await self._survey()).ssh_port or 22
        return machine_rules(self.context, site, roles, await self.book.of(site.component), ssh_port)

    async def _survey(self) -> Listeners:
        """What listens on the machine, or on the host of an inventory that is to become it."""
        if self.site.exists(self.node):
            return await self._listeners_at(await self.site.connect(self.node))
        cloud = self.context.cloud
        if isinstance(cloud, ReservesHosts) and (host := cloud.answering_host(self.node.name)):
            return await self._listeners_at(await self.context.connections.get(host_connection_name(host)))
        return Listeners({})

    async def _listeners_at(self, connection: Connection) -> Listeners:
        if connection.access not in self._listeners:
            listeners = await read_listeners(connection)
            self._listeners[connection.access] = replace(
                listeners, ssh_port=listeners.ssh_port or connection.access.port
            )
        return self._listeners[connection.access]

    async def _installed(self) -> list[OpenPorts] | None:
        """The ports that the machine's firewall has open; None if it has none."""
        table = await (await self.site.connect(self.node)).read(_PATH) if self.site.exists(self.node) else None
        return None if table is None else read_open_ports(table.decode(errors="replace"))

    async def _with_openings(self, change: Change) -> Change:
        if change.subject != f"file {_PATH}":
            return change
        audience = audience_of(self.context.environment, self.site.component)
        before, after = await self._installed() or (), self.rules.open_ports
        others = (
            Opening(user, protocol.upper(), port, MACHINES, audience.place, audience.other)
            for (protocol, port), user in (await self._closed_for_others()).items()
        )
        closes = (*advice.opened(audience, after, before), *others)
        return replace(change, opens=advice.opened(audience, before, after), closes=closes)

    async def _closed_for_others(self) -> advice.Ports:
        """The ports in use that close, and that the document has not published."""
        site, listeners = self.site, await self._survey()
        if not audience_of(self.context.environment, site.component).other:
            return {}
        ports = dict(advice.of_other_programs(listeners, is_node=isinstance(site, ClusterContext) and site.api_exists))
        # A machine that only joins has never had a Service's port open.
        if isinstance(site, ClusterContext) and (facts := self.context.facts.get(self.node.name)) and facts.authority:
            ports |= await advice.service_ports(site, self.node)
        endpoints = self.context.store.endpoints.list(self.context.name)
        own = {(each.protocol.lower(), each.port) for each in endpoints if each.scope == str(Scope.CLOUD)}
        return advice.closed({key: ports[key] for key in ports.keys() - own}, await self._installed(), self.rules)

    async def _losses(self) -> Sequence[Loss]:
        text = "the firewall closes port {}; to keep it open, add {} to `firewall.ports`"
        return [
            closed_port(self.site.component, self.node.name, port, protocol, text.format(f"{port} ({user})", port))
            for (protocol, port), user in (await self._closed_for_others()).items()
        ]

    async def _advice(self) -> Sequence[str]:
        client = (await self._survey()).client
        warning = f"`firewall.ssh` lacks {client}, from which you log in: the run will fail"
        return [warning] if advice.is_shut_out(client, self.rules) else []

    async def _try_if_ssh_changes(self, phase: Phase, report: Report) -> None:
        """Rules need no trial if they keep SSH as it is, and admit this login. Raises `Trouble` if they fail it."""
        client, installed = (await self._survey()).client, await self._installed() or ()
        is_same = all(row in installed for row in self.rules.own if row.purpose == SSH)
        if is_same and client and not advice.is_shut_out(client, self.rules):
            return
        await self.site.state_step(phase, "", self.node, service_state).apply((), report)
        connection = await self.site.connect(self.node)
        [table] = (file.content for file in self._state().files if file.path == _PATH)
        report(f"{self.node.name}: the firewall is on trial, and goes back in {TRIAL_SECONDS} s unless a login works")
        if not await passes_trial(connection, NAME, table):
            raise _locked_out(self.node, client)


def _locked_out(node: Node, client: str) -> Trouble:
    return Trouble(
        "a fresh login did not work with the new firewall, so the machine goes back to its former rules",
        where=node.name,
        fix=f"add {client or 'the address from which you log in'} to `firewall.ssh`",
    )
