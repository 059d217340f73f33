"""Foreground runs, for the command line."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Collection
from contextlib import suppress
from dataclasses import replace
from functools import partial

from core.actions.declared import UPKEEP
from core.api.home.foreground import Outcome
from core.api.home.orders import Order
from core.api.home.printer import Printer, StagePrinter
from core.backend.records import Records
from core.backend.runs.actions import action_context
from core.backend.runs.consent import (
    losses_in,
    observed_live_graph,
    obtain_consent,
    only_ends_protection,
    refuse_removal,
)
from core.backend.runs.counts import scaling_to
from core.backend.runs.evictions import refuse_guarded_evictions
from core.backend.runs.outcome import outcome_of
from core.backend.runs.removal import forget
from core.engine.consent import DESTRUCTION, NOTHING_ACCEPTED, Consent, NotAccepted, require_consent
from core.engine.events import Event, StepReported
from core.engine.lock import live_holder, require_no_active_run
from core.engine.run import Run
from core.engine.step import Level
from core.engine.witness import NO_WITNESS, Witness
from core.environment.alerts.marks import marking_run
from core.environment.backups.scheduled.keeping import KeysFirst, keep_small_part
from core.environment.context import EnvironmentContext
from core.environment.downtime.measuring import DowntimeMeter
from core.environment.machine_ownership import foreign_owners, refuse_destruction, refuse_foreign_machines
from core.environment.plan.preflight import refuse_early
from core.environment.plan.staged_upgrade import choose_nodes
from core.environment.restricted_deployment import after_plan
from core.environment.runs import (
    LIVE,
    REPLACE,
    deployment,
    destruction,
    failed_deployment,
    live_action,
    scaling,
)
from core.environment.upkeep import Upkeep
from core.model.document import dump
from core.operations.journaling import OpenEntry
from core.store.environments import EnvironmentRecord
from core.store.replacements import clear_replacement, is_replacement_pending
from core.support.errors import Refusal, Trouble


class ForegroundRuns:
    """Implements `ForegroundApi`."""

    def __init__(self, records: Records) -> None:
        self._records = records
        self._run: Run | None = None

    async def check_deployable(self, environment: str) -> None:
        require_no_active_run(self._records.store, environment)
        if self._records.store.environments.get(environment):
            self._records.require_writable(environment)
            self._records.refuse_guarded("deploy", environment, "")

    async def lock_holder(self, environment: str) -> int | None:
        holder = live_holder(self._records.store, environment)
        return holder.pid if holder else None

    async def cancel(self) -> bool:
        if self._run is not None:
            self._run.cancel()
        return self._run is not None

    async def deploy(
        self,
        environment: str,
        printer: Printer,
        take_over: Collection[str] = (),
        consent: Consent = NOTHING_ACCEPTED,
        only: Collection[str] = (),
        *,
        planned: Collection[str] | None = None,
    ) -> Outcome:
        """Deploy the draft, or the deployed document again."""
        records = self._records
        base = records.record(environment).version
        desired, text, draft = records.document_to_deploy(environment)
        with records.journal_entry("deploy", environment, options=["--only", *only] if only else ()) as entry:
            try:
                async with records.context(desired, take_over=take_over) as context:
                    await choose_nodes(context, only)
                    if planned is not None and (deployed := _ready_document(context)):
                        context.limit = partial(after_plan, planned)
                        if not planned and deployed == text:
                            run = deployment(context, text, draft, base=base)
                            return await self.execute(context, run, printer, entry)
                    await refuse_early(context)
                    run = deployment(context, text, draft, base=base)
                    return await self.execute(
                        context, run, printer, entry, await obtain_consent(records, context, consent)
                    )
            except Trouble as trouble:
                is_final = bool(only) or isinstance(trouble, NotAccepted)
                if is_final or draft is None or not only_ends_protection(records, desired):
                    raise
                # An environment that cannot be deployed any more must not stay protected for ever.
                run = failed_deployment(records.store, desired, draft, trouble)
                return await self._follow(run, printer, entry, consent, simulated=desired.provider.SIMULATED)

    async def act(
        self,
        environment: str,
        component: str,
        name: str,
        printer: Printer,
        consent: Consent = NOTHING_ACCEPTED,
        *,
        times: int = 1,
        prepare: Callable[[EnvironmentContext], Awaitable[None]] | None = None,
    ) -> Outcome:
        """Run an action on "COMPONENT" or "COMPONENT/PART".

        A scaling is applied `times` times, and `prepare` may adjust its context before it is planned.
        """
        records = self._records
        records.check_action(environment, component, name)
        record = records.record(environment)
        with records.journal_entry(name, environment, component) as entry:
            async with action_context(records, environment, component, name, times) as context:
                if name in LIVE:
                    run = await self._live(context, record, component, name)
                    losses = await losses_in(await observed_live_graph(records, context, component, name))
                    consent = require_consent(environment, losses, consent)
                    return await self.execute(context, run, printer, entry, consent)
                if name in UPKEEP:
                    return await self._keep_up(await Upkeep.open(context, component, name), printer, entry, consent)
                if prepare is not None:
                    await prepare(context)
                await refuse_early(context)
                await refuse_guarded_evictions(records, context, name)
                run = scaling(context, record, name)
                outcome = await self.execute(
                    context, run, printer, entry, await obtain_consent(records, context, consent)
                )
        if name == REPLACE and not outcome.good:
            self._withdraw_replacement(environment, component)
        return outcome

    async def set_count(self, environment: str, order: Order, printer: Printer, consent: Consent) -> Outcome:
        """Scale to the order's count in one run."""
        deployed = self._records.deployed(environment)
        action, times = scaling_to(deployed, order.action, order.target, order.count)
        if times:
            return await self.act(environment, order.target, action, printer, consent, times=times)
        text = f"no change: the count of {order.action.removeprefix('set-')} of {order.target} is {order.count}"
        return Outcome("succeeded", text, deployed.provider.SIMULATED)

    async def _keep_up(self, upkeep: Upkeep, printer: Printer, entry: OpenEntry, consent: Consent) -> Outcome:
        records, context = self._records, upkeep.context
        require_no_active_run(records.store, context.name)
        losses = await losses_in(await upkeep.checked_graph())
        await refuse_guarded_evictions(records, context, upkeep.action, upkeep.nodes)
        consent = require_consent(context.name, losses, consent)
        outcome = await self.execute(context, upkeep.run(), printer, entry, consent)
        if outcome.good:
            upkeep.finish()
        return outcome

    async def _live(self, context: EnvironmentContext, record: EnvironmentRecord, place: str, name: str) -> Run:
        holder, application = self._records.application_host(context.environment, place)
        await context.observe()
        refuse_foreign_machines(context)
        return live_action(context, record, holder.name, application, name)

    def _withdraw_replacement(self, environment: str, place: str) -> None:
        """Withdraw the mark of a machine whose replacement failed. If it is already gone, the next run creates one."""
        store, (cluster, _, name) = self._records.store, place.partition("/")
        machine = store.machines.get(environment, name)
        if machine is not None and is_replacement_pending(store, machine):
            clear_replacement(store, environment, cluster, name)

    async def destroy(self, environment: str, printer: Printer) -> Outcome:
        """Remove the environment: machines first, its record last."""
        record = self._records.record(environment)
        document = self._records.current_document(record)
        if document is None:
            raise Refusal("the environment has no document: use `gondolier abandon`", where=environment)
        check = partial(refuse_removal, self._records, environment, "destroy")
        with self._records.journal_entry("destroy", environment) as entry:
            check()
            async with self._records.context(document, removing=True) as context:
                await refuse_destruction(context)
                text = record.document or dump(document)
                run = destruction(context, text, check)
                async with marking_run(context):
                    outcome = await self._follow(run, printer, entry, DESTRUCTION, simulated=context.cloud.simulated)
        if outcome.good:
            return replace(outcome, message=forget(self._records, environment))
        return outcome

    async def execute(
        self,
        context: EnvironmentContext,
        run: Run,
        printer: Printer,
        entry: OpenEntry,
        consent: Consent = NOTHING_ACCEPTED,
    ) -> Outcome:
        """Execute a run, print its report, and write its result to the entry of the journal.

        It loses nothing but what `consent` names, and ends when the published ports answer.
        """
        witness = KeysFirst(context.store, context.name, DowntimeMeter(context))
        async with marking_run(context):
            outcome = await self._follow(
                run, printer, entry, consent, simulated=context.cloud.simulated, witness=witness
            )
        if not foreign_owners(context):
            await keep_small_part(context.store, context.name, partial(_report_after_run, printer))
        return outcome

    async def _follow(
        self,
        run: Run,
        printer: Printer,
        entry: OpenEntry,
        consent: Consent,
        *,
        simulated: bool,
        witness: Witness = NO_WITNESS,
    ) -> Outcome:
        is_printing, stages = True, printer if isinstance(printer, StagePrinter) else None

        def print_event(event: Event) -> None:
            nonlocal is_printing
            if is_printing:
                try:
                    if stages is not None:
                        stages.event(event)
                    elif isinstance(event, StepReported):
                        printer.line(event.component, event.target, event.level, event.text)
                except OSError:
                    # The reader is gone or the disk is full: the run continues, and its report is in the database.
                    is_printing = False

        run.bus.listen(print_event)
        self._run = run
        try:
            outcome = outcome_of(await run.execute(consent, witness), simulated=simulated)
        finally:
            self._run = None
        entry.text = outcome.message
        entry.cancelled = outcome.state == "cancelled"
        if not outcome.good:
            entry.errors.append(outcome.message)
        return outcome


def _ready_document(context: EnvironmentContext) -> str | None:
    """The deployed document, if its deployment has succeeded."""
    record = context.record_at_opening
    return record.document if record is not None and record.status in ("ready", "pending") else None


def _report_after_run(printer: Printer, text: str, level: Level = "info") -> None:
    # The reader may be gone, as during the run.
    with suppress(OSError):
        printer.line("", "", level, text)
