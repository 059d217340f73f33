"""Operations on live objects, with their messages, kept until the console is closed."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field

from core.api.live.clusters import Arguments, LiveApi
from core.api.objects import Target
from core.api.operations import Finished, Progress
from tui.state.key_hints import key_of
from tui.widgets.glyphs import State


@dataclass(slots=True)
class Operation:
    """An action on live objects; `messages` have a state each, `state` is that of the whole operation."""

    title: str
    started: float
    state: State = "working"
    messages: list[tuple[State, str]] = field(default_factory=list)
    ended: float | None = None
    undo: str = ""
    """The id under which it can be undone."""
    limit: asyncio.Timeout | None = None
    """What interrupts it while it runs."""

    def cancel(self) -> None:
        """Stop the operation, unless it has ended."""
        if self.ended is None and self.limit is not None and not self.limit.expired():
            self.limit.reschedule(0)

    @property
    def latest_message(self) -> str:
        """The latest message."""
        return self.messages[-1][1] if self.messages else self.title

    @property
    def notice(self) -> str:
        """The title and the latest message, which name the object only once."""
        action, _, subject = self.title.partition(": ")
        if not self.messages:
            return self.title
        message = self.latest_message.removeprefix(f"{action}: ")
        return f"{action if subject in message else self.title}: {message}"

    def add_message(self, state: State, text: str) -> None:
        """Add a message."""
        self.messages.append((state, text))

    def end(self, state: State, text: str, now: float) -> None:
        """Finish the operation with a last message."""
        self.state, self.ended = state, now
        self.add_message(state, text)


def with_undo_key(text: str, undo: str, keys: Mapping[str, str]) -> str:
    """The notice of an action, which offers its undo if it has one."""
    return f"{text} – {key_of('app.undo', 'ctrl+u', keys)} undoes it" if undo else text


_CANCELLED = "cancelled; what it has done so far stays"
_STATES: dict[str, State] = {"info": "ready", "warning": "degraded", "error": "failed"}


class Operations:
    """All operations of this console, the newest last; `changed` is called after each new message."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self.all: list[Operation] = []
        self.changed: Callable[[Operation], None] = lambda operation: None
        self._clock = clock

    @property
    def running(self) -> list[Operation]:
        """The unfinished operations."""
        return [operation for operation in self.all if operation.ended is None]

    async def perform(
        self, live: LiveApi, title: str, action: str, targets: Sequence[Target], arguments: Arguments
    ) -> Operation:
        """Perform an action and record its messages; an error ends the operation and is not raised."""
        from tui.state.shared import describe_error

        operation = Operation(title, self._clock())
        self.all.append(operation)
        self.changed(operation)
        try:
            async with asyncio.timeout(None) as operation.limit:
                async for update in live.perform(action, targets, arguments):
                    self._record(operation, update)
        except asyncio.CancelledError:
            operation.end("degraded", _CANCELLED, self._clock())
            self.changed(operation)
            raise
        except Exception as error:
            if operation.limit is not None and operation.limit.expired():
                operation.end("degraded", _CANCELLED, self._clock())
            else:
                operation.end("failed", describe_error(error), self._clock())
        if operation.ended is None:
            operation.end("unknown", "finished without reporting a result", self._clock())
        self.changed(operation)
        return operation

    def _record(self, operation: Operation, update: Progress | Finished) -> None:
        if isinstance(update, Finished):
            operation.undo = update.undo
            operation.end("failed" if update.failed else "ready", update.text, self._clock())
            return
        about = f"{update.target.name}: " if update.target is not None else ""
        operation.add_message(_STATES[update.level], about + update.text)
        self.changed(operation)
