"""The etcdctl program: parses a command line and runs the command."""

from __future__ import annotations

import asyncio
import inspect
import json
from collections.abc import Callable, Sequence

from core.simulator.etcd.errors import EtcdError, TimedOut
from core.simulator.etcd.etcdctl import contents, members, users
from core.simulator.etcd.etcdctl.client import ClientMachine, ClientWorld, EtcdClient
from core.simulator.etcd.etcdctl.options import EtcdctlOptions, UsageError
from core.simulator.etcd.etcdctl.printing import EtcdctlOutput, Result

WAIT_FACTOR = 0.1
"""The simulated fraction of etcdctl's real waiting time."""

_COMMANDS: dict[str, Callable[..., Result]] = {
    "member list": members.list_members,
    "member add": members.add,
    "member remove": members.remove,
    "member update": members.update,
    "member promote": members.promote,
    "move-leader": members.move_leader,
    "endpoint health": members.health,
    "endpoint status": members.status,
    "alarm list": members.alarms,
    "alarm disarm": members.disarm,
    "compact": contents.compact,
    "snapshot save": members.save_snapshot,
    "defrag": members.defragment,
    "get": contents.get,
    "put": contents.put,
    "del": contents.delete,
    "user list": users.users,
    "user get": users.user,
    "user add": users.add_user,
    "user grant-role": users.grant_role,
    "role list": users.roles,
    "role get": users.role,
    "role add": users.add_role,
    "role grant-permission": users.grant_permission,
    "auth enable": users.enable,
    "auth disable": users.disable,
    "auth status": users.status,
}


async def etcdctl(world: ClientWorld, machine: ClientMachine, arguments: Sequence[str]) -> EtcdctlOutput:
    """Run etcdctl on a machine with these arguments, and wait as long as a timeout would take."""
    output = run_etcdctl(world, machine, arguments)
    await asyncio.sleep(output.took * WAIT_FACTOR * world.pace)
    return output


def run_etcdctl(world: ClientWorld, machine: ClientMachine, arguments: Sequence[str]) -> EtcdctlOutput:
    """Run etcdctl and return its output at once."""
    try:
        options = EtcdctlOptions.parse(arguments)
        command, positional = _command(options.words)
        return _run(command, EtcdClient(world, machine, options), positional).render(options.format)
    except UsageError as mistake:
        return EtcdctlOutput(stderr=f"Error: {mistake}\n", status=mistake.status)
    except TimedOut as error:
        return EtcdctlOutput(stderr=f"{_warning(error)}\nError: {error}\n", status=1, took=options.timeout)
    except EtcdError as error:
        return EtcdctlOutput(stderr=f"Error: {error}\n", status=1)


def _command(words: Sequence[str]) -> tuple[Callable[..., Result], Sequence[str]]:
    for size in (2, 1):
        command = _COMMANDS.get(" ".join(words[:size]))
        if command is not None:
            return command, words[size:]
    raise UsageError(f"gondolier simulator: unknown command: etcdctl {' '.join(words)}", 127)


def _run(command: Callable[..., Result], client: EtcdClient, positional: Sequence[str]) -> Result:
    try:
        inspect.signature(command).bind(client, *positional)
    except TypeError as error:
        raise UsageError(f"{' '.join(client.options.words)}: {error}", 128) from error
    return command(client, *positional)


def _warning(error: TimedOut) -> str:
    """The warning that etcd's client library logs before etcdctl's own message."""
    message = f"rpc error: code = DeadlineExceeded desc = {error}"
    return json.dumps(
        {"level": "warn", "logger": "etcd-client", "msg": "retrying of unary invoker failed", "error": message}
    )
