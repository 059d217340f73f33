"""A dialog with fields for the arguments or the confirmation of an action."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType

from tui.dialogs.answer import Answer
from tui.dialogs.caution import FindCaution
from tui.dialogs.field_line import FieldLine
from tui.dialogs.form import Field, LoadSuggestions, Value, values
from tui.dialogs.question import SUSPEND, Question, QuestionScreen
from tui.state.shared import SharedState
from tui.widgets.background_work import start_worker
from tui.widgets.containers import Scroll, SideBySide
from tui.widgets.strip_line import StripLine
from tui.widgets.text import EMPTY, Span

_YES_FROM_NO = "tab, enter"


class AskScreen(QuestionScreen[dict[str, Value] | None], inherit_bindings=False):
    """Returns the values of the fields once all of them are valid, or None.

    `load_suggestions` fills in fields while the dialog is already open.
    """

    DEFAULT_CSS = """
    AskScreen {
        & #dialog { width: 76; }
        & #about { margin-top: 1; height: 2; background: $surface; }
        & #fields { height: auto; max-height: 20; margin-top: 1; background: $surface; }
    }
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("ctrl+s", "suspend", SUSPEND, id="ask.suspend"),
        Binding("escape", "cancel", "Cancel", id="ask.drop"),
        Binding("tab,right,down", "app.focus_next", "Next field", id="ask.next"),
        Binding("shift+tab,left,up", "app.focus_previous", "Previous field", id="ask.before"),
    ]

    def __init__(
        self,
        shared: SharedState,
        question: Question,
        fields: Sequence[Field],
        load_suggestions: LoadSuggestions | None = None,
        find_caution: FindCaution | None = None,
    ) -> None:
        super().__init__(shared, question, find_caution)
        self._fields = fields
        self._load_suggestions = load_suggestions

    def compose_body(self) -> ComposeResult:
        glyphs = self.shared.glyphs
        with Scroll(id="fields", can_focus=False):
            for field in self._fields:
                yield FieldLine(field, glyphs)
        yield StripLine(glyphs, id="about")
        with SideBySide(id="buttons"):
            yield from self.answers((("esc", self.question.no, "no"), (_YES_FROM_NO, self.question.yes, "yes")))

    def on_mount(self) -> None:
        if not self.question.defaults_to_no:
            self.lines[0].focus_input()
        elif self.first_invalid is not None:
            # Focus the invalid field: until it is filled in, Enter confirms nothing.
            self.first_invalid.focus_input()
        else:
            self.query_one("#no", Answer).focus()
        if self._load_suggestions is not None:
            start_worker(self, partial(self._suggest, self._load_suggestions), "suggest")

    @property
    def lines(self) -> list[FieldLine]:
        """The fields."""
        return list(self.query(FieldLine))

    @property
    def first_invalid(self) -> FieldLine | None:
        """The first field with an invalid text."""
        return next((line for line in self.lines if line.problem), None)

    def on_descendant_focus(self) -> None:
        """Update the keys shown on "yes". Enter chooses the focused answer, so from "no" it takes one more key."""
        on_no = self.focused is not None and self.focused.id == "no"
        self.query_one("#yes", Answer).show_key(_YES_FROM_NO if on_no else "enter")

    def on_field_line_focused(self, event: FieldLine.Focused) -> None:
        event.stop()
        self._show_about(event.line)

    def on_field_line_changed(self, event: FieldLine.Changed) -> None:
        event.stop()
        # Each field also reports its initial text.
        if event.line.has_focus_within:
            self._show_about(event.line)

    def on_field_line_submitted(self, event: FieldLine.Submitted) -> None:
        event.stop()
        invalid = self.first_invalid
        if invalid is not None and not invalid.text and not invalid.has_focus_within:
            # The user has not been there yet.
            invalid.focus_input()
        else:
            self._submit()

    def on_answer_pressed(self, event: Answer.Pressed) -> None:
        event.stop()
        if event.answer.id == "yes":
            self._submit()
        else:
            self.dismiss(None)

    def action_cancel(self) -> None:
        self.dismiss(None)

    async def _suggest(self, load_suggestions: LoadSuggestions) -> None:
        suggestions = {field.name: field for field in await load_suggestions()}
        for line in self.lines:
            if line.field.name in suggestions:
                line.suggest(suggestions[line.field.name])
                if line.has_focus_within:
                    self._show_about(line)

    def _submit(self) -> None:
        if self.first_invalid is not None:
            self.first_invalid.reject()
            self._show_about(self.first_invalid)
            return
        self.dismiss(values(self._fields, {line.field.name: line.text for line in self.lines}))

    def _show_about(self, line: FieldLine) -> None:
        glyphs, problem = self.shared.glyphs, line.shown_problem
        field = line.field
        choices = f" (space: {', '.join(field.choices)})" if field.choices else ""
        choices = " (space: yes, no)" if field.kind == "flag" else choices
        about = (Span(glyphs.fold((field.help + choices).strip()), "dim"),) if field.help or choices else EMPTY
        wrong = (glyphs.mark("failed"), Span(f" {glyphs.fold(problem)}", "bad")) if problem else EMPTY
        self.query_one("#about", StripLine).show_lines([about, wrong])
