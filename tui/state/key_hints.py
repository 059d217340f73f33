"""The key line: the keys that are available for the selection."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from functools import cached_property
from itertools import takewhile
from types import MappingProxyType

from textual.actions import parse
from textual.binding import Binding
from textual.keys import format_key
from textual.screen import Screen
from textual.widget import Widget

from core.support.lazy_dataclasses import dataclass
from tui.key_names import is_key, split_keys
from tui.state.console_actions import Offer, key_text
from tui.textual_internals import bindings_of
from tui.widgets.text import Line, Span, width_of


@dataclass(frozen=True)
class KeyHint:
    """A key with its title; `action` is the screen's action.

    Hints of actions that are not used `often` are omitted first if there is too little space.
    """

    key: str
    title: str
    action: str
    often: bool = True

    @cached_property
    def width(self) -> int:
        """The cells that it takes."""
        return width_of(hint_spans(self))


_GENERAL: Mapping[str, KeyHint] = {
    "app.command": KeyHint(":", "Command", "command"),
    "tree.filter": KeyHint("/", "Filter", "filter"),
    "pane.maximize": KeyHint("z", "Maximize", "maximize"),
    "app.help": KeyHint("?", "Help", "app.help"),
    "app.leave": KeyHint("q", "Quit", "leave"),
}
"""Keys that are always available, by the id of their binding."""

_PALETTE = KeyHint("ctrl+p", "Palette", "app.command_palette")
_BEFORE_PALETTE = 4
"""The number of actions shown before the palette's key, which leads to all the actions that do not fit."""

_HIDDEN_TREE = KeyHint("tab", "Contexts", "other_pane(1)")


_OFTEN = ("W", "l", "s", "d", "+", "-", "C", "X", "D", "P", "y", "e", "delete", "F", "r")
_RANK = {key: rank for rank, key in enumerate(_OFTEN)}
"""Keys by importance: the first ones are kept on a narrow screen."""

_MAIN = frozenset({"release", "rollback-release", "reconcile", "sync"})
"""Actions that matter most on their objects, though their keys are less important elsewhere."""

_ON_THE_PAGE = frozenset({"rollback", "jobs", "run-job", "restore-data"})
"""Actions that need an earlier version, a job or data. Only an application's page knows that, and names their keys."""

_URGENT = "K"
"""The key that cancels comes first."""


def key_hints(
    offered: Iterable[Offer],
    widget_keys: Iterable[tuple[str, str]] = (),
    keys: Mapping[str, str] = MappingProxyType({}),
    *,
    tree_hidden: bool = False,
) -> list[KeyHint]:
    """The keys that work now: urgent actions, those of the focused widget, other actions by importance, general keys.

    `keys` are the user's, by the id of their binding.
    """
    available = (offer for offer in offered if offer.refusal is None and offer.action.id not in _ON_THE_PAGE)
    keyed = [(offer.action.key, offer) for offer in available if offer.action.key and key_text(offer.action, keys)]
    keyed.sort(key=lambda pair: -1 if pair[1].action.id in _MAIN else _RANK.get(pair[0], len(_RANK)))
    hints = [_hint(key, offer, keys) for key, offer in keyed]
    urgent = [hint for (key, _), hint in zip(keyed, hints, strict=True) if key == _URGENT]
    others = [hint for hint in hints if hint not in urgent]
    others[_BEFORE_PALETTE:_BEFORE_PALETTE] = _with_keys({"app.palette": _PALETTE}, keys)
    tree = _with_keys({"pane.next": _HIDDEN_TREE} if tree_hidden else {}, keys)
    general = _with_keys(
        {name: hint for name, hint in _GENERAL.items() if not (tree and name == "pane.maximize")}, keys
    )
    return [*urgent, *tree, *(KeyHint(key, title, "") for key, title in widget_keys), *others, *general]


def _with_keys(hints: Mapping[str, KeyHint], keys: Mapping[str, str]) -> list[KeyHint]:
    """The hints of bindings that have a key, with the first one."""
    first = {name: split_keys(keys.get(name) or hint.key)[0] for name, hint in hints.items()}
    return [replace(hint, key=format_key(first[name])) for name, hint in hints.items() if is_key(first[name])]


