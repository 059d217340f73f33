"""Chooses the document that a restore goes into, and observes its machines."""

from __future__ import annotations

from collections.abc import AsyncIterator, Collection, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, replace

from core.api.home.foreground import Outcome
from core.backend.records import Records
from core.environment.backups.restore_source import RestoreSource
from core.environment.context import EnvironmentContext
from core.environment.restore.addresses import address_changes, public_addresses
from core.environment.restore.machines import (
    check_silent,
    describe_given_up,
    lost_machines,
    observe_without,
    replaced_machines,
)
from core.store.documents import parse_stored
from core.store.drafts import Draft
from core.store.images.keeping import with_deployed_images
from core.store.surroundings import use_copies
from core.support.errors import Refusal, Trouble


@dataclass(frozen=True, slots=True)
class Site:
    """The observed environment, the `draft` that it was opened from, if any, and its public `addresses` so far."""

    context: EnvironmentContext
    draft: Draft | None
    notes: Sequence[str]
    addresses: Collection[str]

    async def with_addresses(self, outcome: Outcome) -> Outcome:
        """The outcome, which ends with the DNS records to change; a run that fails late needs them as well."""
        lines = [] if outcome.state == "cancelled" else await address_changes(self.context, self.addresses)
        return replace(outcome, message="\n".join([outcome.message, *lines]))


@asynccontextmanager
async def open_site(records: Records, source: RestoreSource, *, onto_draft: bool) -> AsyncIterator[Site]:
    """Observe the environment without the machines that are given up. Raises `Refusal` if a needed one is silent."""
    name = source.environment
    draft = await _chosen_draft(records, name, required=onto_draft)
    if draft:
        # A folder may have work in progress, which must not meet the data because a machine was lost.
        draft = replace(draft, document=with_deployed_images(records.store, name, draft.document))
    text = draft.document if draft else present_document(records, name)
    async with records.context(parse_stored(text, name)) as context:
        context.keep_as_installed(rebuild=True)
        given_up = await (replaced_machines if draft else lost_machines)(context)
        silent = check_silent(context, source, await observe_without(context, given_up))
        notes = [*describe_given_up(given_up), *silent, *_copy_notes(context)]
        yield Site(context, draft, notes, public_addresses(context))


def present_document(records: Records, environment: str) -> str:
    """The deployed document; an environment that has none has nothing to lose by its draft."""
    if deployed := records.record(environment).document:
        return deployed
    if draft := records.draft_to_deploy(environment):
        return draft.document
    fix = "name its document with `--document`"
    raise Refusal("nothing is deployed that the backup could be restored into", where=environment, fix=fix)


async def _chosen_draft(records: Records, environment: str, *, required: bool) -> Draft | None:
    """The draft, if it is `required`, if nothing is deployed, or if it has replaced a machine that is lost."""
    draft = records.draft_to_deploy(environment)
    if draft is None and required:
        raise Refusal("there is no draft to restore onto", where=environment, fix="name a document with `--document`")
    if draft is None or required or records.record(environment).document is None:
        return draft
    # A draft that cannot be opened is no obstacle to a restore of what is deployed.
    with suppress(Trouble):
        if (declared := parse_stored(draft.document, environment)).provider.kind == "inventory":
            async with records.context(declared) as context:
                return draft if await lost_machines(context) else None
    return None


def _copy_notes(context: EnvironmentContext) -> list[str]:
    copies = ((*secret.split(":", 1), path) for secret, path in use_copies(context.store.home, context.name).items())
    return [
        f"{'the variable ' * (kind == 'env')}{name} is missing here; the backup's copy stands in for it ({path})"
        for kind, name, path in copies
    ]
