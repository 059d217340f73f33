"""Hides the values of compared Secrets, and shows only whether they are equal."""

from __future__ import annotations

import base64

from core.kube.access import Object

EQUAL = "[hidden, equal]"
HIDDEN = "[hidden]"
DIFFERENT = "[hidden, different]"


def hide_values(left: Object, right: Object) -> None:
    """Replace the values of two Secrets; other objects stay unchanged."""
    if "Secret" not in (left.get("kind"), right.get("kind")):
        return
    mine, theirs = _values(left), _values(right)
    for side, here, there, differs in ((left, mine, theirs, HIDDEN), (right, theirs, mine, DIFFERENT)):
        side.pop("stringData", None)
        if here:
            side["data"] = {name: _word(value, there.get(name), differs) for name, value in here.items()}


def _word(value: str, other: str | None, differs: str) -> str:
    if other is None:
        return HIDDEN
    return EQUAL if value == other else differs


def _values(secret: Object) -> dict[str, str]:
    """All values in base64, as the server stores them."""
    plain = {
        name: base64.b64encode(str(text).encode()).decode() for name, text in (secret.get("stringData") or {}).items()
    }
    return {**(secret.get("data") or {}), **plain}
