"""The machines of a restore: those that its document has replaced, and those that do not answer."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Sequence

from core.cluster.nodes.fence import record_fence
from core.environment.backups.restore_source import RestoreSource
from core.environment.context import EnvironmentContext
from core.environment.docker_hosts.former_machines import connect_former
from core.machines.facts import gather_host
from core.machines.observed import HostFacts
from core.providers.machine_context import MachineContext, Node, host_facts
from core.store.keys import delete_host_key
from core.store.machines import MachineRecord
from core.support.deadlines import Deadline
from core.support.errors import Refusal, Trouble

PATIENCE = 15.0
"""Seconds without a sign of life. Whoever restores has often lost a machine, and must not wait for it."""

_NO_ANSWER = f"no answer within {PATIENCE:.0f} s"


async def replaced_machines(context: EnvironmentContext) -> list[MachineRecord]:
    """The recorded machines whose hosts an inventory no longer has; a host with another key is another host."""
    if not context.cloud.keeps_machines:
        return []
    hosts, pinned = await context.cloud.machines(), context.machine_access.pinned
    keys = {name: pinned(name, host.id, None) for name, host in hosts.items()}
    records = context.store.machines.list(context.name)
    return [record for record in records if record.cloud_id and keys.get(record.name) != record.host_key]


async def lost_machines(context: EnvironmentContext) -> list[MachineRecord]:
    """The replaced machines that do not answer."""
    records = await replaced_machines(context)
    answers = await asyncio.gather(*(_answers(context, record) for record in records))
    return [record for record, answers_now in zip(records, answers, strict=True) if not answers_now]


async def _answers(context: EnvironmentContext, record: MachineRecord) -> bool:
    try:
        async with Deadline(PATIENCE):
            await gather_host(await connect_former(context, record))
    except (Trouble, OSError, TimeoutError):
        return False
    return True


async def observe_without(context: EnvironmentContext, given_up: Collection[MachineRecord]) -> dict[str, str]:
    """Observe the environment as if these machines were gone; returns why each of the others gives no answer."""
    silent: dict[str, str] = {}

    async def ask(component: MachineContext, node: Node) -> HostFacts:
        try:
            return await host_facts(PATIENCE, component, node)
        except (Trouble, OSError, TimeoutError) as error:
            silent[node.name] = error.what if isinstance(error, Trouble) else str(error) or _NO_ANSWER
            raise

    context.assumed_gone = frozenset(record.name for record in given_up)
    await context.observe(ask=ask)
    return silent


def check_silent(context: EnvironmentContext, source: RestoreSource, silent: dict[str, str]) -> list[str]:
    """A warning for each machine that does not answer.

    Raises:
        Refusal: the restore needs one of them, and only its user can provide another.
    """
    texts = {name: _silence(context, name, reason) for name, reason in silent.items()}
    way_out = _way_out(context, source)
    if needed := [text for name, text in texts.items() if name in _indispensable(context, source, silent)]:
        raise Refusal("; ".join(needed), where=context.name, fix=way_out)
    return [f"{text}; {way_out}" for text in texts.values()]


def _silence(context: EnvironmentContext, name: str, reason: str) -> str:
    machine = context.machines[name]
    return f"{name} at {machine.floating or machine.address} does not answer ({reason})"


def _way_out(context: EnvironmentContext, source: RestoreSource) -> str:
    if not context.cloud.keeps_machines:
        return "if it is lost, delete it at its provider and restore again, which creates a new one"
    file = source.backup.file if source.backup else source.file or "FILE"
    return (
        "switch it on; if it is lost, put a new machine in its place in the document, "
        f"and run `gondolier restore {file} --document DOCUMENT`"
    )


def _indispensable(context: EnvironmentContext, source: RestoreSource, silent: Collection[str]) -> set[str]:
    """The machines of an inventory that get volumes, and the control planes of a cluster in which none answers."""
    if not context.cloud.keeps_machines:
        return set()
    layouts = (cluster.blueprint.layout for cluster in context.clusters.values())
    planes = ({node.name for node in layout.control_planes} for layout in layouts)
    return {volume.machine for volume in source.volumes}.union(*(names for names in planes if names <= {*silent}))


def describe_given_up(records: Sequence[MachineRecord]) -> list[str]:
    """A sentence for each machine that the environment gives up."""
    return [
        f"the document has replaced {record.name} at {record.floating or record.address}: that machine is left "
        "as it is, so keep it switched off"
        for record in records
    ]


async def give_up(context: EnvironmentContext) -> None:
    """Forget the machines that are assumed to be gone, so that the run gives their names to other hosts."""
    for cluster in context.clusters.values():
        nodes = (*cluster.blueprint.layout.nodes, *cluster.blueprint.layout.leaving)
        # A cluster's only machine knows no other, to which it could come back.
        for node in (node for node in nodes if node.name in context.assumed_gone and len(nodes) > 1):
            record_fence(cluster, node)
    for name in sorted(context.assumed_gone):
        await context.cloud.delete(name, lambda text, level="info": None)
        delete_host_key(context.store.home, context.name, name)
        context.store.machines.delete(context.name, name)
    context.assumed_gone = frozenset()
