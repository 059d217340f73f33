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
    from core.api.home.versions import KnownVersions

S = TypeVar("S")
T = TypeVar("T")

_REFRESH_SECONDS = 15.0
_CURSOR_DELAY = 0.4
"""Seconds before a cluster or machine is asked, so that moving past a line sends it no requests."""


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

    async def _measure(self, host: tuple[str, str]) -> Sequence[UsageStatus]:
        await asyncio.sleep(_CURSOR_DELAY)
        return await self._api.applications.usage(*host)

    async def _diagnose(self, target: Target) -> str:
        await asyncio.sleep(_CURSOR_DELAY)
        diagnosis = await self._api.diagnosis.explain(target)
        return "" if diagnosis.health == "good" else diagnosis.reason


def _running_host(line: TreeLine | None) -> tuple[str, str] | None:
    """The environment and name of a line's Docker host, if it answers and runs a container."""
    if line is None or line.kind not in ("host", "container") or line.shown_state == "stale":
        return None
    host = line.component
    return (line.environment.environment, host.name) if host and host.ready_replicas else None
