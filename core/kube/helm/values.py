"""Values of Helm charts: the computed ones, and values in which secrets are hidden. Pure functions."""

from __future__ import annotations

import re
from typing import Any

from core.support.redact import HIDDEN, redact

CHANGED = "[hidden, changed]"
"""Replaces a secret that differs from the one that it is compared with."""

_SECRET = re.compile(
    r"(?i)(pass(word|wd|phrase|code)?|secret|token|credentials?|connection-?string|(api|private|access|license)-?key)$"
)
"""The ends of keys whose texts are secrets."""

_SECRETS = re.compile(r"(?i)(passwords|secrets|tokens|credentials)$")
"""The ends of keys whose tables and lists hold nothing but secrets."""

_REFERENCE = re.compile(r"(?i)(^existing.*|ref|name)$")
"""Keys that only say where a secret is."""

_MISSING = object()


def computed(defaults: Any, given: Any) -> Any:
    """The given values over the chart's own, as Helm combines them for templates.

    A null removes a default, tables are merged, and everything else is replaced (helm/helm,
    pkg/chart/common/util/coalesce.go `CoalesceValues`). Helm does not keep the charts that this one depends on, so
    their own defaults are missing, as in `helm get values --all`.
    """
    given = given or {}
    combined = {key: value for key, value in given.items() if value is not None or defaults.get(key) is None}
    for key, value in (defaults or {}).items():
        if key not in given and value is not None:
            combined[key] = computed(value, {}) if isinstance(value, dict) else value
        elif isinstance(value, dict) and isinstance(given.get(key), dict):
            combined[key] = computed(value, given[key])
    return combined


def hide_secrets(value: Any, other: Any = _MISSING, *, secret: bool = False) -> Any:
    """Replace what looks like a secret: by the name of its key, or by its form.

    `other` is the value that it is compared with; `secret` is set inside of a table of secrets.
    """
    if isinstance(value, dict):
        return {
            key: hide_secrets(one, _part(other, key), secret=_is_secret(value, key, secret))
            for key, one in value.items()
        }
    if isinstance(value, list):
        return [hide_secrets(one, _part(other, number), secret=secret) for number, one in enumerate(value)]
    if isinstance(value, bool) or value in (None, ""):
        return value
    same = other is _MISSING or other == value
    if secret:
        return HIDDEN if same else CHANGED
    shown = redact(value) if isinstance(value, str) else value
    differs = not same and shown != value and isinstance(other, str) and redact(other) == shown
    return f"{shown} {CHANGED}" if differs else shown


def _is_secret(table: dict[str, Any], key: Any, inside: bool) -> bool:
    """Whether the value of this key is a secret; a variable of a container has its name beside its value."""
    name = (str(table.get("name")) if key == "value" else str(key)).replace("_", "-")
    if _REFERENCE.search(name):
        return False
    pattern = _SECRETS if isinstance(table[key], dict | list) else _SECRET
    return inside or bool(pattern.search(name))


def _part(value: Any, key: Any) -> Any:
    """A part of the value that is compared with, if it has one."""
    if isinstance(value, dict):
        return value.get(key, _MISSING)
    return value[key] if isinstance(value, list) and isinstance(key, int) and key < len(value) else _MISSING
