"""Ownership of machines: marks them, and refuses to touch machines of others."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Mapping
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from core.cluster.encryption.adoption import adopt_keys
from core.cluster.nodes.cleanup import retire
from core.cluster.spec.key_rotation import FIRST_AUTHORITY, has_later_authority
from core.engine.step import Report
from core.environment.access.addresses import host_way
from core.environment.access.logins import refuse_unusable_keys
from core.machines.connections import Connections
from core.machines.observed import HostFacts
from core.providers.base import InventoryHost, MachineSpec
from core.providers.inventory.provider import require_own_address
from core.providers.marks import OF_THIS_HOME, Mark, fingerprint, is_same_machine, read_mark
from core.providers.ownership import AlreadyOwned, Ownership
from core.providers.provisioning import inspect_host
from core.store.home import home_identity
from core.store.keys import keys_directory, read_private
from core.store.store import Store
from core.support.errors import Refusal, Trouble
from core.support.user import current_user

if TYPE_CHECKING:
    from core.environment.context import EnvironmentContext

TERM, EXPORTED = "term", "exported"
"""The store's keys, of the environment as a whole: how many homes had it before this one, and that another may have it
by now.
"""


def ownership_of(store: Store, environment: str, connections: Connections, taken: frozenset[str]) -> Ownership:
    """The ownership check of an environment; `taken` are the names of machines to take over."""

    def known(machine: str) -> bool:
        record = store.machines.get(environment, machine)
        return record is not None and record.address is not None

    return Ownership(partial(_mark, store, environment), known, partial(retire, connections), taken)


def _mark(store: Store, environment: str, component: str, machine: str) -> Mark:
    """This environment's mark for a machine; without a fingerprint until the cluster has an authority."""
    keys = keys_directory(store.home, environment) / "clusters" / component
    authority = read_private(keys / FIRST_AUTHORITY) or read_private(keys / "ca.crt")
    known_by = fingerprint(authority) if authority else ""
    term = int(store.values.get(environment, "", TERM, 0))
    return Mark(home_identity(store.home), place_of(store.home), environment, component, machine, known_by, term)


def place_of(home: Path) -> str:
    """The user, computer and directory of a home."""
    return f"{current_user()}@{socket.gethostname()}:{home}"


async def look_at_host(
    context: EnvironmentContext, host: InventoryHost, spec: MachineSpec, patience: float
) -> HostFacts:
    """Inspect a host that is to become a machine; see `core.providers.inventory.provider.InspectHost`."""
    connection = await context.connections.get(host_way(host.name))
    await connection.wait(patience)
    facts = await inspect_host(host.name, connection)
    context.ownership.require_ownership(spec.component, spec.name, host.name, facts)
    return facts


def owners(context: EnvironmentContext) -> dict[str, str]:
    """Whose the machines are that are not ours, of those that were met, by the name that a person calls each by."""
    return {
        part.display_name(node): whose
        for part, nodes in context.parts()
        for node in nodes
        if node.name in context.facts and part.display_name(node) not in context.ownership.taken
        if (whose := context.ownership.owner(part.component, node.name, context.facts[node.name]))
    }


def refuse_others(context: EnvironmentContext, further: Mapping[str, str] | None = None) -> None:
    """Refuse machines of others; `further` are owners of hosts that would become machines.

    Raises:
        AlreadyOwned: with the two ways on.
    """
    if found := owners(context) | dict(further or {}):
        # With the names given before, so that the whole command can be copied.
        words = " ".join(f"--take-over {name}" for name in [*sorted(context.ownership.taken), *found])
        take = f"take over by name, which ends whatever else runs there: `gondolier deploy {context.name} {words}`"
        if all(whose.endswith(OF_THIS_HOME) for whose in found.values()):
            raise AlreadyOwned(found, fix=take)
        bring = "bring its keys (`gondolier export ENVIRONMENT FILE` there, `gondolier import FILE` here)"
        raise AlreadyOwned(found, fix=f"{bring}, or {take}")


