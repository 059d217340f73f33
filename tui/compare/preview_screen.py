"""The page that shows what an undo or an apply would change, and asks whether to do it."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Iterable, Sequence
from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.widget import Widget

from core.api.live.writing import ObjectChange, WritePreview
from core.support.spelling import listed
from tui.compare.aligned import DiffRow, align, unified, with_parents
from tui.compare.lines import difference_lines
from tui.dialogs.page import Page
from tui.state.shared import SharedState, describe_error
from tui.terminal.saving import save
from tui.widgets.line_list import LineList
from tui.widgets.text import EMPTY, Line, Span, Tone, wrap_text

_WORDS: dict[str, tuple[str, Tone]] = {
    "create": ("Creates", "good"),
    "change": ("Changes", "strong"),
    "delete": ("Deletes", "bad"),
    "keep": ("Leaves", "dim"),
}

_MOST_ROWS = 3000
"""Further objects are only named, because laying out their lines would delay each key."""


class PreviewScreen(Page[bool], inherit_bindings=False):
    """Returns True if the user agrees. The reason against it and the warnings come first, then each object's lines."""

    NAME = "preview"

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("y", "agree", "Make these changes", id="preview.yes"),
        Binding("escape,q,n", "close", "Back", id="preview.close"),
        Binding("S,ctrl+s", "save", "Save the differences", id="preview.save"),
    ]

    def __init__(
        self, shared: SharedState, title: str, verb: str, preview: WritePreview, rows: Sequence[Sequence[DiffRow]]
    ) -> None:
        super().__init__(shared)
        self._title, self._verb, self._preview = title, verb, preview
        self._objects = list(zip(preview.changes, rows, strict=True))

    @classmethod
    async def of(cls, shared: SharedState, title: str, verb: str, preview: WritePreview) -> PreviewScreen:
        """The page for a preview; `verb` names what `y` does."""
        return cls(shared, title, verb, preview, await asyncio.to_thread(list, map(_rows, preview.changes)))

    def body(self) -> Iterable[Widget]:
        yield LineList(self.shared.glyphs, id="preview").add_class("page-body")

    def keys(self, width: int) -> Line:
        agree = [] if self._preview.refusal else [("y", self._verb)]
        return self.hint_line([*agree, ("S", "Save"), ("esc", "Back")], width)

    def on_mount(self) -> None:
        counts = Counter(change.verb for change in self._preview.changes)
        summary = ", ".join(f"{_WORDS[verb][0].lower()} {count}" for verb, count in counts.items())
        title = Span(f" {self.shared.glyphs.fold(self._title)}", "title")
        self.show_heading((title, Span(f"   {summary}" if counts.total() > 1 else "", "dim")))
        self.query_one(LineList).focus().show(self._build_lines)

    def action_agree(self) -> None:
        if self._preview.refusal:
            self.show_notice(f"{self._verb}: {self._preview.refusal}", "degraded")
        else:
            self.dismiss(True)

    def action_save(self) -> None:
        lines = [line for change, rows in self._objects for line in (f"=== {change.target}", *unified(rows))]
        try:
            self.show_notice(f"saved: {save(self._title, 'diff', self.shared.clock(), lines)}", "ready")
        except Exception as error:
            self.show_notice(describe_error(error))

    def _build_lines(self, width: int) -> list[Line]:
        lines = self._cautions(width)
        # What is lost must not stand below a long list of what is not.
        for change, rows in sorted(self._objects, key=lambda pair: (pair[0].verb == "keep", pair[0].verb != "delete")):
            word, tone = _WORDS[change.verb]
            lines += [EMPTY] if lines and (rows or change.verb != "keep") else []
            lines.append((Span(f"{word} ", tone), Span(self.shared.glyphs.fold(str(change.target)), "title")))
            lines += difference_lines(rows, width, self.shared.glyphs) if len(lines) < _MOST_ROWS else []
        return lines

    def _cautions(self, width: int) -> list[Line]:
        glyphs, refusal = self.shared.glyphs, self._preview.refusal
        lines = wrap_text((glyphs.mark("failed"), Span(" ")), glyphs.fold(refusal), width, "bad") if refusal else []
        for warning in _warnings(self._preview.changes):
            lines += wrap_text((glyphs.mark("degraded"), Span(" ")), glyphs.fold(warning), width, "warn")
        return lines


def _warnings(changes: Sequence[ObjectChange]) -> list[str]:
    """Each warning once, after the objects that it is about."""
    about: dict[str, list[str]] = {}
    for change in changes:
        for warning in change.warnings:
            about.setdefault(warning, []).append(str(change.target))
    return [f"{listed(names)}: {warning}" for warning, names in about.items()]


def _rows(change: ObjectChange) -> list[DiffRow]:
    return with_parents(align(change.before, change.after)) if change.verb != "keep" else []
