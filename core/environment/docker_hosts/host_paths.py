"""The losses in a Docker host's host paths, which stay behind when it gets another machine."""

from __future__ import annotations

from collections.abc import Sequence

from core.cluster.volumes.host_paths import host_path_loss
from core.engine.step import Loss
from core.environment.context import EnvironmentContext
from core.environment.docker_hosts import former_machines as former
from core.environment.host_context import HostContext
from core.machines.host_paths import inspect_paths
from core.model.host_data import data_paths, declared_host_paths
from core.store.machines import MachineRecord
from core.support.errors import Trouble


def data_paths_of(context: EnvironmentContext, host: HostContext) -> list[str]:
    """The host paths of its applications that are data."""
    return data_paths(declared_host_paths(context.environment, host.component))


def unseen_losses(context: EnvironmentContext, host: HostContext, machine: str, state: str) -> list[Loss]:
    """The losses with a machine that cannot be inspected, because of its `state`."""
    text = f"loses whatever it had on {machine}, which {state}"
    return [host_path_loss(host.component, machine, path, text) for path in data_paths_of(context, host)]


async def left_behind(context: EnvironmentContext, host: HostContext) -> Sequence[Loss]:
    """The losses with the host's former machines."""
    records = former.former_machines(context, host) if data_paths_of(context, host) else []
    own = [record for record in records if record.cloud_id and record.component == host.component]
    return [loss for record in own for loss in await _losses_on(context, host, record)]


async def _losses_on(context: EnvironmentContext, host: HostContext, record: MachineRecord) -> list[Loss]:
    machine = context.machines.get(record.name)
    if not context.cloud.keeps_machines and (machine is None or machine.status != "running"):
        return unseen_losses(context, host, record.name, "is not running")
    try:
        inspected = await inspect_paths(await former.connect_former(context, record), data_paths_of(context, host))
    except Trouble:
        return unseen_losses(context, host, record.name, "does not answer")
    text = f"loses its data on {record.name}: host paths are not moved"
    return [
        host_path_loss(host.component, record.name, each.path, text) for each in inspected if each.dies_with_machine
    ]