async def claim(context: EnvironmentContext, report: Report) -> None:
    """Mark the machines of an imported environment as this home's, and learn their keys; change nothing else.

    Raises:
        AlreadyOwned: machines are somebody else's by now.
        Trouble: machines cannot be entered; those that can are marked.
    """
    await refuse_unusable_keys(context.environment)
    await context.observe()
    refuse_others(context)
    for part, nodes in context.parts():
        for node in nodes:
            if facts := context.facts.get(node.name):
                await context.ownership.claim(await part.connect(node), part.component, node.name, facts, report)
    await adopt_encryption_keys(context, report)
    try:
        refuse_newer_authorities(context)
    except Refusal as refusal:
        report(str(refusal), "warning")
    if silent := sorted(context.machines.keys() - context.facts.keys()):
        raise Trouble(f"no login on {', '.join(silent)}")


def take_back(context: EnvironmentContext) -> None:
    """Take over the observed machines that are this environment's, whichever home has had it since."""
    names = {
        part.display_name(node)
        for part, nodes in context.parts()
        for node in nodes
        if (facts := context.facts.get(node.name))
        if is_same_machine(context.ownership.own_mark(part.component, node.name), facts)
    }
    context.ownership = replace(context.ownership, taken=context.ownership.taken | names)


def raise_term(context: EnvironmentContext) -> None:
    """Come after the homes that machines are taken back from, so that the next run needs no names for them."""
    marks = (read_mark(facts.mark) for facts in context.facts.values())
    home, values = home_identity(context.store.home), context.store.values
    terms = [mark.term + 1 for mark in marks if mark and mark.home != home]
    if context.ownership.taken and terms:
        values.set(context.name, "", TERM, max(*terms, values.get(context.name, "", TERM, 0)))


async def adopt_encryption_keys(context: EnvironmentContext, report: Report) -> None:
    """Take into the home what keys the observed control planes have got since the file that it comes from."""
    for cluster in context.clusters.values():
        await adopt_keys(cluster, report)


def refuse_newer_authorities(context: EnvironmentContext) -> None:
    """Raises `Refusal` if machines trust an authority that came after this home's; no machine has its key."""
    for cluster in context.clusters.values():
        facts = {cluster.display_name(node): context.facts.get(node.name) for node in cluster.blueprint.layout.nodes}
        newer = [
            name for name, told in facts.items() if told and has_later_authority(cluster.blueprint.pki, told.authority)
        ]
        if left := set(newer) - context.ownership.taken:
            words = " ".join(f"--take-over {name}" for name in sorted({*context.ownership.taken, *left}))
            raise Refusal(
                f"the machines of cluster {cluster.name} have newer authorities than this home",
                where=context.name,
                fix="use the home that rotated them, or a file that it wrote since. If there is none, "
                f"`gondolier deploy {context.name} {words}` puts the old ones back; then rotate them again",
            )


async def current_owner(context: EnvironmentContext, component: str, name: str) -> str | None:
    """Whose a machine of our records is by now, as it says itself: empty for ours, None where it says nothing."""
    machine = context.machines.get(name)
    if machine is None or machine.status != "running":
        return None
    return await context.ownership.current_owner(context.connections, component, name)


async def refuse_destruction(context: EnvironmentContext) -> None:
    """Check ownership before an environment is removed.

    Raises:
        AlreadyOwned: all its machines are somebody else's by now, or one is and cannot be left out.
        Refusal: it was exported, its machines would be deleted, and none says that it is still ours.
    """
    await context.find_machines()
    records = [record for record in context.store.machines.list(context.name) if record.name in context.machines]
    found = await asyncio.gather(*(current_owner(context, record.component, record.name) for record in records))
    others = {record.name: whose for record, whose in zip(records, found, strict=True) if whose}
    fix = f"`gondolier abandon {context.name}` forgets the environment here and leaves its machines"
    if others and (len(others) == len(records) or not context.cloud.keeps_machines):
        raise AlreadyOwned(others, fix=fix)
    unsure = records and "" not in found and not context.cloud.keeps_machines
    if unsure and context.store.values.get(context.name, "", EXPORTED):
        what = "it was exported, and no machine confirms that this home still owns it"
        raise Refusal(what, where=context.name, fix=f"start one of them and try again; or {fix}")


def refuse_displaced_nodes(context: EnvironmentContext) -> None:
    """Raises `Refusal` if an inventory node no longer has the address that its daemons use."""
    if not context.cloud.keeps_machines:
        return
    for cluster in context.clusters.values():
        for node in cluster.blueprint.layout.nodes:
            if facts := context.facts.get(node.name):
                require_own_address(cluster.display_name(node), cluster.machines[node.name].address, facts)
