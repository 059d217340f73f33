"""A dialog with a list from which the user chooses one or several entries."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, ClassVar, TypeVar

from textual.app import App, ComposeResult
from textual.binding import Binding, BindingType
from textual.events import Key

from tui.state.shared import SharedState
from tui.widgets.dialog import Dialog
from tui.widgets.line_list import LineList
from tui.widgets.text import Line, Span, spread
from tui.widgets.untrusted_text import plain_title

T = TypeVar("T")


@dataclass(frozen=True, slots=True)
class Choice:
    """An entry; `note` is shown at the right edge, `key` chooses the entry immediately."""

    value: str
    title: str
    note: str = ""
    key: str = ""


class ChooseScreen(Dialog[list[str] | None], inherit_bindings=False):
    """Returns the chosen values in the order of the list, or None; `on_move` gets the value under the cursor.

    With `chosen`, which holds the initial choice, several entries can be chosen.
    """

    DEFAULT_CSS = """
    ChooseScreen {
        align: center middle;
        & #choices {
            width: 72; max-width: 96%; height: auto; max-height: 80%; padding: 0 1;
            background: $surface; border: round $border-focused;
            border-title-color: $tone-strong; border-title-style: bold;
        }
        &.-ascii #choices { border: ascii $border-focused; }
    }
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q", "cancel", "Back", id="choose.drop"),
        Binding("enter", "confirm", "Confirm", id="choose.take"),
        Binding("space", "choose", "Select or deselect", id="choose.toggle"),
        Binding("asterisk", "choose_all", "Select all or none", id="choose.all"),
    ]

    def __init__(
        self,
        shared: SharedState,
        title: str,
        choices: Sequence[Choice],
        *,
        chosen: frozenset[str] | None = None,
        at: str = "",
        on_move: Callable[[str], None] | None = None,
    ) -> None:
        super().__init__()
        self._shared = shared
        self._title = title
        self._choices = choices
        self._multiple = chosen is not None
        self._chosen = set(chosen or ())
        self._at = at
        self._on_move = on_move

    def compose(self) -> ComposeResult:
        view = LineList(self._shared.glyphs, id="choices")
        view.border_title = plain_title(self._title)
        view.border_subtitle = "space selects, enter confirms" if self._multiple else "enter selects, esc cancels"
        yield view

    def on_mount(self) -> None:
        self.set_class(self._shared.glyphs.ascii, "-ascii")
        self.view.styles.height = min(len(self._choices), 30) + 2
        self.view.show(self._build_lines)
        self.view.cursor = next((number for number, choice in enumerate(self._choices) if choice.value == self._at), 0)
        self.view.focus()

    @property
    def view(self) -> LineList:
        """The list."""
        return self.query_one(LineList)

    def on_line_list_cursor_moved(self) -> None:
        if self._on_move is not None and self._choices:
            self._on_move(self._choices[self.view.cursor].value)

    def on_line_list_line_chosen(self) -> None:
        self.action_choose() if self._multiple else self.action_confirm()

    def on_key(self, event: Key) -> None:
        keyed_choice = next((choice for choice in self._choices if choice.key and choice.key == event.character), None)
        if keyed_choice is not None:
            event.stop()
            self.dismiss([keyed_choice.value])

    def action_cancel(self) -> None:
        self.dismiss(None)

    def action_confirm(self) -> None:
        if not self._choices:
            self.dismiss(None)
        elif self._multiple:
            self.dismiss([choice.value for choice in self._choices if choice.value in self._chosen])
        else:
            self.dismiss([self._choices[self.view.cursor].value])

    def action_choose(self) -> None:
        if self._multiple and self._choices:
            self._chosen ^= {self._choices[self.view.cursor].value}
            self.view.show(self._build_lines)

    def action_choose_all(self) -> None:
        if self._multiple:
            all_values = {choice.value for choice in self._choices}
            self._chosen = set() if self._chosen >= all_values else all_values
            self.view.show(self._build_lines)

    def _build_lines(self, width: int) -> list[Line]:
        return [self._line(choice, width) for choice in self._choices] or [(Span("nothing to choose from", "dim"),)]

    def _line(self, choice: Choice, width: int) -> Line:
        glyphs = self._shared.glyphs
        box = (
            (glyphs.states["ready"] if choice.value in self._chosen else glyphs.states["planned"])
            if self._multiple
            else ""
        )
        prefix = " ".join(part for part in (box, choice.key) if part)
        left: Line = (Span(f"{prefix} " if prefix else "", "key"), Span(glyphs.fold(choice.title)))
        return spread(left, (Span(glyphs.fold(choice.note), "dim"),), width, glyphs.ellipsis)


async def choose_one(app: App[Any], shared: SharedState, title: str, options: Sequence[tuple[Choice, T]]) -> T | None:
    """What belongs to the entry that the user chooses, or to the only one; None without any, or if the user cancels."""
    if len(options) < 2:
        return next((value for _, value in options), None)
    chosen = await app.push_screen_wait(ChooseScreen(shared, title, [choice for choice, _ in options]))
    return next((value for choice, value in options if chosen == [choice.value]), None)
