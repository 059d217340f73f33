"""The base class of pages that list records, and the columns that they share."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from typing import Any, ClassVar, Generic, TypeVar

from textual.binding import Binding, BindingType
from textual.screen import Screen
from textual.worker import get_current_worker

from tui.dialogs.table_page import TablePage
from tui.state.shared import SharedState, describe_error
from tui.widgets.background_work import show_wait, start_opening, start_worker
from tui.widgets.messages import Notice
from tui.widgets.table import Column, Table
from tui.widgets.text import Span

T = TypeVar("T")
R = TypeVar("R")


@dataclass(frozen=True, slots=True)
class Row(Generic[T]):
    key: str
    record: T


def text_column(title: str, text: Callable[[T], str], **options: Any) -> Column[Row[T]]:
    return Column(title, lambda row, now: text(row.record), lambda row: (text(row.record),), **options)


def number_column(title: str, number: Callable[[T], int], **options: Any) -> Column[Row[T]]:
    """A column of numbers that sorts the highest first."""
    return Column(
        title, lambda row, now: str(number(row.record)), lambda row: (-number(row.record),), falling=True, **options
    )


def time_column(title: str, time: Callable[[T], float | None], **options: Any) -> Column[Row[T]]:
    """A column of times that sorts the latest first."""
    return Column(
        title,
        lambda row, now: moment_text(time(row.record)),
        lambda row: (-(time(row.record) or 0),),
        falling=True,
        **options,
    )


def moment_text(time: float | None) -> str:
    try:
        return "unknown" if time is None else f"{datetime.fromtimestamp(time):%Y-%m-%d %H:%M}"
    except (OverflowError, ValueError, OSError):
        # The time may be out of range, because a backup's label is listed without being verified.
        return "unknown"


async def _report_ending(screen: Screen[Any], title: str, change: Awaitable[object]) -> None:
    show_wait(title, can_cancel=False)
    try:
        await change
    except Exception as error:
        screen.post_message(Notice(f"{title}: {describe_error(error)}"))
    else:
        screen.post_message(Notice(f"{title}: done", "ready"))


class ListPage(TablePage[None], Generic[T], inherit_bindings=False):
    """Reads its records when it opens, after each action, and every `INTERVAL` seconds."""

    INTERVAL: ClassVar[float] = 3.0
    EMPTY: ClassVar[str]

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q", "close", "Back", id="records.close"),
        Binding("r", "read", "Reload", id="records.read"),
    ]

    def __init__(self, shared: SharedState, heading: str, table: Table[Row[T]]) -> None:
        super().__init__(shared)
        self._heading, self._table = heading, table
        self._records: Mapping[str, T] = {}
        self._problem = ""

    async def read(self) -> Mapping[str, T]:
        """The records by their keys."""
        raise NotImplementedError

    def on_mount(self) -> None:
        self.show_heading((Span(f" {self._heading}", "title"),))
        self.lines.placeholder = "loading"
        self.lines.show_table(self._table)
        self.action_read()

    def action_read(self) -> None:
        start_worker(self, self._keep_reading, "records")

    async def _keep_reading(self) -> None:
        await self._read()
        while True:
            await asyncio.sleep(self.INTERVAL)
            if self.is_active:
                await self._read()

    async def _read(self) -> None:
        try:
            records, self._problem = await self.read(), ""
        except Exception as error:
            records, self._problem = self._records, describe_error(error)
            self.post_message(Notice(self._problem, holds=lambda: bool(self._problem)))
        self.lines.placeholder = "the list cannot be read" if self._problem else self.EMPTY
        self.lines.update_rows(
            dict.fromkeys(self._records) | {key: Row(key, record) for key, record in records.items()}
        )
        self.lines.rearrange()
        self._records = records

    def attempt(self, title: str, work: Callable[[], Awaitable[object]]) -> None:
        """Start the work of a key in the background, and show its error as a notice."""

        async def reporting() -> None:
            try:
                await work()
            except Exception as error:
                self.show_notice(f"{title}: {describe_error(error)}")
            self.action_read()

        start_opening(self, reporting, title)

    async def carry_out(self, change: Awaitable[R]) -> R:
        """Await a confirmed change; if the page is closed meanwhile, it goes on, and the main screen reports it."""
        task, title, main = asyncio.ensure_future(change), get_current_worker().name, self.app.screen_stack[0]
        try:
            return await asyncio.shield(task)
        except asyncio.CancelledError:
            start_worker(main, partial(_report_ending, main, title, task), title, exclusive=False)
            raise

    def with_marked(self, title: str, work: Callable[[Sequence[T]], Awaitable[object]]) -> None:
        """Attempt work on the marked records, or else on the one under the cursor."""
        if records := [row.record for row in self.lines.chosen]:
            self.attempt(title, partial(work, records))
        else:
            self.show_notice("nothing is selected: the table is empty", "unknown")

    def with_one(self, title: str, work: Callable[[T], Awaitable[object]]) -> None:
        """Like `with_marked`, for work that takes only one record."""
        if (count := len(self.lines.chosen)) > 1:
            self.show_notice(f"{title}: one at a time, {count} are marked", "degraded")
        else:
            self.with_marked(title, lambda records: work(records[0]))
