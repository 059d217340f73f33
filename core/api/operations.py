"""Operations on live objects: progress, results and the journal."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import field
from typing import Literal

from core.api.objects import ClusterRef, Target
from core.support.errors import Refusal
from core.support.lazy_dataclasses import dataclass

Level = Literal["info", "warning", "error"]
Result = Literal["running", "succeeded", "failed", "cancelled", "interrupted"]


class Unconfirmed(Refusal):
    """A guardrail asks the user to type `text`; `removed` are the objects that it guards, besides the targets."""

    def __init__(self, title: str, text: str, removed: Sequence[Target] = ()) -> None:
        reason = f", because this removes {removed[0]}" if removed else ""
        super().__init__(f"{title}: a guardrail of the settings asks to type {text} before{reason}")
        self.text = text
        self.removed = removed


@dataclass(frozen=True, slots=True)
class Progress:
    """A progress message; `target` is None if it is about the whole operation."""

    text: str
    level: Level = "info"
    target: Target | None = None


@dataclass(frozen=True, slots=True)
class Finished:
    """The result of an operation: `done` and `failed` count its targets, `text` is a summary.

    `undo` is the id under which it can be undone, "" if it cannot.
    """

    text: str
    done: int
    failed: int
    undo: str = field(default="", compare=False)


@dataclass(frozen=True, slots=True)
class Replaced:
    """The server accepted an edited object; `text` is its new state as YAML, `undo` as in `Finished`."""

    text: str
    undo: str = field(default="", compare=False)


@dataclass(frozen=True, slots=True)
class EditConflict:
    """An edited object was changed by someone else in the meantime.

    `base` is the text that the edit started from, `mine` and `theirs` are both sides as YAML, and `message` is the
    answer of the server. `merged` combines both sides, None if they contradict each other.

    Fields that the server sets (versions, the status) have the values of `theirs` in all texts.
    """

    base: str
    mine: str
    theirs: str
    merged: str | None
    message: str


@dataclass(frozen=True, slots=True)
class JournalEntry:
    """A performed action; `ended` is None while it runs and if its process ended before it ("interrupted").

    Times are in seconds since the epoch; `command` is the equivalent command line.
    """

    id: int
    started: float
    ended: float | None
    user: str
    action: str
    environment: str
    cluster: str
    subject: str
    result: Result
    text: str
    error: str
    command: str
    simulated: bool = False


@dataclass(frozen=True, slots=True)
class JournalQuery:
    """A filter for journal entries: every non-empty field must match; `text` is searched in all texts of an entry."""

    environment: str = ""
    cluster: str = ""
    action: str = ""
    result: Result | None = None
    text: str = ""
    since: float | None = None
    most: int = 1000


@dataclass(frozen=True, slots=True)
class Forward:
    """A port-forward: `local` is a port of the loopback, `pod` its current destination, "" while there is none."""

    id: int
    cluster: ClusterRef
    target: Target
    local: int
    remote: int
    pod: str
    connections: int
    trouble: str = ""

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.local}"
