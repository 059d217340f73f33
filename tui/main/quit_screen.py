"""The question when the user leaves the console during a run."""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar, Literal

from textual.app import ComposeResult
from textual.binding import Binding, BindingType

from tui.dialogs.answer import Answer
from tui.dialogs.question import Question, QuestionScreen
from tui.state.shared import SharedState
from tui.widgets.containers import Stack

QuitChoice = Literal["stay", "run", "stop"]

_ANSWERS = (
    ("y", "Leave, and continue the run in the background", "run"),
    ("s", "Cancel the run, then leave", "stop"),
    ("n", "Stay", "stay"),
)


class QuitScreen(QuestionScreen[QuitChoice], inherit_bindings=False):
    """Ends with "run" to leave the runs going, "stop" to cancel them first, or "stay"."""

    DEFAULT_CSS = "QuitScreen #buttons { align-horizontal: left; }"

    AUTO_FOCUS: ClassVar[str | None] = "#run"

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("y", "answer('run')", "Leave, and continue the run", id="leave.run"),
        Binding("s", "answer('stop')", "Cancel the run, then leave", id="leave.stop"),
        Binding("n,escape", "answer('stay')", "Stay", id="leave.stay"),
        Binding("tab,down", "app.focus_next", "Next answer", id="leave.next"),
        Binding("shift+tab,up", "app.focus_previous", "Previous answer", id="leave.before"),
    ]

    def __init__(self, shared: SharedState, running: Sequence[str]) -> None:
        text = (
            f"A run is in progress in {', '.join(running)}. It has its own process and can continue without the "
            "console; start `gondolier` again, from any terminal, to follow it. If you cancel it, it finishes the "
            "current steps, starts no others and reports what is incomplete."
        )
        super().__init__(shared, Question("Leave the console?", [(text, "text")], ""))

    def compose_body(self) -> ComposeResult:
        with Stack(id="buttons"):
            yield from self.answers(_ANSWERS)

    def on_answer_pressed(self, event: Answer.Pressed) -> None:
        event.stop()
        self.action_answer(event.answer.id or "stay")

    def action_answer(self, answer: str) -> None:
        self.dismiss(answer)  # type: ignore[arg-type]
