"""What replacing versions needs from an environment, and the step that does it."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, replace

from core.engine.step import Change, Loss, Report, Step
from core.model.ports.connections import Unit
from core.model.schema.container import Application
from core.support.errors import Unknown
from core.workloads.versions.copies import Disks
from core.workloads.versions.data import Data
from core.workloads.versions.instances import Installed, Instances
from core.workloads.versions.records import Target, VersionRecord
from core.workloads.versions.replacement import Replacement


@dataclass(frozen=True, slots=True)
class Rollouts:
    """The `record` of each unit's versions, and for how many seconds an application's new version is watched.

    `disks` are those of the machines; a plan asks only one that `answers`.
    `rolling_back` has the units of this run's roll-back.
    """

    record: Callable[[Unit], VersionRecord]
    watch_seconds: Callable[[Application], int]
    disks: Disks
    answers: Callable[[str], bool]
    rolling_back: Mapping[Unit, Target]

    def attempt(self, unit: Unit) -> str:
        """What tells this attempt at a version from an earlier one, whose writes were taken back."""
        trial = self.record(unit).trial
        return trial.copy.stamp if trial and trial.copy else ""

    def replacement(self, unit: Unit, applications: Sequence[Application], instances: Instances) -> Replacement:
        record = self.record(unit)
        data = Data(applications, instances.volumes, self.disks, record)
        return Replacement(instances, record, data, self.rolling_back.get(unit))


@dataclass(frozen=True, slots=True)
class Replacing:
    """Changes the step that installs a unit's version, so that it replaces another one safely.

    `replacement` makes a new one for each attempt. `desired` may generate credentials if its argument says so.
    `is_unfinished` says whether a previous version is kept.
    """

    exists: Callable[[], bool]
    replacement: Callable[[], Replacement]
    desired: Callable[[bool], Awaitable[Installed | None]]
    is_unfinished: Callable[[], Awaitable[bool]]

    def step(self, step: Step) -> Step:
        async def probe() -> Sequence[Change]:
            changes = await step.probe()
            return await self._with_further(changes) if self.exists() else changes

        async def advice() -> Sequence[str]:
            own = await self.replacement().warnings(await self._planned()) if self.exists() else ()
            return [*(await step.advice() if step.advice else ()), *own]

        async def apply(changes: Sequence[Change], report: Report) -> None:
            replacement, desired = self.replacement(), await self.desired(True)
            if desired is not None and await replacement.is_needed(desired):
                await replacement.run(desired, report)
                return
            async with replacement.without_replacing(desired, report):
                await step.apply(changes, report)

        losses = self._losses if self.replacement().takes_data_back else step.losses
        return replace(step, probe=probe, apply=apply, advice=advice, losses=losses)

    def jobs_step(self, step: Step) -> Step:
        """The step of the jobs that precede a version. Those of an earlier version have run in its time."""

        async def probe() -> Sequence[Change]:
            return () if self.replacement().is_roll_back else await step.probe()

        async def apply(changes: Sequence[Change], report: Report) -> None:
            replacement, desired = self.replacement(), await self.desired(True)
            if desired is None or not await replacement.is_needed(desired):
                await step.apply(changes, report)
                return
            async with replacement.before_jobs(desired, report):
                await step.apply(changes, report)

        return replace(step, probe=probe, apply=apply)

    async def _with_further(self, changes: Sequence[Change]) -> list[Change]:
        replacement = self.replacement()
        if not changes and await self.is_unfinished():
            subject = f"the new version of {replacement.instances.title}"
            changes = [Change("wait", subject, after="it has not passed its watch yet")]
        # A renamed pod is created, and has a version to replace all the same.
        is_updated = any(change.action in ("create", "update") for change in changes)
        return [*changes, *await replacement.data_changes(await self._planned() if is_updated else None)]

    async def _planned(self) -> Installed | None:
        try:
            return await self.desired(False)
        except Unknown:
            return None

    async def _losses(self) -> Sequence[Loss]:
        return await self.replacement().losses()
