"""Updates the environments' statuses: connects, lists the environments, follows each one and reconnects."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING

from tui.state.shared import SharedState, describe_error
from tui.state.statuses import EnvironmentStatuses

if TYPE_CHECKING:
    from core.api.backend import ConsoleApi

Connect = Callable[[], "Awaitable[ConsoleApi]"]

LIST_INTERVAL = 5.0
"""Seconds between two readings of the database, in which other processes may add or remove environments."""

_FIRST_DELAY = 1.0
_LONGEST_DELAY = 30.0


class Feeds:
    """Updates the statuses; a lost environment never delays others.

    `changed` is called after each update of the statuses, `notify` with each message for the user,
    `withdraw` with a message that no longer holds, `first` before each reading of the database.
    """

    def __init__(
        self,
        connect: Connect,
        shared: SharedState,
        statuses: EnvironmentStatuses,
        changed: Callable[[], None],
        notify: Callable[[str], None],
        *,
        withdraw: Callable[[str], None] = lambda _: None,
        first: Callable[[], Awaitable[None]] | None = None,
    ) -> None:
        self._connect = connect
        self._shared = shared
        self._statuses = statuses
        self._changed = changed
        self._notify = notify
        self._withdraw = withdraw
        self._first = first
        self._watches: dict[str, asyncio.Task[None]] = {}
        self._wake = asyncio.Event()
        self._error = ""

    async def run(self) -> None:
        """Update the statuses until cancelled."""
        try:
            self._shared.api = await self._connect_with_retries()
            while True:
                if self._first is not None:
                    await self._first()
                await self._list()
                await self._pause(LIST_INTERVAL)
        finally:
            for task in self._watches.values():
                task.cancel()
            await asyncio.gather(*self._watches.values(), return_exceptions=True)
            if self._shared.api is not None:
                await self._shared.api.close()

    def retry(self) -> None:
        """Retry all connections now, and check every environment again."""
        self._wake.set()
        self._wake = asyncio.Event()
        if self._shared.api is not None:
            self._shared.api.environments.refresh()

    async def _connect_with_retries(self) -> ConsoleApi:
        delay = _FIRST_DELAY
        while True:
            try:
                return await self._connect()
            except Exception as error:
                self._error = describe_error(error)
                self._notify(self._error)
            await self._pause(delay)
            delay = min(delay * 2, _LONGEST_DELAY)

    async def _list(self) -> None:
        try:
            added, removed = self._statuses.reload(await self._shared.backend().environments.list())
        except Exception as error:
            self._report_once(describe_error(error))
            return
        self._report_once("; ".join(self._shared.backend().environments.troubles()))
        for name in removed:
            self._watches.pop(name).cancel()
        for name in added:
            self._watches[name] = asyncio.create_task(self._watch(name))
        # Also without changes in the list, because ages in the tree grow.
        self._changed()

    def _report_once(self, text: str) -> None:
        """Report an error of the list once, not each time that it recurs, and withdraw it when it is over."""
        if text and text != self._error:
            self._notify(text)
        elif self._error and not text:
            self._withdraw(self._error)
        self._error = text

    async def _watch(self, name: str) -> None:
        delay = _FIRST_DELAY
        while True:
            trouble = "status updates stopped"
            try:
                async for status in self._shared.backend().environments.changes(name):
                    delay = _FIRST_DELAY
                    self._statuses.receive(status)
                    self._changed()
            except asyncio.CancelledError:
                if _is_cancelled():
                    raise
                trouble = "the connection was closed"
            except Exception as error:
                trouble = describe_error(error)
            self._statuses.mark_stale(name, trouble, self._shared.clock())
            self._changed()
            await self._pause(delay)
            delay = min(delay * 2, _LONGEST_DELAY)

    async def _pause(self, seconds: float) -> None:
        wake = self._wake
        try:
            async with asyncio.timeout(seconds):
                await wake.wait()
        except TimeoutError:
            return


def _is_cancelled() -> bool:
    """Whether the current task itself was cancelled, not something that it was waiting for."""
    task = asyncio.current_task()
    return task is not None and task.cancelling() > 0
