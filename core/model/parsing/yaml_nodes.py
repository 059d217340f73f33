"""Parses YAML text to nodes with libyaml. kubectl's parser is a port of it, so both accept the same texts."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from yaml.composer import Composer
from yaml.error import MarkedYAMLError
from yaml.events import AliasEvent, DocumentEndEvent, Event, ScalarEvent, StreamEndEvent
from yaml.nodes import MappingNode, Node, ScalarNode
from yaml.reader import ReaderError
from yaml.resolver import BaseResolver

from core.model.parsing.syntax_problems import UnreadableYaml, split_lines
from core.model.parsing.yaml_errors import explain_yaml_error

try:
    from yaml import CBaseLoader as Parser
except ImportError:  # PyYAML was built without libyaml: the Python parser is slower and accepts fewer tabs.
    from core.model.parsing.yaml_fallback import Parser  # type: ignore[assignment]

MAX_LENGTH = 3_000_000
"""Maximum number of characters: enough for the largest object that etcd accepts (1.5 MiB), with its indentation."""

MAX_DEPTH = 64
MAX_VALUES = 50_000

TAG = "tag:yaml.org,2002:"
PLAIN = "plain"
"""The tag of an unquoted scalar; the caller determines its type."""


_NESTED = re.compile(rf"[\[{{]{{{MAX_DEPTH + 1}}}")
_SURROGATE = re.compile(r"\\u[dD][89abAB]")
_ESCAPE = re.compile(r"\\(?:u([dD][89abAB]..)\\u([dD][c-fC-F]..)|.)")


def compose(text: str) -> tuple[Node | None, int]:
    """Parse the first document; returns its node or None, and the line on which a second document starts or 0.

    Raises:
        UnreadableYaml: the text is not valid YAML, too long, or nested too deeply.
    """
    if len(text) > MAX_LENGTH:
        raise UnreadableYaml(1, f"{len(text)} characters", f"a document of at most {MAX_LENGTH} characters")
    with explained(text):
        composer = _Composer(_join_surrogate_pairs(text), MAX_VALUES)
        node = composer.get_node() if composer.check_node() else None
        return node, composer.second_document_line()


def compose_all(text: str, max_values: int) -> Iterator[Node]:
    """Parse the documents of a text one after another.

    Raises:
        UnreadableYaml: the text is not valid YAML, has too many values, or is nested too deeply.
    """
    with explained(text):
        composer = _Composer(_join_surrogate_pairs(text), max_values)
        while composer.check_node():
            if (node := composer.get_node()) is not None:
                yield node


def events_of(text: str) -> Iterator[Event]:
    """The parser's events for a text. Consume them inside `explained`, which translates the parser's errors."""
    return iter(Parser(_join_surrogate_pairs(text)).get_event, None)


@contextmanager
def explained(text: str, lines_before: int = 0) -> Iterator[None]:
    """Turn the parser's errors into `UnreadableYaml`; `lines_before` is the offset of the text in its file."""
    try:
        with _translated(text):
            yield
    except UnreadableYaml as error:
        raise UnreadableYaml(error.mistake.line + lines_before, error.mistake.found, error.mistake.allowed) from None


@contextmanager
def _translated(text: str) -> Iterator[None]:
    try:
        yield
    except ReaderError as error:
        raise _unprintable(text, chr(error.character)) from None
    except UnicodeEncodeError as error:
        raise _unprintable(text, text[error.start]) from None
    except MarkedYAMLError as error:
        unreadable = explain_yaml_error(error, text)
        # libyaml gives up on a long line where a field may begin, before it has passed on any of its brackets.
        is_nested = _NESTED.search(split_lines(text)[unreadable.mistake.line - 1])
        raise too_deep(unreadable.mistake.line) if is_nested else unreadable from None


def too_deep(line: int) -> UnreadableYaml:
    return UnreadableYaml(line, f"values nested more than {MAX_DEPTH} deep", f"at most {MAX_DEPTH} levels")


def too_many(line: int, limit: int) -> UnreadableYaml:
    return UnreadableYaml(line, f"more than {limit} values, including expanded aliases", f"at most {limit} values")


def _unprintable(text: str, character: str) -> UnreadableYaml:
    line = text.count("\n", 0, text.index(character)) + 1
    return UnreadableYaml(line, f"the character U+{ord(character):04X}", "printable text")


def _join_surrogate_pairs(text: str) -> str:
    """Join surrogate pairs: JSON uses two escapes for a character above U+FFFF, such as an emoji, and YAML one."""
    if not _SURROGATE.search(text):
        return text
    try:
        json.loads(text)
    except (ValueError, RecursionError):
        return text
    return _ESCAPE.sub(lambda match: _join_surrogates(match[1], match[2]) if match[1] else match[0], text)


def _join_surrogates(high: str, low: str) -> str:
    return (bytes.fromhex(high) + bytes.fromhex(low)).decode("utf-16-be")


class _Composer(Composer, Parser, BaseResolver):
    """Creates nodes, never objects, and limits the depth and number of values."""

    def __init__(self, text: str, max_values: int) -> None:
        Parser.__init__(self, text)
        Composer.__init__(self)
        BaseResolver.__init__(self)
        self._depth = 0
        self._count = 0
        self._max_values = max_values

    def compose_node(self, parent: Node | None, index: Any) -> Node | None:
        self._depth += 1
        self._count += 1
        if self._depth > MAX_DEPTH:
            raise too_deep(self._line())
        if self._count > 2 * self._max_values:
            # Keys are nodes, too, hence the factor.
            limit = self._max_values
            raise UnreadableYaml(self._line(), f"more than {limit} values", f"at most {limit} values")
        if not self.check_event(AliasEvent):
            # YAML lets a later anchor replace an earlier one of its name, which PyYAML refuses.
            self.anchors.pop(getattr(self.peek_event(), "anchor", None), None)
        node = super().compose_node(parent, index)
        self._depth -= 1
        return node

    def second_document_line(self) -> int:
        """The line of the next document that is not empty, or 0 if there is none."""
        while not self.check_event(StreamEndEvent):
            line = self._line()
            self.get_event()
            content = self.get_event()
            if not isinstance(content, ScalarEvent) or content.value or not self.check_event(DocumentEndEvent):
                return line
            self.get_event()
        return 0

    def _line(self) -> int:
        mark: Any = getattr(self.peek_event(), "start_mark", None)
        return mark.line + 1 if mark else 1

    def resolve(self, kind: type[Node], value: Any, implicit: Any) -> str:
        if kind is ScalarNode:
            return PLAIN if implicit[0] else f"{TAG}str"
        return f"{TAG}map" if kind is MappingNode else f"{TAG}seq"
