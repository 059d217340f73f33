"""The keys on a cluster's control planes, which a home that was brought back from an old file may not know."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from itertools import chain

from core.cluster.context import ClusterContext
from core.cluster.encryption.reencryption import count_encrypted
from core.cluster.spec.keyring import ENCRYPTION, Key, Keyring, read_keys
from core.cluster.spec.layout import Node
from core.engine.step import Change, Report, Step
from core.machines.facts import gather_host
from core.providers.marks import is_same_machine
from core.support.errors import Trouble, Unreachable

ENCRYPTION_PATH = f"/etc/kubernetes/pki/{ENCRYPTION}"


def with_key_adoption(context: ClusterContext, node: Node, step: Step) -> Step:
    """A control plane's step, which takes keys into the home before it would remove them from the machine."""

    def replaces_keys(changes: Sequence[Change]) -> bool:
        return any((change.action, change.subject) == ("update", f"file {ENCRYPTION_PATH}") for change in changes)

    async def probe() -> Sequence[Change]:
        changes = await step.probe()
        keys = await _not_to_remove(context, [await _keys_on(context, node)]) if replaces_keys(changes) else []
        return [*(Change("create", f"copy of {node.name}'s {key.name} in this home") for key in keys), *changes]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        if replaces_keys(changes):
            await _adopt(context, [await _keys_on(context, node), *await keys_on_machines(context)], report)
        await step.apply(changes, report)

    return replace(step, probe=probe, apply=apply)


async def adopt_keys(context: ClusterContext, report: Report) -> None:
    """Take the keys of the control planes into the home, as far as it would not give them these."""
    await _adopt(context, await keys_on_machines(context), report)


async def _adopt(context: ClusterContext, machines: Sequence[Sequence[Key]], report: Report) -> None:
    keyring = Keyring(context.blueprint.pki.directory)
    # Without a configuration here, the keys are lost altogether, which the first step of a deployment says.
    if not keyring.active or not (keys := await _not_to_remove(context, machines)):
        return
    writer = max((configured[0] for configured in machines if configured), key=lambda key: key.generation)
    if writer in keys and writer.generation >= keyring.active[0].generation:
        keyring.configure([writer], [*keyring.borrowed, *chain(*machines)])
    else:
        keyring.borrow(keys)
    names = ", ".join(key.name for key in keys)
    report(f"cluster {context.name} has encryption keys that this home lacked, and has now: {names}", "warning")


async def _not_to_remove(context: ClusterContext, machines: Sequence[Sequence[Key]]) -> list[Key]:
    """The keys that the home would take from the machines although it does not know them, or Secrets need them."""
    keyring = Keyring(context.blueprint.pki.directory)
    accepted, known, writers = keyring.accepted, keyring.known, [keys[0] for keys in machines if keys]
    surplus = [key for key in dict.fromkeys(chain(*machines)) if key not in accepted]
    return [key for key in surplus if key not in known or key in writers or await _is_used(context, key, accepted)]


async def _is_used(context: ClusterContext, key: Key, accepted: Sequence[Key]) -> bool:
    """Whether etcd may have Secrets with a retired key; those of a namesake cannot be told from them."""
    if any(other.name == key.name for other in accepted):
        return False
    try:
        return await context.ask_voter(lambda member: count_encrypted(member, key.name)) > 0
    except Trouble:
        return True


async def keys_on_machines(context: ClusterContext) -> list[list[Key]]:
    """The keys of each control plane that answers; it writes with the first one."""

    async def keys_on(node: Node) -> list[Key]:
        try:
            return await _keys_on(context, node)
        except Unreachable:
            return []

    nodes = [node for node in context.blueprint.layout.api_servers if node.name in context.boot_ids]
    return await asyncio.gather(*(keys_on(node) for node in nodes if context.exists(node)))


async def _keys_on(context: ClusterContext, node: Node) -> list[Key]:
    connection = await context.connect(node)
    facts, content = await gather_host(connection), await connection.read(ENCRYPTION_PATH)
    ours = context.ownership.own_mark(context.name, node.name)
    # A machine that is taken over from another cluster brings no keys to this one.
    if context.ownership.owner(context.name, node.name, facts) and not is_same_machine(ours, facts):
        return []
    return [key for group in read_keys(content, f"{node.name}:{ENCRYPTION_PATH}") for key in group]
