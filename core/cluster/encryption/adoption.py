"""Adopts encryption keys from the control planes, which a home restored from an old export may lack."""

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
    """Wrap a control plane's step so that it copies keys to the home before it removes them from the machine."""

    def replaces_keys(changes: Sequence[Change]) -> bool:
        return any((change.action, change.subject) == ("update", f"file {ENCRYPTION_PATH}") for change in changes)

    async def probe() -> Sequence[Change]:
        changes = await step.probe()
        keys = await _keys_to_preserve(context, [await _keys_on(context, node)]) if replaces_keys(changes) else []
        return [*(Change("create", f"copy of {node.name}'s {key.name} in this home") for key in keys), *changes]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        if replaces_keys(changes):
            await _adopt(context, [await _keys_on(context, node), *await keys_on_machines(context)], report)
        await step.apply(changes, report)

    return replace(step, probe=probe, apply=apply)


async def adopt_keys(context: ClusterContext, report: Report) -> None:
    """Copy to the home the control planes' keys that the next deployment would otherwise remove."""
    await _adopt(context, await keys_on_machines(context), report)


async def _adopt(context: ClusterContext, keys_by_machine: Sequence[Sequence[Key]], report: Report) -> None:
    keyring = Keyring(context.blueprint.pki.directory)
    # Without a configuration here, all keys are lost; the first step of a deployment reports that.
    if not keyring.active or not (keys := await _keys_to_preserve(context, keys_by_machine)):
        return
    write_key = max((configured[0] for configured in keys_by_machine if configured), key=lambda key: key.generation)
    if write_key in keys and write_key.generation >= keyring.active[0].generation:
        keyring.configure([write_key], [*keyring.borrowed, *chain(*keys_by_machine)])
    else:
        keyring.borrow(keys)
    names = ", ".join(key.name for key in keys)
    report(f"cluster {context.name} has encryption keys that this home lacked, and has now: {names}", "warning")


async def _keys_to_preserve(context: ClusterContext, keys_by_machine: Sequence[Sequence[Key]]) -> list[Key]:
    """The machines' keys that a deployment would remove although the home lacks them or Secrets need them."""
    keyring = Keyring(context.blueprint.pki.directory)
    accepted, known_keys, write_keys = keyring.accepted, keyring.known, [keys[0] for keys in keys_by_machine if keys]
    surplus = [key for key in dict.fromkeys(chain(*keys_by_machine)) if key not in accepted]
    return [
        key for key in surplus if key not in known_keys or key in write_keys or await _is_used(context, key, accepted)
    ]


async def _is_used(context: ClusterContext, key: Key, accepted: Sequence[Key]) -> bool:
    """Whether etcd may hold Secrets encrypted with a retired key; keys of the same name are indistinguishable."""
    if any(accepted_key.name == key.name for accepted_key in accepted):
        return False
    try:
        return await context.ask_voter(lambda member: count_encrypted(member, key.name)) > 0
    except Trouble:
        return True


async def keys_on_machines(context: ClusterContext) -> list[list[Key]]:
    """The keys of each reachable control plane, starting with the one that it encrypts with."""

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
    own_mark = context.ownership.own_mark(context.name, node.name)
    # A machine that is taken over from another cluster brings no keys to this one.
    if context.ownership.owner(context.name, node.name, facts) and not is_same_machine(own_mark, facts):
        return []
    return [key for group in read_keys(content, f"{node.name}:{ENCRYPTION_PATH}") for key in group]
