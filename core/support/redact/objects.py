"""Hides the secrets in Kubernetes objects and in Helm's values. Pure functions, which keep names and references."""

from __future__ import annotations

import base64
import copy
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from core.support.redact.annotations import from_base64, repeats_object
from core.support.redact.known import NO_SECRETS, KnownSecrets
from core.support.redact.names import is_reference, is_secret_name, is_secret_table
from core.support.redact.texts import HIDDEN, PASSWORD_OPTIONS, is_harmless, secret_spans
from core.support.redact.variables import is_secret_variable

CHANGED = "[hidden, changed]"
EQUAL = "[hidden, equal]"
DIFFERENT = "[hidden, different]"

_MISSING: Any = object()
_VALUES = ("data", "stringData")
_LABELS = ("labels", "matchLabels", "selector", "nodeSelector")
_OPTION = re.compile(r"-[\w.-]+")
_PLACEHOLDER = re.compile(r"\[hidden(?:: \d+ characters)?\]")
_TIME = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+Z")

_PUBLIC = frozenset({"ca.crt", "namespace", "tls.crt"})
"""Keys of Secrets whose values everybody may know."""


def hide_secrets(value: Any, before: Any = _MISSING, *, known: KnownSecrets = NO_SECRETS) -> Any:
    """A copy without secrets, for exports; those that differ from the ones in `before` are marked."""
    return _Redactor(known).part(value, before)


def hide_compared(left: Any, right: Any) -> tuple[Any, Any]:
    """Two objects without secrets, which differ exactly where they did."""
    return (
        _Redactor(equal=EQUAL, changed=HIDDEN).part(left, right),
        _Redactor(equal=EQUAL, changed=DIFFERENT).part(right, left),
    )


def secrets_in(value: Any, public_words: Collection[str] = ()) -> list[str | bytes]:
    """The values that `hide_secrets` hides, to find them in other texts."""
    redactor = _Redactor(public_words=public_words)
    redactor.part(value, _MISSING)
    return redactor.hidden


def hide_arguments(words: Sequence[str], variables: Mapping[str, str], before: Sequence[str] = ()) -> list[str]:
    """A command without secrets, also without the values of its secret variables that were put into it."""
    redacted: list[str] = hide_secrets(list(words), list(before), known=KnownSecrets(secrets_in(dict(variables))))
    return redacted


def hide_secret_data(manifest: Mapping[str, Any]) -> dict[str, Any]:
    """An object with a Secret's values replaced by their sizes, and without copies of it in annotations."""
    redacted = hide_copies(manifest)
    for part in _value_parts(manifest):
        redacted[part] = {key: f"[hidden: {len(value)} characters]" for key, value in manifest[part].items()}
    return redacted


def hide_copies(manifest: Mapping[str, Any]) -> dict[str, Any]:
    """An object without the annotations that repeat it or a value of it, if it is a Secret."""
    copies = dict.fromkeys(_copies(manifest), HIDDEN)
    if not copies:
        return dict(manifest)
    metadata = manifest["metadata"]
    return {**manifest, "metadata": {**metadata, "annotations": metadata["annotations"] | copies}}


def has_placeholders(manifest: Mapping[str, Any]) -> bool:
    """Whether an object has parts that `hide_secret_data` has hidden."""
    return any(is_placeholder(value) for table in _hidable(manifest).values() for value in table.values())


def restore_hidden(edited: Mapping[str, Any], live: Mapping[str, Any]) -> dict[str, Any]:
    """An object with the placeholders of `hide_secret_data` replaced by their live values, or dropped if gone."""
    restored, live_parts = copy.deepcopy(dict(edited)), _hidable(live)
    for part, table in _hidable(restored).items():
        for key in [key for key, value in table.items() if is_placeholder(value)]:
            if key in live_parts.get(part, ()):
                table[key] = live_parts[part][key]
            elif part == "annotations":
                del table[key]
    return restored


def _hidable(manifest: Mapping[str, Any]) -> dict[str, dict[str, Any]]:
    return {"annotations": _annotations(manifest), **{part: manifest[part] for part in _value_parts(manifest)}}


