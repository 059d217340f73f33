"""The text of the help screen, generated from the registered actions, the key bindings and the commands."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from tui.state.command_parser import COMMANDS
from tui.state.console_actions import ALL_ACTIONS, Offer, describe_subjects, key_text
from tui.state.key_hints import key_of
from tui.widgets.glyphs import Glyphs
from tui.widgets.text import EMPTY, Line, Span, spread, wrap_text

Row = tuple[str, str, str]
"""Keys, in parentheses if they are not available; their description; and the id to rebind them with."""

Section = tuple[str, Sequence[Row]]

COMMAND_SECTION: Section = (
    "Commands",
    [
        (":KIND", "Show a table, as in :pods kube-system /coredns", ""),
        *((f":{verb}", f"{text[0].upper()}{text[1:]}", "") for verb, text in COMMANDS.items()),
    ],
)

SYMBOL_SECTION: Section = (
    "Symbols",
    [
        ("●", "Ready", ""),
        ("◐", "In progress", ""),
        ("○", "Not created yet", ""),
        ("·", "Not checked yet, or finished", ""),
        ("▲", "Degraded: needs attention", ""),
        ("✖", "Failed", ""),
        ("◌", "Stale: the last known state", ""),
    ],
)


_BASICS = (
    ("pane.next", "tab", "Switch between the tree and the pane"),
    ("pane.back", "escape", "Go back"),
    ("app.palette", "ctrl+p", "Find any action"),
    ("app.command", "colon", "Type a command, such as pods or backups"),
)


def basic_rows(keys: Mapping[str, str]) -> list[Row]:
    """The keys that a newcomer needs first."""
    return [(key_of(name, default, keys), text, "") for name, default, text in _BASICS]


def offer_rows(offered: Iterable[Offer], keys: Mapping[str, str]) -> list[Row]:
    """The available actions of the selection: those with a key, then those of the palette."""
    available = [offer.action for offer in offered if offer.refusal is None]
    available.sort(key=lambda action: not key_text(action, keys))
    return [(key_text(action, keys) or key_of("app.palette", "ctrl+p", keys), action.title, "") for action in available]


def refusal_rows(offered: Iterable[Offer], keys: Mapping[str, str]) -> list[Row]:
    """The refused actions of the selection, each with the reason."""
    palette = key_of("app.palette", "ctrl+p", keys)
    return [
        (f"({key_text(offer.action, keys) or palette})", f"{offer.action.title}: {offer.refusal}", "")
        for offer in offered
        if offer.refusal is not None
    ]


def other_action_rows(offered: Iterable[Offer], keys: Mapping[str, str]) -> list[Row]:
    """The actions that are not offered, each with what to select for it."""
    names, palette = {offer.action.id for offer in offered}, key_of("app.palette", "ctrl+p", keys)
    others = (action for action in ALL_ACTIONS if action.id not in names)
    return [(key_text(each, keys) or palette, f"{each.title} ({describe_subjects([each])})", "") for each in others]


def help_lines(sections: Iterable[Section], query: str, width: int, glyphs: Glyphs) -> list[Line]:
    """The rows that match a search, under the titles of their sections."""
    lines: list[Line] = []
    for title, rows in sections:
        if matching := [row for row in rows if _matches(row, query.strip())]:
            lines += [EMPTY, (Span(title, "title"),)]
            lines += [line for row in matching for line in _row_lines(row, width, glyphs)]
    return lines[1:] or [(Span("nothing matches", "dim"),)]


def _matches(row: Row, query: str) -> bool:
    """Whether a row matches a search.

    A single character must be one of its keys; of a longer text, all words must occur.
    """
    if len(query) == 1:
        return query in row[0].strip("()").split()
    return all(word in " ".join(row).lower() for word in query.lower().split())


def _row_lines(row: Row, width: int, glyphs: Glyphs) -> list[Line]:
    key, text, name = row
    is_refused = key.startswith("(") and key.endswith(")")
    prefix = (Span(f"  {glyphs.fold(key):<13} ", "dim" if is_refused else "key"),)
    first, *others = wrap_text(prefix, glyphs.fold(text), width - len(name) - 2, "dim" if is_refused else "text")
    return [spread(first, (Span(f"{name} ", "dim"),), width, glyphs.ellipsis), *others]
