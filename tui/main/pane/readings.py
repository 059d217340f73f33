"""Reads the data that an overview needs besides the status, in the background while its tree item is selected."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from typing import TYPE_CHECKING, Generic, TypeVar

from textual.widget import Widget

from core.api.objects import Target
from core.api.status import UsageStatus
from tui.state.live_targets import unhealthy_target
from tui.state.shared import describe_error
from tui.state.tree import TreeLine
from tui.widgets.background_work import start_worker
from tui.widgets.glyphs import FAULTS

if TYPE_CHECKING:
    from core.api.backend import ConsoleApi
    from core.api.home.applications import Profile
    from core.api.home.versions import KnownVersions
    from core.api.jobs import JobRun

S = TypeVar("S")
T = TypeVar("T")

_REFRESH_SECONDS = 15.0
_CURSOR_DELAY = 0.4
"""Seconds before a cluster or machine is asked, so that moving past a line sends it no requests."""

_PASSING_DELAY = 0.05
"""The same for what the home answers."""

_JOBS_SECONDS = 5
"""A new status, such as that after a job's start, has the runs of jobs read again at most so often."""


class Reading(Generic[S, T]):
    """The latest answer about one subject: a `value`, or the `trouble` with it, or neither yet."""

    def __init__(self, read: Callable[[S], Awaitable[T]]) -> None:
        self._read = read
        self._subject: S | None = None
        self._occasion: object = None
        self.value: T | None = None
        self.trouble = ""

    def follow(self, owner: Widget, changed: Callable[[], None], subject: S | None, occasion: object = None) -> None:
        """Keep reading about this subject, starting at once if it or the occasion has changed.

        None stops the reading.
        """
        if subject == self._subject and (subject is None or occasion == self._occasion):
            return
        if subject != self._subject:
            self.value, self.trouble = None, ""
        self._subject, self._occasion = subject, occasion
        start_worker(owner, partial(self._repeat, subject, changed), f"reading {id(self)}")

    async def _repeat(self, subject: S | None, changed: Callable[[], None]) -> None:
        while subject is not None:
            try:
                self.value, self.trouble = await self._read(subject), ""
            except Exception as error:
                self.value, self.trouble = None, describe_error(error)
            changed()
            await asyncio.sleep(_REFRESH_SECONDS)


class Readings:
    """All readings of an overview."""

    def __init__(self, api: ConsoleApi) -> None:
        self._api = api
        self.endpoints = Reading(api.environments.endpoints)
        self.backup = Reading(api.backups.last_backup)
        self.versions: Reading[str, KnownVersions] = Reading(api.versions.known)
        self.diagnosis = Reading(self._diagnose)
        self.containers = Reading(self._measure)
        self.profile = Reading(self._read_profile)
        self.job_runs = Reading(self._read_job_runs)

    def follow(self, owner: Widget, changed: Callable[[], None], line: TreeLine | None) -> None:
        """Read what belongs to this line; a context needs none of it."""
        status = line.environment if line is not None and line.has_document else None
        name = status.environment if status is not None and status.deployed else None
        self.endpoints.follow(owner, changed, name, status and status.status)
        self.backup.follow(owner, changed, name, status and status.status)
        self.versions.follow(owner, changed, name, status and status.status)
        is_broken = line is not None and line.shown_state in FAULTS
        self.diagnosis.follow(owner, changed, unhealthy_target(line) if is_broken else None)
        self.containers.follow(owner, changed, _running_host(line))
        place = _application(line)
        self.profile.follow(owner, changed, place, status and status.status)
        has_jobs = self.profile.value is not None and any(each.jobs for each in self.profile.value.applications)
        occasion = status and (status.status, status.taken // _JOBS_SECONDS)
        self.job_runs.follow(owner, changed, place if has_jobs else None, occasion)

    async def _read_profile(self, place: tuple[str, str]) -> Profile:
        await asyncio.sleep(_PASSING_DELAY)
        return await self._api.applications.profile(*place)

    async def _read_job_runs(self, place: tuple[str, str]) -> Sequence[JobRun]:
        await asyncio.sleep(_CURSOR_DELAY)
        return await self._api.applications.job_runs(*place)

    async def _measure(self, host: tuple[str, str]) -> Sequence[UsageStatus]:
        await asyncio.sleep(_CURSOR_DELAY)
        return await self._api.applications.usage(*host)

    async def _diagnose(self, target: Target) -> str:
        await asyncio.sleep(_CURSOR_DELAY)
        diagnosis = await self._api.diagnosis.explain(target)
        return "" if diagnosis.health == "good" else diagnosis.reason


def _application(line: TreeLine | None) -> tuple[str, str] | None:
    """The environment and the place of a line that has an application's page."""
    if line is None or line.component is None or not (line.has_page and line.environment.deployed):
        return None
    return line.environment.environment, f"{line.component.name}/{line.instance}".rstrip("/")


def _running_host(line: TreeLine | None) -> tuple[str, str] | None:
    """The environment and name of a line's Docker host, if it answers and runs a container."""
    if line is None or line.kind not in ("host", "container") or line.shown_state == "stale":
        return None
    host = line.component
    return (line.environment.environment, host.name) if host and host.ready_replicas else None
