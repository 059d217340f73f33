"""The base class of dialogs that ask a question."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import TYPE_CHECKING, ClassVar

from textual.app import ComposeResult
from textual.screen import ScreenResultType

from tui.dialogs.answer import Answer
from tui.dialogs.caution import Caution, FindCaution
from tui.state.key_hints import rebound
from tui.state.shared import SharedState, describe_error
from tui.widgets.background_work import start_worker
from tui.widgets.containers import Scroll
from tui.widgets.dialog import Dialog
from tui.widgets.strip_line import StripLine
from tui.widgets.text import EMPTY, Line, Span, Tone, format_count, wrap_text
from tui.widgets.untrusted_text import plain_title

if TYPE_CHECKING:
    from core.progress.plan_summary import Verb


@dataclass(frozen=True, slots=True)
class Question:
    """A question; with `defaults_to_no`, the focus is on the answer that changes nothing.

    The `summary` of a plan stands above the sentences, and its `warnings` below them, as far as the screen has room.
    """

    title: str
    sentences: Sequence[tuple[str, Tone]]
    yes: str
    no: str = "Cancel"
    defaults_to_no: bool = False
    summary: Mapping[Verb, str] = field(default_factory=dict)
    warnings: Sequence[str] = ()


_FRAME_HEIGHT = 6
"""The lines of a question's frame and answers."""

SUSPEND = "First suspend what would revert the change"
"""The description of the key for `action_suspend`."""


class QuestionScreen(Dialog[ScreenResultType], inherit_bindings=False):
    """The question in a frame; a subclass adds the widgets below it."""

    DEFAULT_CSS = """
    QuestionScreen {
        align: center middle;
        & #dialog {
            width: 70; max-width: 96%; height: auto; max-height: 100%; padding: 1 2 0 2;
            background: $surface; border: round $border-focused;
            border-title-color: $tone-strong; border-title-style: bold;
        }
        & #question { background: $surface; }
        & #buttons { height: auto; margin: 1 0; align-horizontal: right; }
        &.-ascii #dialog { border: ascii $border-focused; }
    }
    """

    AUTO_FOCUS: ClassVar[str | None] = ""

    def __init__(self, shared: SharedState, question: Question, find_caution: FindCaution | None = None) -> None:
        super().__init__()
        self.shared = shared
        self.question = question
        self._find_caution = find_caution
        self._caution: Caution | None = None

    def compose(self) -> ComposeResult:
        with Scroll(id="dialog", can_focus=False) as dialog:
            dialog.border_title = plain_title(self.question.title)
            yield StripLine(self.shared.glyphs, id="question")
            yield from self.compose_body()

    def compose_body(self) -> ComposeResult:
        """Create the fields, and the answers in a container with the ID `buttons`."""
        raise NotImplementedError

    def answers(self, keyed: Iterable[tuple[str, str, str]]) -> ComposeResult:
        """Create answers from keys, titles and IDs."""
        for key, title, name in keyed:
            shown = rebound([(key, title)], self, self.shared.keys)
            yield Answer(self.shared.glyphs, shown[0][0] if shown else "", title, id=name)

    def on_mount(self) -> None:
        self.set_class(self.shared.glyphs.ascii, "-ascii")
        self.query_one("#question", StripLine).show(self._build_lines)
        if self._find_caution is not None:
            start_worker(self, partial(self._warn, self._find_caution), "caution")

    async def _warn(self, find_caution: FindCaution) -> None:
        """Add the warning, if there is one; the question can be answered even if the check fails."""
        try:
            self._show_caution(await find_caution())
        except Exception as error:
            self._show_caution(Caution([f"what manages this is unknown: {describe_error(error)}"]))

    def _show_caution(self, caution: Caution | None) -> None:
        self._caution = caution
        self.query_one("#question", StripLine).show(self._build_lines)

    def action_suspend(self) -> None:
        if self._caution is not None and self._caution.suspend is not None:
            start_worker(self, partial(self._suspend, self._caution.suspend), "caution")

    async def _suspend(self, suspend: Callable[[], Awaitable[str]]) -> None:
        self._show_caution(Caution(["suspending…"]))
        try:
            self._show_caution(Caution([await suspend()]))
        except Exception as error:
            self._show_caution(Caution([describe_error(error)]))

    def _build_lines(self, width: int) -> list[Line]:
        glyphs, sentences = self.shared.glyphs, self.question.sentences
        wrapped = [wrap_text((Span(""),), glyphs.fold(text), width, tone) for text, tone in sentences]
        # The command line stays last.
        command = wrapped.pop() if sentences and sentences[-1][1] == "dim" else []
        lines = [*self._summary_lines(width), *(row for rows in wrapped for row in rows)]
        room = self.app.size.height - _FRAME_HEIGHT - len(lines) - len(command)
        return [*lines, *self._warning_lines(width, room), *command, *self._caution_lines(width)]

    def _warning_lines(self, width: int, room: int) -> list[Line]:
        """Whole warnings, and the number of those that would push the answers off the screen."""
        glyphs, warnings, lines = self.shared.glyphs, self.question.warnings, list[Line]()
        mark = (glyphs.mark("degraded"), Span(" "))
        for number, text in enumerate(warnings):
            wrapped, left = wrap_text(mark, glyphs.fold(text), width, "warn"), len(warnings) - number
            if len(lines) + len(wrapped) + (left > 1) > room:
                rest = f"{format_count(left, 'more warning' if lines else 'warning')} in the plan"
                return [*lines, (*mark, Span(rest, "warn"))]
            lines += wrapped
        return lines

    def _summary_lines(self, width: int) -> list[Line]:
        if not self.question.summary:
            return []
        # Imported late: a console with only a kubeconfig has no plans.
        from tui.dialogs.summary_lines import summary_lines

        return [*summary_lines(self.question.summary, width, self.shared.glyphs), EMPTY]

    def _caution_lines(self, width: int) -> list[Line]:
        """The warning, below an empty line."""
        if self._caution is None:
            return []
        glyphs, lines = self.shared.glyphs, [EMPTY]
        for sentence in self._caution.sentences:
            lines += wrap_text((glyphs.mark("degraded"), Span(" ")), glyphs.fold(sentence), width, "warn")
        if self._caution.suspend is not None:
            key = f"ctrl+s: first suspend {self._caution.suspended}"
            lines += wrap_text((Span("  "),), glyphs.fold(key), width, "text")
        return lines
