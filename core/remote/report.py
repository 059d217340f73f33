"""Prints the report of a task; a printer of stages gets each run's events in place of its lines."""

from __future__ import annotations

from contextlib import aclosing, suppress

from core.api.home.printer import Printer, StagePrinter
from core.api.home.runs import RunRecord
from core.api.status import DeploymentStatus, ReportLine
from core.engine.events import RunStarted, StepReported, decode
from core.remote.client import Client, path_of
from core.support.errors import Trouble

_STARTED = " started by "
"""The text that identifies the first line of every run."""


class TaskReport:
    """Prints a task's report. The report is a file on the server, so reading it can pause while a run is followed."""

    def __init__(self, client: Client, environment: str, printer: Printer) -> None:
        self._client, self._environment, self._printer = client, environment, printer
        self._shown_ahead = 0

    async def add(self, line: ReportLine) -> None:
        """Print a line, unless it was already shown with its run.

        For a run's first line, the call follows the run and returns when it has ended.
        """
        if not line.about and _STARTED in line.text and isinstance(self._printer, StagePrinter):
            self._shown_ahead = 0
            # A token for one action may not read runs, and a destroyed environment has none; then the lines suffice.
            with suppress(Trouble):
                await self._show_run(line, self._printer)
            self._printer.leave()
        if self._shown_ahead:
            self._shown_ahead -= 1
        else:
            self._printer.line(line.component, line.target, line.level, line.text)

    async def _show_run(self, first: ReportLine, printer: StagePrinter) -> None:
        run = await self._run_of(first)
        if run is not None and run.ended is None:
            await self._follow(run.number, printer)
            run = None if self._shown_ahead else await self._run_of(first)
        if run is not None and run.ended is not None:
            record = await self._client.get(path_of(self._environment, "runs", run.number), RunRecord)
            printer.recorded(self._environment, run, record)
            self._shown_ahead = len(record.lines)

    async def _run_of(self, first: ReportLine) -> DeploymentStatus | None:
        """The run that begins with this line, or None.

        An interrupted task has several runs, so it is found by its start time; both times are by the server's clock.
        """
        runs = await self._client.get(path_of(self._environment, "runs"), list[DeploymentStatus])
        run = next((run for run in runs if run.started <= first.time), None)
        return run if run is not None and first.text.startswith(run.action + _STARTED) else None

    async def _follow(self, number: int, printer: StagePrinter) -> None:
        async with aclosing(self._client.resumed_events(path_of(self._environment, "live-run"))) as stream:
            events = (decode(sent.content) async for sent in stream if sent.name in ("run", "costs"))
            first = await anext(events, None)
            if isinstance(first, RunStarted) and first.deployment == number:
                printer.event(first)
                async for event in events:
                    printer.event(event)
                    self._shown_ahead = event.number if isinstance(event, StepReported) else self._shown_ahead