def is_placeholder(value: Any) -> bool:
    """Whether a value is what `hide_secret_data` has put in the place of a secret."""
    return isinstance(value, str) and _PLACEHOLDER.fullmatch(value) is not None


def secret_data(manifest: Mapping[str, Any], public_words: Collection[str] = ()) -> Iterator[bytes]:
    """The values of a Secret, except public ones such as a user name that equals the application's name."""
    for part in _value_parts(manifest):
        for key, text in manifest[part].items():
            value = (from_base64(str(text)) if part == "data" else b"") or str(text or "").encode()
            public = key in _PUBLIC or (value.decode(errors="replace") in public_words and not is_secret_name(key))
            if value and not public:
                yield value


def stored_form(manifest: dict[str, Any]) -> dict[str, Any]:
    """A manifest as the server keeps it: the texts of a Secret become data."""
    if "stringData" not in _value_parts(manifest):
        return manifest
    texts = {key: base64.b64encode(str(value).encode()).decode() for key, value in manifest["stringData"].items()}
    other_fields = {key: value for key, value in manifest.items() if key != "stringData"}
    return other_fields | {"data": (manifest.get("data") or {}) | texts}


def _value_parts(manifest: Mapping[str, Any]) -> list[str]:
    return [part for part in _VALUES if isinstance(manifest.get(part), dict) and manifest.get("kind") == "Secret"]


def _annotations(manifest: Mapping[str, Any]) -> dict[str, Any]:
    metadata = manifest.get("metadata")
    annotations = metadata.get("annotations") if isinstance(metadata, dict) else None
    return annotations if isinstance(annotations, dict) else {}


def _copies(manifest: Mapping[str, Any]) -> list[str]:
    """The names of the annotations that repeat the object, or one of a Secret's values."""
    annotations = _annotations(manifest)
    if not annotations:
        return []
    values = list(secret_data(manifest))
    known, kind = KnownSecrets(values), str(manifest.get("kind"))
    whole = {form for value in values for form in (value, base64.b64encode(value))}
    texts = {name: str(text) for name, text in annotations.items()}
    return [
        name
        for name, text in texts.items()
        if repeats_object(text, kind) or text.encode() in whole or known.hide(text) != text
    ]


@dataclass(frozen=True, slots=True)
class _Position:
    """What the names of its parent fields reveal about a part of an object."""

    name: str = ""
    named_secret: bool = False
    in_secret_table: bool = False


_TOP = _Position()
_SECRET = _Position(named_secret=True)


