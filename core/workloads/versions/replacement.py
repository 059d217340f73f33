"""Replaces a version so that a bad one never costs the running one: keep, try out, copy, start, watch, or go back.

What is kept of the previous version lies where it runs, and marks the replacement as unfinished. So the run after an
interrupted one goes on with it.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass

from msgspec.structs import replace

from core.agent.common.quantities import size_text
from core.engine.step import Change, Loss, Report
from core.model.schema.image_names import full_name
from core.support.deadlines import awaiting_turn
from core.support.errors import Transient, Trouble
from core.workloads.versions.data import Data, moment
from core.workloads.versions.instances import Installed, Instances
from core.workloads.versions.pins import Pins
from core.workloads.versions.records import Copy, Target, Trial, Version, VersionRecord
from core.workloads.versions.watch import BadVersion

_NO_FALLBACK = "it stays, as the version before it has never been ready"


@dataclass(slots=True)
class Replacement:
    """The replacement of one unit's version. `target` is given in a roll-back."""

    instances: Instances
    record: VersionRecord
    data: Data
    target: Target | None = None
    _awaits_previous: bool = False
    _may_have_served: bool = True

    @property
    def is_roll_back(self) -> bool:
        """Whether this is a roll-back, or a deployment that finishes one."""
        return self.target is not None or self.record.returns_to is not None

    @property
    def takes_data_back(self) -> bool:
        """Whether this roll-back takes the kept copy, or an interrupted one was to take it."""
        return self.target.takes_data if self.target else self.record.requested_copy is not None

    async def data_changes(self, desired: Installed | None) -> list[Change]:
        """For a plan: the copies that are made, and the one that is taken back."""
        copies = await self.data.planned_copies() if await self._gets_new_image(desired) else ()
        changes = [
            Change(
                "create",
                f"copy of {volume.title}",
                after=f"{size_text(size)}; {self.instances.title} is stopped for the last changes",
            )
            for volume, size in copies
        ]
        if copy := self._copy_to_take() or await self._half_taken_copy():
            changes.append(
                Change("update", f"contents of {' and '.join(copy.claims)}", after=f"as of {moment(copy.time)}")
            )
        return changes

    async def warnings(self, desired: Installed | None) -> list[str]:
        lasting = [
            f"job {job} is not undone: what it has changed in other applications, such as a database's schema, stays"
            for job in (self.target.jobs if self.target else ())
        ]
        return [*lasting, *(await self.data.warnings() if await self._gets_new_image(desired) else ())]

    async def losses(self) -> Sequence[Loss]:
        """What an interrupted roll-back loses was accepted, unless the application runs and may have written more."""
        if (copy := self._copy_to_take()) is None:
            return ()
        losses = await self.data.losses(copy)
        return () if self.target is None and await self.instances.is_stopped() else losses

    async def keep_running_version(self) -> None:
        """Make sure that the last good version is kept, before anything of it changes."""
        installed, previous = await asyncio.gather(self.instances.installed(), self.instances.previous())
        if installed is None:
            return
        if previous is not None:
            if installed.digest == previous.digest or not await self.instances.has_passed():
                return
            # The version of an interrupted replacement has turned out well.
            await self._accept()
        self.record.note_unrecorded(installed.digest, installed.images)
        Pins(self.record).remember(await self.instances.digests())
        await self._drop_trial()
        await self.instances.keep()

    async def is_needed(self, desired: Installed) -> bool:
        """Whether there is another version to replace."""
        present = await asyncio.gather(self.instances.installed(), self.instances.previous())
        return any(version and version.digest != desired.digest for version in present)

    @asynccontextmanager
    async def without_replacing(self, desired: Installed | None, report: Report) -> AsyncIterator[None]:
        """Around a change that replaces no version: a first installation, a scaling, or one that was called off."""
        is_new = await self.instances.installed() is None
        with awaiting_turn():
            await self._finish_taking_back(report)
            await self._take_kept_copy(report)
        yield
        if desired is not None and is_new:
            self.record.accept(self._with_pins(self.record.new_version(desired.digest, desired.images)))
        await self._drop_trial()
        await self.instances.forget_previous()

    async def run(self, desired: Installed, report: Report) -> None:
        """Replace the version.

        Raises:
            Trouble: the new version has failed; the message says what runs now, and has the last log lines.
        """
        with awaiting_turn():
            try:
                await self._prepare(desired, report)
                if trial := self.record.trial:
                    self.record.set_trial(replace(trial, has_started=True))
                await self.instances.start(report)
            except BadVersion as failure:
                raise await self._recover(failure, report) from None
            await self._accept()
        report(f"{self.instances.title}: the new version has replaced the previous one")

    @asynccontextmanager
    async def before_jobs(self, desired: Installed, report: Report) -> AsyncIterator[None]:
        """Around the jobs that precede a version. They have its volumes, so the copy comes first."""
        self._awaits_previous = await self.instances.serves()
        try:
            if any(application.exclusive_claims for application in self.data.applications):
                with awaiting_turn():
                    await self._prepare(desired, report)
            yield
        except Transient:
            raise
        except Trouble as trouble:
            with awaiting_turn():
                if isinstance(trouble, BadVersion):
                    raise await self._recover(trouble, report) from None
                report(f"{self.instances.title}: {await self._go_back(report)}", "warning")
            raise

    async def _recover(self, failure: BadVersion, report: Report) -> Trouble:
        """Go back if that is of use; returns the error of the run."""
        trial = self.record.trial
        outcome = (
            _NO_FALLBACK if trial and trial.has_started and not trial.has_fallback else await self._go_back(report)
        )
        what = "\n".join([f"{self.instances.title}: {failure.what}; {outcome}", *failure.details])
        return Trouble(what, where=self.instances.where, fix=failure.fix)

    async def _prepare(self, desired: Installed, report: Report) -> None:
        await self._finish_taking_back(report)
        installed = await self.instances.installed()
        is_installed = installed is not None and installed.digest == desired.digest
        if not is_installed:
            await self.keep_running_version()
        trial = await self._begin_trial(desired)
        if not is_installed:
            await self.instances.try_out(report)
        if await self._needs_copy(desired, trial, is_installed=is_installed):
            await self._copy(trial, report)
        await self._take_kept_copy(report)

    async def _begin_trial(self, desired: Installed) -> Trial:
        """A trial that follows an unfinished one has the same version to go back to, and the same copy."""
        trial, version = self.record.trial, self.record.new_version(desired.digest, desired.images)
        is_serving = await self.instances.serves()
        self._awaits_previous = is_serving or (trial is not None and trial.has_fallback)
        self._may_have_served = trial is not None and trial.has_started
        if trial is None:
            # What a version that does not work has made of its data is worth less than an older copy of it.
            kept, old = self.record.kept_copy, await self._old_version()
            is_suspect = not is_serving and kept is not None and old is not None and kept.written_by(old.images)
            trial = Trial(version, is_serving or self.record.has_worked, is_suspect or bool(self.record.returns_to))
        self.record.set_trial(
            trial := trial if trial.version.digest == desired.digest else replace(trial, version=version)
        )
        return trial

    async def _needs_copy(self, desired: Installed, trial: Trial, *, is_installed: bool) -> bool:
        if trial.copy is not None:
            return not (trial.has_started or await self.instances.is_stopped())
        return not (trial.has_started and is_installed) and await self._gets_new_image(desired)

    async def _gets_new_image(self, desired: Installed | None) -> bool:
        old = await self._old_version() if desired and any(each.volumes for each in self.data.applications) else None
        return old is not None and desired is not None and not self._bytes_of(desired) <= self._bytes_of(old)

    def _bytes_of(self, version: Installed) -> set[str]:
        """Two names of one image count as the same, except in a rollback, where a tag may get its earlier digest."""
        pins = Pins(None if self.is_roll_back else self.record)
        return {full_name(pins.pinned(image)) for image in version.images.values()}

    def _with_pins(self, version: Version) -> Version:
        return replace(version, pins=Pins(self.record).of(version.images.values()))

    async def _old_version(self) -> Installed | None:
        return await self.instances.previous() or await self.instances.installed()

    async def _copy(self, trial: Trial, report: Report) -> None:
        old, volumes = (
            await self._old_version(),
            await self.data.make_room(report, may_displace=not trial.keeps_older_copy),
        )
        self.record.set_trial(replace(trial, copy=None))
        if old is None or not volumes:
            return
        try:
            await self.data.begin_copy(volumes)
            await self.instances.stop(report)
            self.record.set_trial(replace(trial, copy=await self.data.copy(volumes, old.images, report)))
        except Transient:
            raise
        except Trouble as trouble:
            fix = "free up disk space, or give the claim `keep_copy: false`"
            raise BadVersion(f"its data cannot be copied: {trouble.what}", fix=fix) from None
        self._may_have_served = False

    def _copy_to_take(self) -> Copy | None:
        return self.record.kept_copy if self.takes_data_back else None

    async def _take_kept_copy(self, report: Report) -> None:
        if copy := self._copy_to_take():
            await self.instances.stop(report)
            await self.data.take_back(copy, report)

    async def _half_taken_copy(self) -> Copy | None:
        """Once something has started the application again, its data is no longer ours to replace."""
        copy = self.record.half_taken_copy
        return copy if copy and await self.instances.is_stopped() else None

    async def _finish_taking_back(self, report: Report) -> None:
        if copy := await self._half_taken_copy():
            await self.data.take_back(copy, report)
        self.record.begin_taking_back(None)

    async def _accept(self) -> None:
        if trial := self.record.trial:
            is_roll_back = bool(self.record.returns_to)
            await self._settle_copy(trial)
            self.record.accept(self._with_pins(replace(trial.version, was_watched=True)))
            if is_roll_back or trial.copy is not None:
                self.record.offer_kept_copy()
        await self.instances.forget_previous()

    async def _drop_trial(self) -> None:
        """End a trial that has not passed; if it has touched the data, a roll-back may still take its copy."""
        if trial := self.record.trial:
            await self._settle_copy(trial)
            if trial.copy is not None:
                self.record.offer_kept_copy()
            self.record.set_trial(None)

    async def _settle_copy(self, trial: Trial) -> None:
        if trial.copy is not None:
            await (self.data.discard if trial.keeps_older_copy else self.data.keep)(trial.copy)

    async def _go_back(self, report: Report) -> str:
        """Returns what runs afterwards, and on which data."""
        report(f"{self.instances.title}: the new version has failed; going back to the previous one", "warning")
        about_data = await self._undo_writes(report)
        await self.instances.bring_back(report)
        await self._drop_trial()
        problem = await self.instances.wait_for_previous() if self._awaits_previous else "it was not ready before"
        await self.instances.forget_previous()
        if problem:
            return f"the previous version is back{about_data}, but {problem}"
        return f"the previous version goes on serving{about_data}"

    async def _undo_writes(self, report: Report) -> str:
        """Take the data back if it is certain that no client has written to it since its copy."""
        if (trial := self.record.trial) is None or trial.copy is None:
            return ""
        if self._may_have_served or self.instances.may_have_served:
            place = "/".join(filter(None, (self.record.environment, *self.record.unit)))
            return f" (with the data as the new one has left it; `gondolier rollback {place}` takes a copy back)"
        await self.instances.stop(report)
        await self.data.take_back(trial.copy, report)
        return ", with its data"
