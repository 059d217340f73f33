"""The console's names for the keys and views of k9s."""

from __future__ import annotations

import re
from collections.abc import Mapping

from core.cli.k9s.files import Unusable

_SHIFTED = dict(zip("1234567890", "!@#$%^&*()", strict=True))
"""What Shift and a digit type on a US keyboard, which is what k9s means by them."""

_NAMED = {
    "space": "space",
    "delete": "delete",
    "insert": "insert",
    "home": "home",
    "end": "end",
    "pgup": "pageup",
    "pgdn": "pagedown",
    **{f"f{number}": f"f{number}" for number in range(1, 25)},
}
_KEPT = frozenset({"ctrl+c", "ctrl+p", "ctrl+q", ":", "?", "/", "enter", "esc", "tab"})
"""Keys without which the console cannot be used."""

_AMBIGUOUS = {"ctrl+h": "backspace", "ctrl+i": "tab", "ctrl+m": "enter"}

_ONLY_IN_K9S = frozenset(
    {"aliases", "benchmarks", "contexts", "context", "ctx", "dir", "groups", "history", "helm-history", "policy"}
    | {"portforwards", "portforward", "pf", "pulses", "rbac", "references", "scans", "screendumps", "users"}
    | {"workloads", "xray", "xrays"}
)
"""Views of k9s that are no table of objects here (derailed/k9s, internal/client/gvrs.go)."""

_SHORT = {"co": "containers", "container": "containers", "chart": "helm", "charts": "helm", "hm": "helm"}


def key_of(shortcut: str) -> str:
    """A shortcut as a key of the console: "Shift-L" is "L", and "Ctrl-L" is "ctrl+l"."""
    modifier, _, name = shortcut.strip().lower().rpartition("-")
    key = {
        "": _NAMED.get(name, shortcut.strip()),
        "shift": _SHIFTED.get(name, name.upper()),
        "ctrl": f"ctrl+{name}",
    }.get(modifier, "")
    if key.lower() in _KEPT:
        raise Unusable(f"the console needs its key {shortcut}: give it another one")
    if key in _AMBIGUOUS:
        raise Unusable(f"terminals send its key {shortcut} as {_AMBIGUOUS[key]}: give it another one")
    if not (len(key) == 1 or key in _NAMED.values() or re.fullmatch(r"ctrl\+[a-z]", key)):
        raise Unusable(f"its key {shortcut} is none that the console can bind")
    return key


def view_of(command: str) -> str:
    """A command of k9s as one of the console: "apps/v1/deployments shop" is "deployments.apps shop"."""
    kind, space, rest = command.strip().partition(" ")
    group, _, resource = kind.rpartition("/")
    group = group.rpartition("/")[0]
    return f"{resource}.{group}{space}{rest}" if group else f"{resource}{space}{rest}"


def kind_of(name: str, aliases: Mapping[str, str]) -> str:
    """The kind that a scope or a view names, also by one of the user's aliases; "" if it is no kind here."""
    kind = view_of(aliases.get(name, name)).partition(" ")[0].lower()
    return "" if kind in _ONLY_IN_K9S else _SHORT.get(kind, kind)
