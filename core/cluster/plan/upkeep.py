"""The steps that upgrade or reboot the machines of a running cluster, and their batches."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace

from core.cluster.context import ClusterContext
from core.cluster.daemons.etcd import list_members
from core.cluster.nodes.readiness import ready_step
from core.cluster.nodes.redundancy import Absence
from core.cluster.nodes.spreading import spread_step
from core.cluster.spec.layout import Node
from core.cluster.spec.membership import Member
from core.cluster.spec.update_order import UpdateOrder
from core.cluster.updates.draining import refuse_blocked_drains
from core.cluster.updates.node_update import UPDATING, UpdateStart, can_drain, is_ready, node_update_step
from core.cluster.updates.rolling import NodeState, batch_nodes, node_state
from core.cluster.updates.upkeep import ABSENT_SECONDS, MachineUpkeep, OrderedReboots
from core.engine.step import Change, Report, Step
from core.kube.client import paths
from core.kube.client.api import Object
from core.machines.operating_system import BOOT_SECONDS
from core.support.errors import Refusal


def upkeep_order(
    nodes: Sequence[Node], states: Mapping[str, NodeState], max_unavailable: int, voters: Collection[str]
) -> UpdateOrder:
    """The order of an update, but with one voter at a time, as its etcd goes too; nodes that are away come last."""
    batches = list[Sequence[str]]()
    for batch in batch_nodes(nodes, states, max_unavailable).batches:
        later = [name for name in batch if name in voters][1:]
        batches += [[name for name in batch if name not in later], *([name] for name in later)]
    return UpdateOrder.of([*batches, *([node.name] for node in nodes if states.get(node.name, "away") == "away")])


async def _nothing() -> Sequence[Change]:
    return ()


@dataclass(frozen=True, slots=True)
class ClusterUpkeep:
    """The upkeep of the `chosen` nodes, with the cluster's Node objects and etcd's members as they were before."""

    context: ClusterContext
    chosen: Sequence[Node]
    ordered: OrderedReboots | None
    live: Mapping[str, Object]
    members: Sequence[Member]

    @classmethod
    async def observe(
        cls, context: ClusterContext, chosen: Sequence[Node], ordered: OrderedReboots | None
    ) -> ClusterUpkeep:
        """Raises `Trouble` if the API or etcd does not answer."""
        node_list = await (await context.api()).get("/api/v1/nodes")
        live = {node["metadata"]["name"]: node for node in (node_list or {}).get("items", ())}
        return cls(context, chosen, ordered, live, await context.ask_voter(list_members))

    def _has_begun(self, node: Node) -> bool:
        return node.name in self.live and UPDATING in self.live[node.name]["metadata"].get("annotations", {})

    def order(self) -> UpdateOrder:
        """The batches of the chosen nodes.

        A node whose update has begun is first even if it is away, so that no other follows one that stays away.
        """
        context, nodes = self.context, self.context.blueprint.layout.nodes
        states = {name: node_state(context, live) for name, live in self.live.items()}
        states.update({node.name: "changing" for node in nodes if self._has_begun(node)})
        voters = {member.name for member in self.members}
        answering_first = sorted(nodes, key=lambda node: not context.is_reachable(node))
        order = upkeep_order(answering_first, states, context.blueprint.cluster.updates.max_unavailable, voters)
        names = {node.name for node in self.chosen}
        return UpdateOrder.of([chosen for batch in order.batches if (chosen := [*filter(names.__contains__, batch)])])

    async def refuse_unsafe(self) -> None:
        """Raises `Refusal` if a node cannot be spared or drained.

        While a node's update is unfinished, only that node is checked: the others can be judged once it is back.
        """
        begun = [node for node in self.chosen if self._has_begun(node)]
        answering = [node for node in begun or self.chosen if self.context.is_reachable(node)]
        for node in () if begun else self.chosen:
            if problem := await Absence(self.context, node, self.members).problem():
                fix = f"first bring back what is down: `gondolier deploy {self.context.environment}`, or replace it"
                raise Refusal(problem, where=self.context.name, fix=fix)
        await refuse_blocked_drains(replace(self, chosen=answering).steps())

    def steps(self) -> list[Step]:
        machines, steps = [MachineUpkeep(self.context, node, self.ordered) for node in self.chosen], list[Step]()
        for machine in machines:
            steps += machine.preparing_steps(BOOT_SECONDS if self._has_begun(machine.node) else ABSENT_SECONDS)
        return [
            *steps,
            *(step for machine in machines for step in self._node_steps(machine)),
            spread_step(self.context),
        ]

    def _node_steps(self, machine: MachineUpkeep) -> list[Step]:
        context, node = self.context, machine.node
        absence = Absence(context, node, self.members)

        async def drains(_: Collection[Change] = ()) -> bool:
            """Whether the node is ready now. The pods of one that is not would never be reported as ended."""
            live = await (await context.api()).get(paths.node(node.name))
            return live is not None and is_ready(live)

        async def advice() -> Sequence[str]:
            is_drained = await drains() and await can_drain(context, node)
            return [*absence.outages(), *([] if is_drained else [f"the pods on {node.name} stop while it reboots"])]

        async def before_reboot(report: Report) -> None:
            await absence.wait_until_spared(report)
            for text in await advice():
                report(text, "warning")

        changing = machine.changing_steps(before_reboot, absence.wait_until_back)
        update = node_update_step(
            context, node, changing, UpdateStart(drains, absence.wait_until_spared, stops_pods=True)
        )
        ready = ready_step(context, node, relabels=False)
        if node.name not in self.live:
            # Only a deployment makes it a node.
            ready = replace(ready, probe=_nothing)
        return [replace(update, advice=advice), *changing, ready]
