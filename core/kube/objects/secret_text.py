"""A Secret as it is edited: its values are plain texts in `stringData`, and nobody has to write base64. Pure."""

from __future__ import annotations

import base64
from typing import TYPE_CHECKING, Any

from core.model.parsing.yaml_scalars import Scalar, object_scalar
from core.support.errors import Refusal
from core.support.redact.objects import hide_secret_data, is_placeholder

if TYPE_CHECKING:
    from core.model.base import Path

Object = dict[str, Any]

_TEXTS = "stringData"


def as_text(secret: Object, *, reveal: bool) -> Object:
    """The Secret with its texts in `stringData`, hidden unless `reveal`; binary values stay hidden in `data`."""
    hidden = hide_secret_data(secret)
    texts = {key: _text(value) for key, value in (secret.get("data") or {}).items()}
    shown = {key: text if reveal else f"[hidden: {len(text)} characters]" for key, text in texts.items() if text}
    shown |= {key: "" for key, text in texts.items() if text == ""}
    binary = {key: value for key, value in (hidden.pop("data", None) or {}).items() if texts[key] is None}
    return hidden | {_TEXTS: dict(sorted(shown.items()))} | ({"data": binary} if binary else {})


def is_revealed(edited: Object) -> bool:
    """Whether `as_text` has shown the values of this Secret."""
    return any(texts := edited[_TEXTS].values()) and not any(map(is_placeholder, texts))


def is_text_form(manifest: Object) -> bool:
    """Whether an object is a Secret with texts, which no server sends."""
    return (manifest.get("apiVersion"), manifest.get("kind")) == ("v1", "Secret") and _TEXTS in manifest


def as_stored(edited: Object) -> Object:
    """An edited Secret with all its values in `data`; those that are still hidden stay placeholders.

    Raises:
        Refusal: a value is not a text.
    """
    texts, data = edited[_TEXTS] or {}, edited.get("data") or {}
    if not isinstance(texts, dict) or not isinstance(data, dict):
        raise Refusal(f"{_TEXTS} and data must be mappings of names to values")
    encoded = {key: _encoded(key, text) for key, text in texts.items()}
    return {name: part for name, part in edited.items() if name != _TEXTS} | {"data": data | encoded}


def text_scalar(text: str, path: Path) -> Scalar:
    """Read the values in `stringData` as they are typed: `0123`, `1.50` and `true` are passwords like any other."""
    return text if text and path[:-1] == (_TEXTS,) else object_scalar(text, path)


def _encoded(key: str, text: object) -> str:
    if not isinstance(text, str):
        raise Refusal(f"{_TEXTS}.{key} is not a text", fix="put it in single quotes; an empty one is ''")
    return text if is_placeholder(text) else base64.b64encode(text.encode()).decode()


def _text(value: str | None) -> str | None:
    """A value as text; None if it is binary."""
    try:
        text = base64.b64decode(value or "").decode()
    except UnicodeDecodeError:
        return None
    return None if "\0" in text else text