def _hint(key: str, offer: Offer, keys: Mapping[str, str]) -> KeyHint:
    title = offer.action.title.partition(":")[0]
    often = key in (*_RANK, _URGENT) or offer.action.id in (*_MAIN, "scale", "uncordon")
    return KeyHint(key_text(offer.action, keys), title, f"act('{offer.action.id}')", often)


def key_rows(hints: Sequence[KeyHint], width: int, rows: int = 1) -> list[list[KeyHint]]:
    """The hints that fit into so many rows.

    Help and quit always stay. Rarely used actions are omitted first.
    """
    visible_hints = list(hints)
    while len(wrapped := _wrap(visible_hints, width)) > rows and len(visible_hints) > 2:
        del visible_hints[_least_important(visible_hints)]
    return [*wrapped, *([] for _ in range(rows))][:rows]


def _wrap(hints: Iterable[KeyHint], width: int) -> list[list[KeyHint]]:
    rows: list[list[KeyHint]] = []
    free_cells = 0
    for hint in hints:
        if hint.width > free_cells:
            rows.append([])
            free_cells = width
        rows[-1].append(hint)
        free_cells -= hint.width
    return rows


def _least_important(hints: Sequence[KeyHint]) -> int:
    """The index of the least important hint."""
    seldom = [at for at, hint in enumerate(hints) if not hint.often]
    return seldom[-1] if seldom else len(hints) - 3


def hint_line(hints: Iterable[tuple[str, str]], width: int | None = None) -> Line:
    """Format keys with their titles; if not all of them fit, the last one, which goes back, is kept."""
    visible_hints = [(Span(f" {key} ", "key"), Span(f"{title} ")) for key, title in hints]
    while width is not None and len(visible_hints) > 2 and sum(map(width_of, visible_hints)) > width:
        del visible_hints[-2]
    return tuple(span for hint in visible_hints for span in hint)


def rebound(hints: Iterable[tuple[str, str]], owner: Widget, keys: Mapping[str, str]) -> list[tuple[str, str]]:
    """Hints with the default keys of a widget and its children, changed to the user's `keys`."""
    instead: dict[str, str] = {}
    nodes = owner.walk_children(Widget, with_self=True) if keys else ()
    for binding in (each for node in nodes for cls in type(node).__mro__ for each in vars(cls).get("BINDINGS", ())):
        if isinstance(binding, Binding) and binding.id and binding.id in keys:
            chosen = [_label(key) for key in split_keys(keys[binding.id]) if is_key(key)]
            lost = {_label(key) for key in split_keys(binding.key)}.difference(chosen)
            instead.update(dict.fromkeys(lost, chosen[0] if chosen else ""))
    return [(shown, title) for key, title in hints if (shown := instead.get(key, key))]


def without_shadowed(hints: Iterable[KeyHint], focused: Widget | None, keys: Mapping[str, str]) -> list[KeyHint]:
    """Omit the screen's keys that the focused widget, or one around it, uses for something else."""
    nodes = takewhile(lambda node: not isinstance(node, Screen), focused.ancestors_with_self if focused else ())
    taken = {
        format_key(key): binding.action
        for node in nodes
        for same_key in bindings_of(node).key_to_bindings.values()
        for binding in same_key
        if node.check_action(*parse(binding.action)[1:])
        for key in split_keys(keys.get(binding.id or "") or binding.key)
    }
    return [hint for hint in hints if not hint.action or taken.get(hint.key, hint.action) == hint.action]


def key_of(name: str, default: str, keys: Mapping[str, str]) -> str:
    """The key of the binding with this id, for a message; the palette's if the user has unbound it."""
    return next((_label(key) for key in split_keys(keys.get(name) or default) if is_key(key)), "ctrl+p")


def _label(key: str) -> str:
    return key if key == "enter" else format_key(key)


def hint_spans(hint: KeyHint) -> Line:
    """The text of a hint."""
    return (Span(f" {hint.key} ", "key"), Span(f"{hint.title} "))
