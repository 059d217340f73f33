"""The command palette, in which the user finds any action or command by typing."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from textual.fuzzy import Matcher

from tui.dialogs.search import SearchDialog
from tui.state.shared import SharedState
from tui.widgets.strip_line import StripLine
from tui.widgets.text import Line, Span, spread, wrap_text


@dataclass(frozen=True, slots=True)
class Entry:
    """An action or command of the palette, which applies to `target`.

    A search also matches its `command` and `id`. If it has a `refusal`, `run` only reports that.
    """

    title: str
    run: Callable[[], object]
    id: str
    key: str = ""
    target: str = ""
    command: str = ""
    refusal: str = ""


def find_entries(entries: Sequence[Entry], query: str) -> list[Entry]:
    """The matching entries, the best first; unavailable ones appear only in a search."""
    query = " ".join(query.lower().split())
    if not query:
        return [entry for entry in entries if not entry.refusal]
    matching = [entry for entry in entries if _has_words(_searched(entry), query)]
    matching = matching or [entry for entry in entries if Matcher(query).match(entry.title)]
    return sorted(matching, key=lambda entry: _rank(entry, query))


def _searched(entry: Entry) -> str:
    return f"{entry.title}: {entry.target} {entry.id} {entry.command}"


def _has_words(text: str, query: str) -> bool:
    return all(word in text.lower() for word in query.split())


def _rank(entry: Entry, query: str) -> tuple[bool, ...]:
    title = entry.title.lower()
    return bool(entry.refusal), query != title, not title.startswith(query), not _has_words(title, query)


class PaletteScreen(SearchDialog[Entry | None]):
    """The palette's dialog, which returns the chosen entry.

    Below the list, it shows the entry's command line or why the entry is unavailable.
    """

    DEFAULT_CSS = "PaletteScreen { & #pick { height: 80%; max-height: 28; } & StripLine { height: 2; } }"

    def __init__(self, shared: SharedState, entries: Sequence[Entry]) -> None:
        super().__init__(shared, "Palette", "what to do, such as backup, upgrade or logs")
        self._all = entries
        self.entries: Sequence[Entry] = ()

    def on_mount(self) -> None:
        self.narrow("")

    def narrow(self, text: str) -> None:
        self.entries = find_entries(self._all, text)
        self.view.show(self._build_lines)
        self.view.cursor = 0
        self.on_line_list_cursor_moved()

    def choose(self, text: str) -> None:
        if self.entries:
            self.dismiss(self.entries[self.view.cursor])

    def on_line_list_cursor_moved(self) -> None:
        self.query_one(StripLine).show(self._details)

    def _build_lines(self, width: int) -> list[Line]:
        return [self._line(entry, width) for entry in self.entries] or [(Span("nothing matches", "dim"),)]

    def _line(self, entry: Entry, width: int) -> Line:
        glyphs = self.shared.glyphs
        title = Span(glyphs.fold(entry.title).ljust(34), "dim" if entry.refusal else "text")
        key = Span("not available", "dim") if entry.refusal else Span(glyphs.fold(entry.key), "key")
        return spread((title, Span(f"  {entry.target}".rstrip(), "dim")), (key, Span(" ")), width, glyphs.ellipsis)

    def _details(self, width: int) -> list[Line]:
        if not self.entries:
            return []
        entry = self.entries[self.view.cursor]
        text = self.shared.glyphs.fold(entry.refusal or entry.command)
        return wrap_text((), text, width, "warn" if entry.refusal else "dim")
