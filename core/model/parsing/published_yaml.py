"""Parses manifests and values files like kubectl and Helm, straight from the parser's events to data.

Both divide a file with k8s.io/apimachinery, pkg/util/yaml/decoder.go, and decode it with go.yaml.in/yaml/v2, decode.go.
"""

from __future__ import annotations

import base64
import json
import re
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from math import isfinite
from typing import TYPE_CHECKING, Any

from yaml.composer import ComposerError
from yaml.events import (
    AliasEvent,
    CollectionEndEvent,
    CollectionStartEvent,
    DocumentStartEvent,
    MappingStartEvent,
    ScalarEvent,
)

from core.model.parsing.confusables import describe_foreign_line
from core.model.parsing.syntax_problems import SyntaxProblem, UnreadableYaml
from core.model.parsing.yaml_nodes import MAX_DEPTH, MAX_VALUES, TAG, events_of, explained, too_deep, too_many
from core.model.parsing.yaml_reader import TAGGED_TYPES, VALUE_TYPES, Position, Tree
from core.model.parsing.yaml_scalars import Scalar, ScalarResolver, field_name

if TYPE_CHECKING:
    from core.model.base import Path

_Event = Any
"""An event of the parser; the types of PyYAML do not describe their fields."""

_MARKS = re.compile(r"^\ufeff(?=---)|^(---[^\n]*\n)\ufeff", re.MULTILINE)
"""The byte-order marks of files that were joined."""

_TIGHT_COMMENT = re.compile(r"^---#", re.MULTILINE)
_JSON_OBJECT = re.compile(r"\s*(?=\{)")
_ONLY_IN_JSON = re.compile("[\x7f-\x9f\u2028\u2029\ufffe\uffff]")
"""The characters that JSON allows in a string, but YAML refuses or treats as the end of a line."""

_NO_TAGS = "plain values without tags"


def read_published(
    text: str, resolve_scalar: ScalarResolver, is_located: Callable[[Path], bool] = lambda path: False
) -> Iterator[Tree]:
    """Parse each document of a file.

    Positions take more memory than the data, so only the roots and the paths that `is_located` selects get one.

    Raises:
        UnreadableYaml: the text is not valid YAML, is nested too deeply, or its aliases expand too far.
    """
    reader, lines_before = _Reader(text, resolve_scalar, is_located), 0
    for part in _parts(text):
        with explained(part, lines_before):
            yield from reader.documents(part, lines_before)
        lines_before += part.count("\n")


def _parts(text: str) -> Iterator[str]:
    """Split a text into its leading JSON objects and the rest, which always ends with a newline."""
    start = 0
    while (end := _end_of_json(text, start)) > start:
        yield _ONLY_IN_JSON.sub(lambda match: f"\\u{ord(match[0]):04x}", text[start:end])
        start = end
    rest = _TIGHT_COMMENT.sub("--- #", _MARKS.sub(r"\1", text[start:]))
    yield rest if rest.endswith("\n") else f"{rest}\n"


def _end_of_json(text: str, start: int) -> int:
    opening = _JSON_OBJECT.match(text, start)
    try:
        return json.JSONDecoder(object_pairs_hook=len).raw_decode(text, opening.end())[1] if opening else start
    except (ValueError, RecursionError):
        return start


@dataclass(slots=True)
class _Anchored:
    """The events of a value with an anchor; `depth` counts its collections that have not ended."""

    events: list[_Event] = field(default_factory=list)
    depth: int = 0


class _Aliases:
    """Replaces each alias of a document by the events of the latest value with its anchor."""

    def __init__(self) -> None:
        self._anchors: dict[str, _Anchored] = {}
        self._open: list[_Anchored] = []

    def expanded(self, events: Iterator[_Event]) -> Iterator[_Event]:
        for event in events:
            if isinstance(event, AliasEvent):
                yield from map(self._recorded, self._events_of(event))
                continue
            if anchor := getattr(event, "anchor", None):
                self._anchors[anchor] = _Anchored()
                self._open.append(self._anchors[anchor])
            yield self._recorded(event) if self._open else event

    def _events_of(self, alias: _Event) -> list[_Event]:
        anchored = self._anchors.get(alias.anchor)
        if anchored is None:
            raise ComposerError(None, None, "found undefined alias", alias.start_mark)
        if anchored.depth:
            raise UnreadableYaml(alias.start_mark.line + 1, "an alias that contains itself", "an alias after its value")
        return anchored.events

    def _recorded(self, event: _Event) -> _Event:
        for anchored in self._open:
            anchored.events.append(event)
            anchored.depth += isinstance(event, CollectionStartEvent) - isinstance(event, CollectionEndEvent)
        if self._open and not self._open[-1].depth:
            self._open.pop()
        return event


