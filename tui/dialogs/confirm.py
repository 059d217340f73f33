"""The confirmation before something is changed or destroyed."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from functools import partial
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType

from tui.dialogs.answer import Answer
from tui.dialogs.caution import FindCaution
from tui.dialogs.question import SUSPEND, Question, QuestionScreen
from tui.state.shared import SharedState
from tui.widgets.background_work import start_worker
from tui.widgets.containers import Scroll, SideBySide
from tui.widgets.strip_line import StripLine


class ConfirmScreen(QuestionScreen[bool], inherit_bindings=False):
    """A dialog that returns True only if the user confirms.

    With `complete`, it can only be cancelled until that has returned the whole question; its `error` closes the dialog.
    """

    DEFAULT_CSS = "ConfirmScreen { & #dialog { width: 64; } &.-planned #dialog { width: 76; } }"

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("ctrl+s", "suspend", SUSPEND, id="dialog.suspend"),
        Binding("y", "answer(True)", "Yes", id="dialog.yes"),
        Binding("n,escape", "answer(False)", "No", id="dialog.no"),
        Binding("tab,right", "app.focus_next", "Next answer", id="dialog.next"),
        Binding("shift+tab,left", "app.focus_previous", "Previous answer", id="dialog.previous"),
        Binding("down", "read_on(3)", "Scroll a long question down", id="dialog.down"),
        Binding("up", "read_on(-3)", "Scroll a long question up", id="dialog.up"),
    ]

    def __init__(
        self,
        shared: SharedState,
        question: Question,
        find_caution: FindCaution | None = None,
        *,
        complete: Callable[[], Awaitable[Question]] | None = None,
    ) -> None:
        super().__init__(shared, question, find_caution)
        self._complete = complete
        self.error: Exception | None = None
        self.set_class(bool(complete or question.summary), "-planned", update=False)

    def compose_body(self) -> ComposeResult:
        with SideBySide(id="buttons"):
            yield from self.answers([("n", self.question.no, "no")])
            yield from self._yes() if self._complete is None else ()

    def _yes(self) -> ComposeResult:
        return self.answers([("y", self.question.yes, "yes")])

    def on_mount(self) -> None:
        self._focus_default()
        if self._complete is not None:
            start_worker(self, partial(self._await_question, self._complete), "question")

    def _focus_default(self) -> None:
        # A question that is too long for the screen is read from its beginning.
        self.query_one("#no" if self.question.defaults_to_no else "#yes", Answer).focus(scroll_visible=False)

    async def _await_question(self, complete: Callable[[], Awaitable[Question]]) -> None:
        try:
            self.question = await complete()
        except Exception as error:
            self.error = error
            self.dismiss(False)
            return
        self.query_one("#question", StripLine).show(self._build_lines)
        await self.query_one("#buttons").mount_all(self._yes())
        self._complete = None
        self._focus_default()

    def action_read_on(self, lines: int) -> None:
        self.query_one(Scroll).scroll_relative(y=lines, animate=False)

    def on_answer_pressed(self, event: Answer.Pressed) -> None:
        event.stop()
        self.dismiss(event.answer.id == "yes")

    def action_answer(self, answer: bool) -> None:
        if not answer or self._complete is None:
            self.dismiss(answer)
