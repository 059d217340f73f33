"""The confirmation before something is changed or destroyed."""

from __future__ import annotations

from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType

from tui.dialogs.answer import Answer
from tui.dialogs.question import SUSPEND, QuestionScreen
from tui.widgets.containers import SideBySide


class ConfirmScreen(QuestionScreen[bool], inherit_bindings=False):
    """A dialog that returns True only if the user confirms."""

    DEFAULT_CSS = "ConfirmScreen #dialog { width: 64; }"

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("ctrl+s", "suspend", SUSPEND, id="dialog.suspend"),
        Binding("y", "answer(True)", "Yes", id="dialog.yes"),
        Binding("n,escape", "answer(False)", "No", id="dialog.no"),
        Binding("tab,right", "app.focus_next", "Next answer", id="dialog.next"),
        Binding("shift+tab,left", "app.focus_previous", "Previous answer", id="dialog.previous"),
    ]

    def compose_body(self) -> ComposeResult:
        with SideBySide(id="buttons"):
            yield from self.answers((("n", self.question.no, "no"), ("y", self.question.yes, "yes")))

    def on_mount(self) -> None:
        self.query_one("#no" if self.question.defaults_to_no else "#yes", Answer).focus()

    def on_answer_pressed(self, event: Answer.Pressed) -> None:
        event.stop()
        self.dismiss(event.answer.id == "yes")

    def action_answer(self, answer: bool) -> None:
        self.dismiss(answer)
