"""The machines that a Docker host had before it got another name, or another machine of the inventory."""

from __future__ import annotations

from dataclasses import asdict, replace
from functools import partial

from core.environment.access.addresses import MachineAccess
from core.environment.access.former_hosts import former_hosts, former_login
from core.environment.context import EnvironmentContext
from core.environment.docker_hosts.volume_handover import volumes_by_former_owner
from core.environment.host_context import HostContext
from core.machines.ssh.connection import Connection
from core.store.machines import MachineRecord

_REPLACED = "exchanged-machines"
"""Key in the store: the records of an inventory's machines whose name another machine has taken."""


def former_machines(context: EnvironmentContext, host: HostContext) -> list[MachineRecord]:
    """The machines that may still have the host's volumes."""
    records = context.store.machines.list(context.name, host.component)
    renamed = [record for record in records if record.name != host.node.name]
    inherited = [
        record
        for former_host in volumes_by_former_owner(context, host.component)
        for record in context.store.machines.list(context.name, former_host)
    ]
    return [*renamed, *inherited, *_still_replaced(context, host), *being_replaced(context, host)]


def being_replaced(context: EnvironmentContext, host: HostContext) -> list[MachineRecord]:
    """The host's own record, if the inventory has another machine instead and the record is about to be replaced."""
    record = context.store.machines.get(context.name, host.node.name)
    if record is None or not context.cloud.keeps_machines or record in _stored(context, host):
        return []
    replaced = former_hosts(
        [record], context.machines, lambda machine: context.machine_access.pinned(machine.name, machine.id, "")
    )
    return [record] if replaced else []


def remember_replaced(context: EnvironmentContext, host: HostContext) -> None:
    """Remember how to reach a machine whose record is about to be replaced."""
    records = [*_stored(context, host), *being_replaced(context, host)]
    context.store.values.set(context.name, host.component, _REPLACED, [asdict(record) for record in records])


def forget_replaced(context: EnvironmentContext, host: HostContext) -> None:
    """Forget the replaced machines, once they hold nothing that the host needs."""
    context.store.values.delete(context.name, host.component, _REPLACED)


def has_replaced(context: EnvironmentContext, host: HostContext) -> bool:
    """Whether replaced machines are remembered."""
    return bool(_stored(context, host))


async def connect_former(context: EnvironmentContext, record: MachineRecord) -> Connection:
    """A connection by the record alone, whatever machine has its name now."""
    records, logins = (
        partial(context.store.machines.list, context.name),
        partial(former_login, context.store, context.name),
    )
    access = MachineAccess(context.environment, context.keys, records, lambda _: record, logins).access(record.name)
    return await context.connections.to(replace(access, name=f"{record.name} at {record.address}"))


def _stored(context: EnvironmentContext, host: HostContext) -> list[MachineRecord]:
    return [MachineRecord(**fields) for fields in context.store.values.get(context.name, host.component, _REPLACED, [])]


def _still_replaced(context: EnvironmentContext, host: HostContext) -> list[MachineRecord]:
    """The remembered machines, except one that the host has got back."""
    current = context.machines.get(host.node.name)
    return [record for record in _stored(context, host) if current is None or current.address != record.address]