class _Reader:
    """Converts parser events to data. Of duplicate fields the last one wins, even if it comes from a merge (`<<`)."""

    def __init__(self, text: str, resolve_scalar: ScalarResolver, is_located: Callable[[Path], bool]) -> None:
        self._resolve_scalar = resolve_scalar
        self._is_located = is_located
        # Without aliases, a value takes at least two characters.
        self._remaining = self._max_values = MAX_VALUES + len(text) // 2
        self._tree = Tree(text)
        self._events: Iterator[_Event] = iter(())
        self._first_line = 1

    def documents(self, part: str, lines_before: int) -> Iterator[Tree]:
        self._first_line, events = lines_before + 1, events_of(part)
        for event in events:
            if isinstance(event, DocumentStartEvent):
                self._tree, self._events = Tree(self._tree.text), _Aliases().expanded(events)
                root = next(self._events)
                self._tree.data = self._value(root, (), root, 1)
                yield self._tree

    def _value(self, event: _Event, path: Path, key: _Event, depth: int) -> Any:
        """Read the value that begins with `event`; its position is the line of `key`."""
        self._check_limits(event, depth)
        if isinstance(event, ScalarEvent):
            data: Any = self._scalar(event, path)
        else:
            data = self._collection(event, path, depth)
        if not path or self._is_located(path):
            self._tree.positions[path] = Position(self._line(key), VALUE_TYPES[type(data)])
        return data

    def _collection(self, start: _Event, path: Path, depth: int) -> Any:
        if start.tag and not start.tag.startswith(TAG):
            self._report(start, path, "a tag `!…`", _NO_TAGS)
        if isinstance(start, MappingStartEvent):
            return self._mapping(path, depth + 1)
        return [self._value(item, (*path, index), item, depth + 1) for index, item in enumerate(self._inner())]

    def _inner(self) -> Iterator[_Event]:
        """The first events of the items or keys of the collection that has just begun."""
        while not isinstance(event := next(self._events), CollectionEndEvent):
            yield event

    def _mapping(self, path: Path, depth: int) -> dict[str, Any]:
        data: dict[str, Any] = {}
        for key in self._inner():
            if not isinstance(key, ScalarEvent):
                self._skip_field(key, path, depth)
            elif key.value == "<<" and (_is_plain(key) or key.tag == f"{TAG}merge"):
                data |= self._merged(key, path, depth)
            else:
                name = sys.intern(self._name(key, path))
                data[name] = self._value(next(self._events), (*path, name), key, depth)
        return data

    def _name(self, key: _Event, path: Path) -> str:
        if key.tag and not key.tag.startswith(TAG):
            self._report(key, path, "a tag `!…`", _NO_TAGS)
        return field_name(key.value) if _is_plain(key) or key.tag in TAGGED_TYPES else str(key.value)

    def _skip_field(self, key: _Event, path: Path, depth: int) -> None:
        self._value(key, (*path, ""), key, depth)
        self._value(next(self._events), (*path, ""), key, depth)
        description = describe_foreign_line(self._tree.source(self._line(key)))
        self._report(key, path, *description or ("a field's name that is not text", "text as a field's name"))

    def _merged(self, key: _Event, path: Path, depth: int) -> dict[str, Any]:
        """The fields after `<<`; in a list of mappings, earlier ones take precedence."""
        first = next(self._events)
        is_list = not isinstance(first, ScalarEvent | MappingStartEvent)
        sources = [self._value(source, path, key, depth) for source in (self._inner() if is_list else [first])]
        if not all(isinstance(source, dict) for source in sources):
            self._report(key, path, "`<<` without a mapping", "`<<: *NAME`, where `&NAME` is a mapping")
            return {}
        return {name: value for source in reversed(sources) for name, value in source.items()}

    def _scalar(self, event: _Event, path: Path) -> Scalar:
        if event.tag:
            return self._tagged(event, path)
        return self._resolved(event, path) if _is_plain(event) else event.value

    def _resolved(self, event: _Event, path: Path) -> Scalar:
        value = self._resolve_scalar(event.value, path)
        if isinstance(value, float) and not isfinite(value):
            self._report(event, path, "a number that is not finite", "a number, or a text in quotes")
            return None
        return value

    def _tagged(self, event: _Event, path: Path) -> Scalar:
        """The value of a scalar with a tag; an unknown tag is reported as a mistake.

        Go would drop such a tag, and with it a password that begins with `!`.
        """
        if event.tag == f"{TAG}binary":
            return self._binary(event, path)
        if event.tag in TAGGED_TYPES:
            value = self._resolved(event, path)
            if VALUE_TYPES[type(value)] != TAGGED_TYPES[event.tag]:
                self._report(event, path, "a value that does not fit its tag", _NO_TAGS)
            return value
        if event.tag not in (f"{TAG}str", f"{TAG}value", "!"):
            self._report(event, path, "a tag `!…`", f"{_NO_TAGS}; text that begins with `!` in quotes")
        return str(event.value)

    def _binary(self, event: _Event, path: Path) -> str:
        try:
            return base64.b64decode("".join(event.value.split()), validate=True).decode()
        except ValueError:
            allowed = "UTF-8 in base64 after `!!binary`; other data as base64 without the tag"
            self._report(event, path, "`!!binary` that is no text", allowed)
            return str(event.value)

    def _check_limits(self, event: _Event, depth: int) -> None:
        """Raise if there are too many values or they are nested too deeply.

        Like the parser's errors, these count lines from the start of the part.
        """
        self._remaining -= 1
        if self._remaining < 0:
            raise too_many(event.start_mark.line + 1, self._max_values)
        if depth > MAX_DEPTH:
            raise too_deep(event.start_mark.line + 1)

    def _line(self, event: _Event) -> int:
        return self._first_line + int(event.start_mark.line)

    def _report(self, event: _Event, path: Path, actual: str, allowed: str) -> None:
        self._tree.mistakes.append(SyntaxProblem(self._line(event), path, actual, allowed))


def _is_plain(scalar: _Event) -> bool:
    return not scalar.tag and not scalar.style
