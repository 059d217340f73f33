"""The printer for runs on a terminal."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import replace
from typing import TYPE_CHECKING

from core.api.home.events import Event, RunFinished, RunStarted
from core.api.home.runs import RunRecord
from core.api.status import DeploymentStatus, ReportLine
from core.cli.output import PlainPrinter, say
from core.cli.stages.display import Display
from core.cli.stages.lines import address_lines, downtime_lines, live_lines, report_line, run_lines
from core.progress.run_view import RunView, is_notable
from core.support.errors import Trouble

if TYPE_CHECKING:
    from core.api.backend import BackendApi

_REDRAW_SECONDS = 0.25


class TerminalPrinter(PlainPrinter):
    """Implements `StagePrinter`; it redraws only during a run, so questions before one have the terminal."""

    def __init__(self, *, verbose: bool = False) -> None:
        super().__init__()
        self._verbose = verbose
        self._display = Display()
        self._lock = threading.RLock()
        self._environment = ""
        self._run: RunView | None = None
        self._ended: DeploymentStatus | None = None
        self._warned: set[tuple[str, str]] = set()
        self._clock_offset = 0.0

    def line(self, component: str, machine: str, level: str, text: str) -> None:
        about = machine or component
        line = ((self.timed(about, level, text), ""),) if self._verbose else report_line(about, level, text)
        with self._lock:
            self._display.keep([line])

    def event(self, event: Event) -> None:
        with self._lock:
            if isinstance(event, RunStarted):
                self._begin(event)
            if (run := self._run) is None:
                return
            # A server's clock may differ from ours; the event with the least delay gives the best estimate of the
            # offset.
            self._clock_offset = max(self._clock_offset, event.time - time.monotonic())
            self._report(run.apply([event]))
            if isinstance(event, RunFinished):
                run.end(replace(run.deployment, state=event.state, ended=event.time))
                self._finish(run)

    def recorded(self, environment: str, deployment: DeploymentStatus, record: RunRecord) -> None:
        with self._lock:
            self._environment = environment
            self._report(record.lines)
            self._finish(RunView.recorded(deployment, record))

    def leave(self) -> None:
        with self._lock:
            self._run = None
            self._display.erase()

    async def conclude(self, backend: BackendApi) -> None:
        """Print the addresses after a success, and after a failure where the whole report is."""
        ended = self._ended
        if ended is not None and ended.state == "failed" and not self._verbose:
            say(f"`gondolier history {self._environment} {ended.number}` shows the whole report", err=True)
        elif ended is not None and ended.state == "succeeded" and ended.action != "destroy":
            try:
                self._display.keep(address_lines(await backend.environments.endpoints(self._environment)))
            except Trouble as error:
                self.line("", "", "warning", f"cannot read the addresses: {error}")

    def _begin(self, event: RunStarted) -> None:
        self._environment, self._clock_offset = event.environment, event.time - time.monotonic()
        self._run = RunView(DeploymentStatus(event.deployment, event.action, "running", event.time, None, event.owner))
        self._draw(self._run)
        threading.Thread(target=self._redraw, args=[self._run], name="gondolier-stages", daemon=True).start()

    def _redraw(self, run: RunView) -> None:
        # A run goes on without its terminal, and its report is in the database.
        with suppress(OSError):
            while self._run is run:
                time.sleep(_REDRAW_SECONDS)
                self._draw(run)

    def _draw(self, run: RunView) -> None:
        with self._lock:
            if self._run is run:
                now = time.monotonic() + self._clock_offset
                self._display.draw(live_lines(self._environment, run, now, self._display.height))

    def _report(self, lines: Iterable[ReportLine]) -> None:
        for line in lines:
            if self._verbose or (is_notable(line) and (line.about, line.text) not in self._warned):
                self._warned.add((line.about, line.text))
                self.line(line.component, line.target, line.level, line.text)

    def _finish(self, run: RunView) -> None:
        self.leave()
        self._ended = run.deployment
        self._display.keep([*run_lines(self._environment, run, time.time()), *downtime_lines(run), ()])
