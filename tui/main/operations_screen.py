"""The list of operations on live objects."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Any, ClassVar

from textual.app import App
from textual.binding import Binding, BindingType

from tui.dialogs.choose import Choice, ChooseScreen
from tui.dialogs.confirm import ConfirmScreen
from tui.dialogs.overlay import Overlay
from tui.dialogs.question import Question
from tui.state.operations import Operation, Operations
from tui.state.shared import SharedState
from tui.widgets.background_work import repeat, start_worker
from tui.widgets.glyphs import TONE_OF, Glyphs
from tui.widgets.table_columns import short_age
from tui.widgets.text import EMPTY, Line, Span, Tone, wrap_text


class OperationsScreen(Overlay, inherit_bindings=False):
    """Shows the newest operation first; operations continue when the screen is closed."""

    TITLE_AND_HINT = ("Operations", "K cancels one; esc closes, and they continue")

    DEFAULT_CSS = "OperationsScreen LineView { width: 110; height: 80%; }"

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q", "dismiss", "Back; operations continue", id="operations.close"),
        Binding("K", "cancel", "Cancel an operation", id="operations.cancel"),
    ]

    def __init__(self, shared: SharedState, operations: Operations) -> None:
        super().__init__(shared)
        self._operations = operations

    def on_mount(self) -> None:
        repeat(self, 0.25, self.show)

    def action_cancel(self) -> None:
        start_worker(self, partial(cancel_operation, self.app, self.shared, self._operations), "cancel")

    def build_lines(self, width: int) -> list[Line]:
        return operation_lines(self._operations.all, self.shared.clock(), width, self.shared.glyphs)


async def cancel_operation(app: App[Any], shared: SharedState, operations: Operations) -> None:
    """Cancel the running operation after a question; of several, the one that the user chooses."""
    running = operations.running
    if len(running) > 1:
        choices = [Choice(str(number), operation.title) for number, operation in enumerate(running)]
        chosen = await app.push_screen_wait(ChooseScreen(shared, "Cancel which operation?", choices))
        running = [running[int(number)] for number in chosen or ()]
    for operation in running:
        sentences: list[tuple[str, Tone]] = [("What it has done so far stays; a drained node stays cordoned.", "text")]
        question = Question(f"{operation.title}: cancel it?", sentences, "Cancel it", "Go on", defaults_to_no=True)
        if await app.push_screen_wait(ConfirmScreen(shared, question)):
            operation.cancel()


def operation_lines(operations: Sequence[Operation], now: float, width: int, glyphs: Glyphs) -> list[Line]:
    """Every operation with its messages, the newest operation first."""
    lines = [line for operation in reversed(operations) for line in _operation_lines(operation, now, width, glyphs)]
    return lines or [(Span("no operations yet", "dim"),)]


def _operation_lines(operation: Operation, now: float, width: int, glyphs: Glyphs) -> list[Line]:
    took = short_age((operation.ended if operation.ended is not None else now) - operation.started)
    lines: list[Line] = [
        (glyphs.mark(operation.state), Span(f" {operation.title}", "strong"), Span(f"   {took}", "dim"))
    ]
    for state, text in operation.messages:
        tone = TONE_OF[state] if state != "ready" else "text"
        lines += wrap_text((Span("    "), glyphs.mark(state), Span(" ")), glyphs.fold(text), width, tone)
    return [*lines, EMPTY]
