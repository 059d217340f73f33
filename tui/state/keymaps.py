"""The keymaps, which give bindings other keys, and what to press instead of a key of k9s."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from textual.binding import Binding
from textual.keys import format_key

from tui.key_names import NO_KEY, is_key, split_keys

K9S: Mapping[str, str] = {
    "action.delete": "ctrl+d,delete,backspace",
    "action.uninstall": "ctrl+d,delete,backspace",
    "app.kill": "ctrl+k",
    "action.scale": "s,equals_sign",
    "action.scale-down": "underscore",
    "action.suspend": "s,H",
    "action.trigger": "t,R",
    "action.cordon": "c,C",
    "action.uncordon": "u,U",
    "action.drain": "r,X",
    "action.rollback-release": "r,U",
    "action.show-owner": "J",
    "app.journal": NO_KEY,
    "app.forwards": "f",
    "app.aliases": "ctrl+a",
    "tree.retry": "ctrl+r,f5",
    "app.read-only": NO_KEY,
    "app.leave": "ctrl+c,q",
    "app.quit": "ctrl+q,ctrl+c",
    "app.copy": NO_KEY,
    "app.suspend": NO_KEY,
    **{f"objects.namespace-{digit}": str(digit) for digit in range(10)},
    "objects.favourites": NO_KEY,
    "objects.namespaces": NO_KEY,
    "objects.warp": "w",
    "objects.use-namespace": "u",
    "objects.copy-namespace": "n",
    "objects.last-view": "minus",
    "objects.earlier-view": "left_square_bracket",
    "objects.later-view": "right_square_bracket",
    "objects.sort-name": "N",
    "objects.sort-namespace": "P",
    "objects.sort-status": "S",
    "objects.sort-age": "A",
    "objects.save": "ctrl+s",
    "objects.back": "escape,q",
    "table.reverse": "O,I",
    "table.wide": "ctrl+w",
    "table.faults": "ctrl+z,exclamation_mark",
    "table.mark-range": "ctrl+@,ctrl+space,M",
    "table.unmark": "ctrl+backslash",
    "list.page-up": "ctrl+b,pageup",
    "list.page-down": "ctrl+f,pagedown",
    "log.pause": "s,P",
    "log.since-start": "1",
    **{f"log.since-{period}": str(digit) for digit, period in enumerate(("1m", "5m", "15m", "30m", "1h"), 2)},
    "forwards.stop": "ctrl+d,K",
}
"""The keys of k9s by the id of their binding (derailed/k9s: README.md, and the `bindKeys` in internal/view)."""

KEYMAPS: Mapping[str, Mapping[str, str]] = {"default": {}, "k9s": K9S}

_INSTEAD: Mapping[str, str] = {
    "app.kill": "del deletes, and asks for the grace period",
    "app.forwards": ":forwards lists the port-forwards",
    "app.aliases": ":aliases lists all kinds and commands",
    "objects.namespace-": "0 and then a digit chooses a namespace",
    "objects.copy-namespace": "c copies the name",
    "objects.sort-": "< and > choose the column to sort by",
    "table.unmark": "esc clears the marks",
    "log.since-": "0 chooses the start of the log",
}
"""How to do what has a key only in k9s' keymap, by the beginning of its id."""

_YIELDING: Mapping[str, Mapping[str, str]] = {
    "backspace": dict.fromkeys(
        ("action.delete", "action.destroy", "action.uninstall", "forwards.forget", "document.remove"), "delete"
    ),
    "0": {"objects.favourites": NO_KEY},
    "ctrl+x": {"objects.sanitize": NO_KEY},
    "dollar_sign": {"action.passwords": NO_KEY},
    "ctrl+z": {"app.suspend": NO_KEY},
    "m": {"objects.notify": NO_KEY},
    "ctrl+u": {"app.undo": NO_KEY},
    "number_sign": {"action.label": NO_KEY},
    "n": {"tree.new": NO_KEY},
}
"""Default keys that older settings may use for something else, each with the keys that its binding gets instead."""

K9S_KEYS = frozenset(key for keys in K9S.values() for key in keys.split(","))


def base_keys(keymap: str, own_keys: Iterable[str]) -> dict[str, str]:
    """The keys of a keymap by the id of their binding, for a user who has assigned `own_keys`."""
    keys = dict(KEYMAPS[keymap])
    for key in {key for listed in own_keys for key in split_keys(listed)} & _YIELDING.keys():
        for name, default in _YIELDING[key].items():
            keys[name] = ",".join(other for other in keys.get(name, default).split(",") if other != key)
    return keys


def k9s_hint(key: str, bindings: Iterable[Binding]) -> str:
    """What to press for the first of these bindings that has this key in k9s' keymap; "" if none has."""
    binding = next((binding for binding in bindings if key in K9S.get(binding.id or "", "").split(",")), None)
    if binding is None:
        return ""
    instead = next((text for name, text in _INSTEAD.items() if (binding.id or "").startswith(name)), "")
    if is_key(binding.key):
        instead = f"press {format_key(binding.key)} for “{binding.description}”"
    return (
        instead
        and f'{format_key(key)} is a key of k9s; here, {instead}. keymap = "k9s" in the settings gives you its keys'
    )
