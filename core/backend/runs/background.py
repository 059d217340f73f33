"""Previews, background runs, and the history of runs."""

from __future__ import annotations

import asyncio
import builtins
from collections.abc import AsyncIterator, Sequence
from dataclasses import replace

from core.actions.declared import UPKEEP
from core.api.home.orders import DEPLOY, DESTROY, Order
from core.api.home.runs import DeployedVersion, PlanStep, Preview, RunRecord
from core.api.status import DeploymentStatus, ReportLine
from core.backend.documents.drafts import Documents, refusing_mistakes
from core.backend.documents.submitted import check_document
from core.backend.records import Records
from core.backend.runs.actions import action_context
from core.backend.runs.consent import (
    losses_in,
    observed_live_graph,
    only_ends_protection,
    planned_losses,
    refuse_guarded_removals,
    refuse_removal,
)
from core.backend.runs.plan_steps import plan_steps
from core.backend.runs.plans import Plans
from core.backend.runs.preview import preview_of
from core.backend.runs.process import POLL_SECONDS, background_process
from core.backend.runs.recorded import recorded_run, report_line
from core.backend.runs.removal import abandon, removal_lines
from core.engine.events import Event
from core.engine.lock import require_no_active_run
from core.engine.run_socket import follow, request_cancel, request_pause
from core.engine.step import Loss
from core.environment.applications.earlier_versions import deployed_versions
from core.environment.plan.graph import planned_steps
from core.environment.runs import LIVE
from core.environment.upkeep import Upkeep
from core.model.environment import Environment
from core.store.documents import parse_stored
from core.support.errors import Refusal, Trouble


class Runs:
    """Implements `RunsApi`."""

    def __init__(self, records: Records, documents: Documents) -> None:
        self._records = records
        self._store = records.store
        self._documents = documents

    async def losses(self, environment: str, component: str = "", action: str = "") -> Sequence[Loss]:
        if action:
            # A client of a server asks this before its action joins the queue.
            self._records.check_action(environment, component, action, queued=True)
            opening = action_context(self._records, environment, component, action)
        else:
            desired, _, _ = self._records.document_to_deploy(environment)
            if only_ends_protection(self._records, desired):
                # This must also work where no plan can be made; the deployment refuses any loss itself.
                return ()
            opening = self._records.context(desired)
        async with opening as context:
            if action in LIVE:
                return await losses_in(await observed_live_graph(self._records, context, component, action))
            if action in UPKEEP:
                return await losses_in(await (await Upkeep.open(context, component, action)).checked_graph())
            refuse_guarded_removals(self._records, context)
            return await planned_losses(context)

    async def deploy(self, environment: str, accepted: Sequence[str] = ()) -> None:
        self._records.record(environment)
        self._records.require_writable(environment)
        await self._start(environment, Order(DEPLOY, accepted=tuple(accepted)))

    async def act(self, environment: str, component: str, action: str, accepted: Sequence[str] = ()) -> None:
        self._records.require_writable(environment)
        self._records.check_action(environment, component, action)
        await self._start(environment, Order(action, component, accepted=tuple(accepted)))

    async def action_steps(self, environment: str, place: str, action: str, count: int | None) -> Sequence[PlanStep]:
        if count is None:
            return (await Plans(self._records).action(environment, place, action)).steps
        return (await Plans(self._records).count(environment, place, action, count)).steps

    async def set_count(
        self, environment: str, place: str, action: str, count: int, accepted: Sequence[str] = ()
    ) -> None:
        self._records.record(environment)
        self._records.require_writable(environment)
        await self._start(environment, Order(action, place, count=count, accepted=tuple(accepted)))

    async def cancel(self, environment: str) -> None:
        if not await request_cancel(self._store.home, environment):
            raise _no_run(environment)

    async def pause(self, environment: str) -> None:
        if not await request_pause(self._store.home, environment, pause=True):
            raise _no_run(environment)

    async def resume(self, environment: str) -> None:
        if not await request_pause(self._store.home, environment, pause=False):
            raise _no_run(environment)

    async def _start(self, environment: str, order: Order) -> None:
        """Start an order in the background, and wait until its run is recorded. Raises any error before that."""
        previous = self._store.deployments.latest(environment)
        with background_process(self._store, environment, order) as process:
            while self._store.deployments.latest(environment) == previous:
                if process.has_ended:
                    if not (outcome := process.outcome()).good:
                        raise Trouble(outcome.message, where=environment)
                    return
                await asyncio.sleep(POLL_SECONDS)

    async def list(self, environment: str) -> builtins.list[DeploymentStatus]:
        self._records.record(environment)
        return [
            DeploymentStatus(entry.number, entry.action, entry.state, entry.started, entry.ended, entry.owner)
            for entry in self._store.deployments.list(environment)
        ]

    async def preview(self, environment: str, document: str | None = None) -> Preview:
        records = self._records
        desired = records.document_to_deploy(environment)[0] if document is None else self._parse(environment, document)
        durations = self._store.journal.durations(environment)
        async with self._records.context(desired) as context:
            steps = plan_steps(await planned_steps(context), durations)
            preview = preview_of(desired, self._last_deployed(environment), steps, simulated=context.cloud.simulated)
        return replace(preview, notes=(await self._documents.state(environment)).notes)

    def _parse(self, environment: str, document: str) -> Environment:
        self._records.record(environment)
        with refusing_mistakes():
            checked = check_document(self._store, document, "document", None)
        if checked.environment.name != environment:
            raise Refusal(f"the document is that of {checked.environment.name}", where=environment)
        return parse_stored(checked.text, environment)

    def _last_deployed(self, environment: str) -> Environment | None:
        document = self._store.environments.require(environment).document
        return parse_stored(document, environment) if document is not None else None

    async def events(self, environment: str) -> AsyncIterator[Event]:
        async for event in follow(self._store.home, environment):
            yield event

    async def record(self, environment: str, number: int) -> RunRecord:
        self._records.record(environment)
        return recorded_run(self._store, self._store.deployments.numbered(environment, number))

    async def component_lines(self, environment: str, component: str) -> Sequence[ReportLine]:
        return [report_line(line) for line in self._store.lines.of_component(environment, component)]

    async def versions(self, environment: str, component: str) -> Sequence[DeployedVersion]:
        host, _ = self._records.application_host(self._records.deployed(environment), component)
        return deployed_versions(self._store, environment, host)

    async def destroy(self, environment: str) -> None:
        self._records.record(environment)
        await self._start(environment, Order(DESTROY))

    async def removal(self, environment: str, action: str = "destroy") -> Sequence[str]:
        # Refuse now, before the user is asked to type any names.
        refuse_removal(self._records, environment, action)
        require_no_active_run(self._store, environment)
        return removal_lines(self._records, environment)

    async def abandon(self, environment: str) -> str:
        return abandon(self._records, environment)


def _no_run(environment: str) -> Refusal:
    return Refusal(f"no run is in progress in environment {environment}")
