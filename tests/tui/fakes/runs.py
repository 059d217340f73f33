"""Plans and runs with data instead of an engine behind them."""

from __future__ import annotations

import asyncio
import builtins
from collections.abc import AsyncIterator, Callable, Sequence
from dataclasses import dataclass, field

from core.api.home.runs import DeployedVersion, PlanStep, Preview, RunRecord
from core.api.status import DeploymentStatus, ReportLine
from core.engine.events import Event
from core.engine.step import Loss
from core.support.errors import NotFound, Refusal, Trouble


@dataclass
class FakeRuns:
    """Implements `RunsApi`; `happened` are past events of the live run, `coming` future ones; None ends them."""

    plan: Preview = field(default_factory=lambda: Preview("lab", ()))
    previewed: str | None = None
    happened: builtins.list[Event] = field(default_factory=builtins.list)
    coming: asyncio.Queue[Event | None] = field(default_factory=asyncio.Queue)
    records: dict[int, RunRecord] = field(default_factory=dict)
    deployed: builtins.list[DeploymentStatus] = field(default_factory=builtins.list)
    guard: Callable[[str, str, str], None] = lambda environment, component, action: None
    require: Callable[[str], object] = lambda environment: None
    read_only: set[str] = field(default_factory=set)
    removed: builtins.list[str] = field(default_factory=lambda: ["environment lab has 5 machines: kube-1"])
    failures: dict[str, Trouble] = field(default_factory=dict)
    calls: builtins.list[tuple[object, ...]] = field(default_factory=builtins.list)

    async def losses(self, environment: str, component: str = "", action: str = "") -> Sequence[Loss]:
        self.require(environment)
        return self.plan.losses

    async def deploy(self, environment: str, accepted: Sequence[str] = ()) -> None:
        self._call("deploy", environment, *accepted)
        self._require_writable(environment)

    async def act(self, environment: str, component: str, action: str, accepted: Sequence[str] = ()) -> None:
        self._call("act", environment, component, action, *accepted)
        self._require_writable(environment)
        self.guard(environment, component, action)

    async def action_steps(self, environment: str, place: str, action: str, count: int | None) -> Sequence[PlanStep]:
        self._call("action_steps", environment, place, action, count)
        self.require(environment)
        return self.plan.steps

    async def set_count(
        self, environment: str, place: str, action: str, count: int, accepted: Sequence[str] = ()
    ) -> None:
        self._call("set_count", environment, place, action, count, *accepted)
        self._require_writable(environment)

    async def cancel(self, environment: str) -> None:
        self._call("cancel", environment)
        self._require_live(environment)

    async def pause(self, environment: str) -> None:
        self._call("pause", environment)
        self._require_live(environment)

    async def resume(self, environment: str) -> None:
        self._call("resume", environment)
        self._require_live(environment)

    async def list(self, environment: str) -> builtins.list[DeploymentStatus]:
        self._call("deployments", environment)
        self.require(environment)
        return self.deployed

    async def preview(self, environment: str, document: str | None = None) -> Preview:
        self._call("preview", environment)
        self.previewed = document
        self.require(environment)
        return self.plan

    async def events(self, environment: str) -> AsyncIterator[Event]:
        self._call("events", environment)
        if not self._is_live:
            return
        for event in self.happened:
            yield event
        while (coming := await self.coming.get()) is not None:
            yield coming

    async def record(self, environment: str, number: int) -> RunRecord:
        self._call("record", environment, number)
        self.require(environment)
        if number not in {*self.records, *(run.number for run in self.deployed)}:
            raise NotFound(f"there is no deployment {number} in environment {environment}")
        return self.records.get(number, RunRecord(number, "", (), ()))

    async def component_lines(self, environment: str, component: str) -> Sequence[ReportLine]:
        self._call("component_lines", environment, component)
        return [line for record in self.records.values() for line in record.lines if line.component == component]

    async def versions(self, environment: str, component: str) -> Sequence[DeployedVersion]:
        self._call("versions", environment, component)
        self.require(environment)
        return [DeployedVersion("", 1, {"site": "nginx:1.29"}, 0.0, "ada", 1, is_current=True)]

    async def destroy(self, environment: str) -> None:
        self._call("destroy", environment)
        self.require(environment)

    async def removal(self, environment: str, action: str = "destroy") -> Sequence[str]:
        self._call("removal", environment)
        self._require_writable(environment)
        return self.removed

    async def abandon(self, environment: str) -> str:
        self._call("abandon", environment)
        self._require_writable(environment)
        return f"environment {environment} is forgotten"

    def called(self, name: str) -> builtins.list[tuple[object, ...]]:
        """The calls of this method, in order."""
        return [call for call in self.calls if call[0] == name]

    @property
    def _is_live(self) -> bool:
        return any(run.state == "running" for run in self.deployed)

    def _require_live(self, environment: str) -> None:
        if not self._is_live:
            raise Refusal(f"no run is in progress in environment {environment}")

    def _require_writable(self, environment: str) -> None:
        self.require(environment)
        if environment in self.read_only:
            raise Refusal(f"environment {environment} is read-only")

    def _call(self, *call: object) -> None:
        self.calls.append(call)
        if str(call[0]) in self.failures:
            raise self.failures[str(call[0])]
