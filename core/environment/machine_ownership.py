"""Ownership of machines: marks them, and refuses to touch machines of others."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from dataclasses import replace

from core.api.home.ownership import AlreadyOwned
from core.cluster.encryption.adoption import adopt_keys
from core.cluster.spec.key_rotation import has_newer_authority
from core.engine.step import Report
from core.environment.access.logins import refuse_unusable_keys
from core.environment.access.ownership_marks import EXPORTED, IMPORT_COUNT
from core.environment.context import EnvironmentContext
from core.providers.inventory.provider import require_own_address
from core.providers.marks import OF_THIS_HOME, is_same_machine, read_mark
from core.store.home import home_identity
from core.support.errors import Refusal, Trouble


def foreign_owners(context: EnvironmentContext) -> dict[str, str]:
    """Whose the machines are that are not ours, of those that were met, by the name that a person calls each by."""
    return {
        part.display_name(node): whose
        for part, nodes in context.components_with_nodes()
        for node in nodes
        if node.name in context.facts and part.display_name(node) not in context.ownership.taken
        if (whose := context.ownership.owner(part.component, node.name, context.facts[node.name]))
    }


def refuse_foreign_machines(context: EnvironmentContext, further: Mapping[str, str] | None = None) -> None:
    """Refuse machines of others; `further` are owners of hosts that would become machines.

    Raises:
        AlreadyOwned: with the two ways on.
    """
    if found := foreign_owners(context) | dict(further or {}):
        # With the names given before, so that the whole command can be copied.
        words = " ".join(f"--take-over {name}" for name in [*sorted(context.ownership.taken), *found])
        take = f"take over by name, which ends whatever else runs there: `gondolier deploy {context.name} {words}`"
        if all(whose.endswith(OF_THIS_HOME) for whose in found.values()):
            raise AlreadyOwned(found, fix=take)
        bring = "bring its keys (`gondolier export ENVIRONMENT FILE` there, `gondolier import FILE` here)"
        raise AlreadyOwned(found, fix=f"{bring}, or {take}")


async def claim_machines(context: EnvironmentContext, report: Report) -> None:
    """Mark the machines of an imported environment as this home's, and learn their keys; change nothing else.

    Raises:
        AlreadyOwned: machines are somebody else's by now.
        Trouble: machines cannot be entered; those that can are marked.
    """
    await refuse_unusable_keys(context.environment)
    await context.observe()
    refuse_foreign_machines(context)
    for part, nodes in context.components_with_nodes():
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


def reclaim_machines(context: EnvironmentContext) -> None:
    """Take over the observed machines that are this environment's, whichever home has had it since."""
    names = {
        part.display_name(node)
        for part, nodes in context.components_with_nodes()
        for node in nodes
        if (facts := context.facts.get(node.name))
        if is_same_machine(context.ownership.own_mark(part.component, node.name), facts)
    }
    context.ownership = replace(context.ownership, taken=context.ownership.taken | names)


def raise_import_count(context: EnvironmentContext) -> None:
    """Come after the homes that machines are taken back from, so that the next run needs no names for them."""
    marks = (read_mark(facts.mark) for facts in context.facts.values())
    home, values = home_identity(context.store.home), context.store.values
    terms = [mark.term + 1 for mark in marks if mark and mark.home != home]
    if context.ownership.taken and terms:
        values.set(context.name, "", IMPORT_COUNT, max(*terms, values.get(context.name, "", IMPORT_COUNT, 0)))


async def adopt_encryption_keys(context: EnvironmentContext, report: Report) -> None:
    """Take into the home what keys the observed control planes have got since the file that it comes from."""
    for cluster in context.clusters.values():
        await adopt_keys(cluster, report)


def refuse_newer_authorities(context: EnvironmentContext) -> None:
    """Raises `Refusal` if machines trust an authority that came after this home's; no machine has its key."""
    for cluster in context.clusters.values():
        facts = {cluster.display_name(node): context.facts.get(node.name) for node in cluster.blueprint.layout.nodes}
        newer = [
            name for name, told in facts.items() if told and has_newer_authority(cluster.blueprint.pki, told.authority)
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
