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
from core.model.schema.declaration import declared_machines
from core.providers.base import CloudMachine
from core.providers.inventory.provider import require_own_address
from core.providers.marks import OF_THIS_HOME, is_same_machine, read_mark
from core.store.home import home_identity
from core.store.replacements import pending_replacements
from core.support.errors import Refusal, Trouble


def foreign_owners(context: EnvironmentContext) -> dict[str, str]:
    """The owner of each reachable machine that is not this environment's, by the machine's display name."""
    return {
        component.display_name(node): owner
        for component, nodes in context.components_with_nodes()
        for node in nodes
        if node.name in context.facts and component.display_name(node) not in context.ownership.taken
        if (owner := context.ownership.owner(component.component, node.name, context.facts[node.name]))
    }


def refuse_foreign_machines(context: EnvironmentContext, candidate_owners: Mapping[str, str] | None = None) -> None:
    """Refuse machines of others; `candidate_owners` are owners of hosts that would become machines.

    Raises:
        AlreadyOwned: with both ways to proceed.
    """
    if owners := foreign_owners(context) | dict(candidate_owners or {}):
        # With the names given before, so that the whole command can be copied.
        flags = " ".join(f"--take-over {name}" for name in [*sorted(context.ownership.taken), *owners])
        take_over = f"take over by name, which ends whatever else runs there: `gondolier deploy {context.name} {flags}`"
        if all(owner.endswith(OF_THIS_HOME) for owner in owners.values()):
            raise AlreadyOwned(owners, fix=take_over)
        import_keys = "bring its keys (`gondolier export ENVIRONMENT FILE` there, `gondolier import FILE` here)"
        raise AlreadyOwned(owners, fix=f"{import_keys}, or {take_over}")


async def claim_machines(context: EnvironmentContext, report: Report) -> None:
    """Mark the machines of an imported environment as this home's, and learn their keys; change nothing else.

    Raises:
        AlreadyOwned: machines are somebody else's by now.
        Trouble: some machines are unreachable; the others are marked.
    """
    await refuse_unusable_keys(context.environment)
    await context.observe()
    refuse_foreign_machines(context)
    for component, nodes in context.components_with_nodes():
        for node in nodes:
            if facts := context.facts.get(node.name):
                await context.ownership.claim(
                    await component.connect(node), component.component, node.name, facts, report
                )
    await adopt_encryption_keys(context, report)
    try:
        refuse_newer_authorities(context)
        refuse_unknown_machines(context)
    except Refusal as refusal:
        report(str(refusal), "warning")
    recorded = {record.name for record in context.store.machines.list(context.name)}
    if unreachable := sorted((recorded & context.machines.keys()) - context.facts.keys()):
        raise Trouble(f"cannot log in to {', '.join(unreachable)}")


def reclaim_machines(context: EnvironmentContext) -> None:
    """Take over the observed machines that are this environment's, whichever home has had it since."""
    names = {
        component.display_name(node)
        for component, nodes in context.components_with_nodes()
        for node in nodes
        if (facts := context.facts.get(node.name))
        if is_same_machine(context.ownership.own_mark(component.component, node.name), facts)
    }
    context.ownership = replace(context.ownership, taken=context.ownership.taken | names)


def raise_import_count(context: EnvironmentContext) -> None:
    """Outrank the homes that machines are reclaimed from, so that the next run needs no `--take-over`."""
    marks = (read_mark(facts.mark) for facts in context.facts.values())
    home, values = home_identity(context.store.home), context.store.values
    counts = [mark.term + 1 for mark in marks if mark and mark.home != home]
    if context.ownership.taken and counts:
        values.set(context.name, "", IMPORT_COUNT, max(*counts, values.get(context.name, "", IMPORT_COUNT, 0)))


async def adopt_encryption_keys(context: EnvironmentContext, report: Report) -> None:
    """Copy to the home the keys that the observed control planes have got since it was exported."""
    for cluster in context.clusters.values():
        await adopt_keys(cluster, report)


def refuse_newer_authorities(context: EnvironmentContext) -> None:
    """Raises `Refusal` if machines trust an authority that came after this home's; no machine has its key."""
    for cluster in context.clusters.values():
        facts = {cluster.display_name(node): context.facts.get(node.name) for node in cluster.blueprint.layout.nodes}
        newer = [
            name
            for name, host_facts in facts.items()
            if host_facts and has_newer_authority(cluster.blueprint.pki, host_facts.authority)
        ]
        if unconfirmed := set(newer) - context.ownership.taken:
            flags = " ".join(f"--take-over {name}" for name in sorted({*context.ownership.taken, *unconfirmed}))
            raise Refusal(
                f"the machines of cluster {cluster.name} have newer authorities than this home",
                where=context.name,
                fix="use the home that rotated them, or a file that it wrote since. If there is none, "
                f"`gondolier deploy {context.name} {flags}` puts the old ones back; then rotate them again",
            )


def refuse_unknown_machines(context: EnvironmentContext) -> None:
    """Raises `Refusal` if machines run that are newer than this home's records, except in a restore or recovery.

    A run would take them for lost: it would remove their etcd members, and start their volumes empty. It would also
    create the machines that are missing, with keys that the newer home does not accept.
    """
    if context.cloud.keeps_machines or (context.as_installed and context.as_installed.rebuild):
        return
    running = (machine for machine in context.machines.values() if machine.status == "running")
    if unknown := sorted(machine.name for machine in running if _is_newer(context, machine)):
        raise Refusal(
            f"it has machines that are newer than this home's records: {', '.join(unknown)}",
            where=context.name,
            fix="use the home that created them, or `import` or `restore` a file that it wrote since. Without one, "
            "this home cannot take them over: save their data first, and replace them",
        )


def _is_newer(context: EnvironmentContext, machine: CloudMachine) -> bool:
    """Whether a machine has a name that this home never gave, or is not the recorded one and the login failed."""
    record = context.store.machines.get(context.name, machine.name)
    if record is None:
        return all(machine.name not in names for names in declared_machines(context.environment).values())
    unwanted = pending_replacements(context.store, context.name, record.component, context.replacing)
    is_another = record.cloud_id not in (None, machine.id)
    return is_another and machine.name not in context.facts and machine.name not in unwanted


async def current_owner(context: EnvironmentContext, component: str, name: str) -> str | None:
    """The owner in a recorded machine's mark: empty for this environment, None if it cannot be read."""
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
    owners = await asyncio.gather(*(current_owner(context, record.component, record.name) for record in records))
    foreign = {record.name: owner for record, owner in zip(records, owners, strict=True) if owner}
    fix = f"`gondolier abandon {context.name}` forgets the environment here and leaves its machines"
    if foreign and (len(foreign) == len(records) or not context.cloud.keeps_machines):
        raise AlreadyOwned(foreign, fix=fix)
    unsure = records and "" not in owners and not context.cloud.keeps_machines
    if unsure and context.store.values.get(context.name, "", EXPORTED):
        message = "it was exported or backed up, and no machine confirms that this home still owns it"
        raise Refusal(message, where=context.name, fix=f"start one of them and try again; or {fix}")


def refuse_displaced_nodes(context: EnvironmentContext) -> None:
    """Raises `Refusal` if an inventory node no longer has the address that its daemons use."""
    if not context.cloud.keeps_machines:
        return
    for cluster in context.clusters.values():
        for node in cluster.blueprint.layout.nodes:
            if facts := context.facts.get(node.name):
                require_own_address(cluster.display_name(node), cluster.machines[node.name].address, facts)
