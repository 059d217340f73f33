"""Messages that several widgets send."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from textual.message import Message

from tui.widgets.glyphs import State

if TYPE_CHECKING:
    from core.api.tables import LiveRow, TableQuery


@dataclass
class Notice(Message):
    """A notice for the user, which disappears as soon as it no longer `holds`; a `lasting` one does not expire."""

    text: str
    state: State = "failed"
    holds: Callable[[], bool] | None = None
    lasting: bool = False


@dataclass
class Copy(Message):
    """Asks the app to copy a text and to say how that went; the notice starts with `reason` and names `subject`."""

    text: str = field(repr=False)
    subject: str
    reason: str = ""


class SelectionChanged(Message):
    """The selection, the marks or the permissions changed, so the available actions may differ."""


@dataclass
class ObjectOpened(Message):
    """The user opened a live object that contains no other objects."""

    row: LiveRow


@dataclass
class TableRefused(Message):
    """A table cannot be opened, for example because its kind does not exist."""

    query: TableQuery


@dataclass
class BookmarkRequested(Message):
    """The user wants to bookmark a table, as the command that shows it."""

    command: str


@dataclass
class ViewOpening(Message):
    """Something is being opened, for which the next keys are meant; they wait while `is_pending` is true."""

    is_pending: Callable[[], bool]


@dataclass
class ThemeChosen(Message):
    """The user chose a theme, which is already active."""

    name: str
