"""The text of the help screen, generated from the registered actions and the key bindings."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from types import MappingProxyType

from tui.state.console_actions import KEYED_ACTIONS, Offer, describe_subjects, key_text
from tui.widgets.glyphs import Glyphs
from tui.widgets.text import EMPTY, Line, Span, spread, wrap_text

Rows = Sequence[tuple[str, str, str]]
"""Keys, their description, and the id to rebind them with."""


def help_lines(
    offered: Sequence[Offer],
    selected: str,
    sections: Iterable[tuple[str, Rows]],
    width: int,
    glyphs: Glyphs,
    *,
    keys: Mapping[str, str] = MappingProxyType({}),
) -> list[Line]:
    """The actions of the selection, with the reason if one is refused, then all other keys in `sections`.

    `keys` are the user's, by the id of their binding.
    """
    lines: list[Line] = []
    if selected:
        lines += [
            *_offer_lines(offered, selected, width, glyphs, keys),
            *_elsewhere_lines(offered, width, glyphs, keys),
        ]
    for title, rows in sections:
        lines += [EMPTY, (Span(title, "title"),)] if lines else [(Span(title, "title"),)]
        lines += [_row(key, text, name, width, glyphs) for key, text, name in rows]
    return lines


def _row(key: str, text: str, name: str, width: int, glyphs: Glyphs) -> Line:
    left: Line = (Span(f"  {glyphs.fold(key):<14} ", "key"), Span(glyphs.fold(text)))
    return spread(left, (Span(name, "dim"),), width, glyphs.ellipsis)


def _offer_lines(
    offered: Sequence[Offer], selected: str, width: int, glyphs: Glyphs, keys: Mapping[str, str]
) -> list[Line]:
    lines: list[Line] = [(Span(f"On {selected}", "title"),)]
    for offer in offered:
        key = key_text(offer.action, keys) or "ctrl+p"
        if offer.refusal is None:
            lines += wrap_text((Span(f"  {key:<14}", "key"),), offer.action.title, width)
        else:
            text = f"{offer.action.title}: not available, {offer.refusal}"
            lines += wrap_text((Span(f"  ({key})".ljust(16), "dim"),), glyphs.fold(text), width, "dim")
    return lines


def _elsewhere_lines(offered: Sequence[Offer], width: int, glyphs: Glyphs, keys: Mapping[str, str]) -> list[Line]:
    offered_ids = {offer.action.id for offer in offered}
    others = [action for action in KEYED_ACTIONS if action.id not in offered_ids and key_text(action, keys)]
    lines: list[Line] = [EMPTY, (Span("On other lines", "title"),)] if others else []
    for action in others:
        text = f"{action.title} ({describe_subjects([action])})"
        lines += wrap_text((Span(f"  {key_text(action, keys):<14}", "key"),), glyphs.fold(text), width)
    return lines
