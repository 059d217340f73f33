"""The machines of one component: their state at the provider, their connections and their records in the store."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field

from core.engine.step import Action, Apply, Change, Probe, Step
from core.machines.artifacts import Artifacts
from core.machines.facts import gather_host
from core.machines.observed import HostFacts
from core.machines.ssh.connection import Connection
from core.machines.ssh.connections import Connections
from core.machines.ssh.silence import Silent
from core.machines.state import DesiredState
from core.machines.steps import Verify, machine_step
from core.machines.vitals import Ailment, Vitals
from core.model.phases import Phase
from core.model.schema.role import HasRoles, Role
from core.providers.base import Cloud, CloudMachine
from core.providers.ownership import Ownership
from core.store.keys import delete_host_key
from core.store.machines import MachineRecord
from core.store.replacements import clear_replacement, is_replacement_pending
from core.store.store import Store
from core.support.deadlines import Deadline
from core.support.errors import Trouble


@dataclass(frozen=True, slots=True)
class Node(HasRoles):
    """A machine of a component; `address` is None until the provider has assigned one.

    `pool` is the name of a worker's pool, empty for the first one and for a node that is not declared any more.
    """

    name: str
    role: Role
    index: int
    address: str | None = None
    pool: str = ""
    extra_roles: tuple[Role, ...] = ()


@dataclass(slots=True, kw_only=True)
class MachineContext:
    """The context of the steps on a component's machines: access to its cloud, to its machines and to the store.

    `machines` are those at the provider, kept up to date by the steps that create and delete. `identity` returns the
    record of a machine that is about to be created, with its pinned host key. `check` refuses a machine, given by
    its name and facts, that the component cannot use; else it returns a warning, or "".
    Only a status has `vitals`, and the errors of the machines that left its first request `unanswered`.
    """

    environment: str
    component: str
    cloud: Cloud
    connections: Connections
    artifacts: Artifacts
    store: Store
    identity: Callable[[Node], MachineRecord]
    ownership: Ownership
    check: Callable[[str, HostFacts], str]
    machines: dict[str, CloudMachine] = field(default_factory=dict)
    vitals: dict[str, Vitals] = field(default_factory=dict)
    unanswered: dict[str, Trouble] = field(default_factory=dict)

    def is_silent(self, machine: str) -> bool:
        """Whether no packet has come from the machine."""
        return isinstance(self.unanswered.get(machine), Silent)

    def ailment(self, machine: str, unit: str) -> Ailment | None:
        """What is known to be wrong with a daemon."""
        return self.vitals[machine].ailments.get(unit) if machine in self.vitals else None

    def exists(self, node: Node) -> bool:
        """Whether the machine exists and is running."""
        machine = self.machines.get(node.name)
        return machine is not None and machine.status == "running"

    def display_name(self, node: Node) -> str:
        """The name that users know the machine by: for a host of an inventory, the one in the inventory."""
        machine = self.machines.get(node.name)
        return machine.id if machine is not None and self.cloud.keeps_machines else node.name

    async def connect(self, node: Node) -> Connection:
        """The shared connection to a machine. Raises `Trouble` if it is not running, or has just given no answer."""
        if not self.exists(node):
            raise Trouble("this machine is not running", where=node.name, fix="deploy the environment")
        if trouble := self.unanswered.get(node.name):
            raise type(trouble)(trouble.what, where=node.name, fix=trouble.fix)
        return await self.connections.get(node.name)

    def is_recorded(self, node: Node) -> bool:
        """Whether the machine's record matches its provider; a killed run may have left it incomplete."""
        machine, stored = self.machines[node.name], self.store.machines.get(self.environment, node.name)
        if stored is None or stored.host_key is None:
            return False
        recorded = (stored.address, stored.floating, stored.user, stored.port, stored.cloud_id, stored.jump)
        actual = (machine.address, machine.floating, machine.user, machine.port, machine.id, machine.jump)
        return recorded == actual and stored.host_key == self.identity(node).host_key

    def record(self, node: Node, machine: CloudMachine) -> None:
        """Store the record of a machine that the cloud created."""
        self.machines[node.name] = machine
        stored = self.identity(node)
        record = MachineRecord(
            environment=self.environment,
            component=self.component,
            name=node.name,
            role=node.role,
            index=node.index,
            generation=stored.generation,
            address=machine.address,
            floating=machine.floating,
            user=machine.user,
            port=machine.port,
            cloud_id=machine.id,
            host_key=stored.host_key,
            jump=machine.jump,
        )
        self.store.machines.upsert(record)
        if not is_replacement_pending(self.store, record):
            clear_replacement(self.store, self.environment, self.component, node.name)

    def forget(self, node: Node) -> None:
        """Remove a deleted machine's key and record; the record last, so that an interrupted run is continued."""
        self.machines.pop(node.name, None)
        delete_host_key(self.store.home, self.environment, node.name)
        self.store.machines.delete(self.environment, node.name)

    def consider(self, name: str, facts: HostFacts) -> None:
        """Take note of a host that is to become a machine. Raises `Refusal` if it cannot be used."""
        self.check(name, facts)

    def record_facts(self, node: Node, facts: HostFacts) -> None:
        """Record the facts gathered from a machine; ignored here, overridden by components that need them."""

    def id(self, phase: Phase, node: Node | None = None) -> str:
        """A step's id."""
        return f"{self.component}/{node.name}/{phase.key}" if node else f"{self.component}/{phase.key}"

    def step(
        self, phase: Phase, title: str, probe: Probe, apply: Apply, *, node: Node | None = None, deadline: float = 300.0
    ) -> Step:
        """A step of this component, on a machine or on the component as a whole."""
        target = node.name if node else self.component
        return Step(self.id(phase, node), self.component, target, phase, title, probe, apply, deadline=deadline)

    def state_step(
        self,
        phase: Phase,
        title: str,
        node: Node,
        desired: Callable[[], DesiredState],
        *,
        deadline: float = 300.0,
        verify: Verify | None = None,
    ) -> Step:
        """A step that brings a machine into the desired state."""
        return machine_step(
            id=self.id(phase, node),
            component=self.component,
            machine=node.name,
            phase=phase,
            title=title,
            desired=desired,
            machines=self.connections,
            artifacts=self.artifacts,
            exists=lambda: self.exists(node),
            deadline=deadline,
            verify=verify,
        )


Ask = Callable[[MachineContext, Node], Awaitable[HostFacts]]


async def host_facts(patience: float, context: MachineContext, node: Node) -> HostFacts:
    """A machine's facts. Raises `TimeoutError` if it has neither logged us in nor answered for `patience` seconds."""
    async with Deadline(patience):
        return await gather_host(await context.connect(node))


def single_change(action: Action, subject: str, after: str = "") -> list[Change]:
    """A probe's result with one change."""
    return [Change(action, subject, after=after)]