@dataclass(frozen=True, slots=True)
class _Redactor:
    """One traversal of an object, in parallel with the object that it is compared with."""

    known: KnownSecrets = NO_SECRETS
    equal: str = HIDDEN
    changed: str = CHANGED
    public_words: Collection[str] = ()
    hidden: list[str | bytes] = field(default_factory=list)

    def part(self, value: Any, counterpart: Any, position: _Position = _TOP) -> Any:
        if isinstance(value, dict):
            return self._table(value, counterpart if isinstance(counterpart, dict) else {}, position)
        if isinstance(value, list):
            return self._list(value, counterpart if isinstance(counterpart, list) else [], position)
        if value is None or isinstance(value, bool):
            return value
        if (position.named_secret or position.in_secret_table) and not is_harmless(str(value)):
            self.hidden.append(str(value))
            return self._placeholder(value, counterpart)
        return self._text(value, counterpart) if isinstance(value, str) and not _TIME.fullmatch(value) else value

    def _table(self, table: dict[Any, Any], counterpart: dict[Any, Any], position: _Position) -> dict[Any, Any]:
        parts = _value_parts(table)
        redacted: dict[Any, Any] = {
            key: self._placeholders(value, value, counterpart.get(key))
            if key in parts
            else self.part(value, counterpart.get(key, _MISSING), _position_of(table, key, position))
            for key, value in table.items()
        }
        self.hidden.extend(secret_data(table, self.public_words))
        if "metadata" in table and (copies := _copies(table)):
            redacted["metadata"]["annotations"] |= self._placeholders(
                copies, _annotations(table), _annotations(counterpart)
            )
        return redacted

    def _list(self, items: list[Any], counterparts: list[Any], position: _Position) -> list[Any]:
        triples = zip(items, _counterparts(items, counterparts), [None, *items], strict=False)
        programs = (item.rpartition("/")[2] for item in items if isinstance(item, str))
        short = next(filter(None, map(PASSWORD_OPTIONS.get, programs)), "")
        return [self._item(item, counterpart, previous, position, short) for item, counterpart, previous in triples]

    def _item(self, item: Any, counterpart: Any, previous: Any, position: _Position, short: str) -> Any:
        """An item of a list, which may be a password after its option; that is `short` for the list's program."""
        if isinstance(item, dict | list):
            return self.part(item, counterpart, position)
        if (_is_secret_option(previous) or f"{previous} " == short) and not str(item).startswith("--"):
            return self.part(item, counterpart, _SECRET)
        if short and str(item)[:2] == short[:2] and str(item)[2:]:
            compared = counterpart[2:] if isinstance(counterpart, str) else counterpart
            return f"{short[:2]}{self.part(item[2:], compared, _SECRET)}"
        option, sign, value = str(item).partition("=")
        if sign and _is_secret_option(option):
            compared = counterpart.removeprefix(f"{option}=") if isinstance(counterpart, str) else counterpart
            return f"{option}={self.part(value, compared, _SECRET)}"
        return self.part(item, counterpart, position)

    def _text(self, text: str, counterpart: Any) -> str:
        redacted = self.known.redact(text)
        if redacted == text:
            return text
        self.hidden.extend(text[start:end].strip("\"'") for start, end in secret_spans(text))
        changed_unseen = (
            isinstance(counterpart, str) and counterpart != text and self.known.redact(counterpart) == redacted
        )
        return f"{redacted} {self.changed}" if changed_unseen and self.changed != HIDDEN else redacted

    def _placeholders(self, keys: Collection[Any], table: Mapping[Any, Any], counterpart: Any) -> dict[Any, str]:
        counterparts = counterpart if isinstance(counterpart, dict) else {}
        return {key: self._placeholder(table[key], counterparts.get(key, _MISSING)) for key in keys}

    def _placeholder(self, value: Any, counterpart: Any) -> str:
        if counterpart is _MISSING:
            return HIDDEN
        return self.equal if counterpart == value else self.changed


def _position_of(table: Mapping[Any, Any], key: Any, parent: _Position) -> _Position:
    """The position of an entry; a `value` takes the `name` next to it, as in a container's `env`, or its parent's."""
    name = str(table.get("name", parent.name) if key == "value" else key)
    names_entry = key == "key" and ("name" in table or "secretName" in table or "path" in table)
    if name.isupper() and isinstance(table[key], str) and is_secret_variable(name, table[key]):
        return _Position(name, named_secret=True)
    if parent.name in _LABELS or names_entry or is_reference(name):
        return _Position(name)
    nested = isinstance(table[key], dict | list)
    return _Position(name, is_secret_name(name), parent.in_secret_table or (nested and is_secret_table(name)))


def _is_secret_option(word: Any) -> bool:
    return isinstance(word, str) and _OPTION.fullmatch(word) is not None and is_secret_name(word)


def _counterparts(items: list[Any], counterparts: list[Any]) -> list[Any]:
    """For each item the one that it is compared with: that of the same name, or else that at the same position."""
    by_name = _by_name(counterparts)
    if by_name and _by_name(items):
        return [by_name.get(item["name"], _MISSING) for item in items]
    return [*counterparts, *[_MISSING] * len(items)][: len(items)]


def _by_name(items: list[Any]) -> dict[str, Any]:
    """The items by name; empty unless each has a name of its own."""
    named = {item["name"]: item for item in items if isinstance(item, dict) and isinstance(item.get("name"), str)}
    return named if len(named) == len(items) else {}
