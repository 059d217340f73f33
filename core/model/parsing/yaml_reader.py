"""Parses YAML text to plain data and records the line of each value. Tags never create objects.

`core.model.parsing.yaml_scalars` converts unquoted values, with different rules for documents and Kubernetes objects.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator
from dataclasses import dataclass, field
from functools import cached_property
from math import isfinite
from typing import TYPE_CHECKING, Any, Literal

from yaml.nodes import MappingNode, Node, ScalarNode, SequenceNode

from core.model.parsing.confusables import describe_foreign_line
from core.model.parsing.syntax_problems import SyntaxProblem, UnreadableYaml, split_lines
from core.model.parsing.yaml_nodes import MAX_DEPTH, MAX_VALUES, PLAIN, TAG, compose, compose_all, too_many
from core.model.parsing.yaml_scalars import ScalarResolver, document_scalar, is_manifests_field

if TYPE_CHECKING:
    from core.model.base import Path

__all__ = ["Position", "SyntaxProblem", "Tree", "UnreadableYaml", "read", "type_of"]

ValueType = Literal["text", "number", "truth value", "nothing", "mapping", "list"]

VALUE_TYPES: dict[type, ValueType] = {
    str: "text",
    int: "number",
    float: "number",
    bool: "truth value",
    type(None): "nothing",
    dict: "mapping",
    list: "list",
}
TAGGED_TYPES: dict[str, ValueType] = {
    f"{TAG}int": "number",
    f"{TAG}float": "number",
    f"{TAG}bool": "truth value",
    f"{TAG}null": "nothing",
}
"""Allowed tags, with the type that the value must have."""

_TEXT = f"{TAG}str"
_KNOWN_TAGS = {_TEXT, f"{TAG}map", f"{TAG}seq", PLAIN, *TAGGED_TYPES}


def type_of(value: object) -> ValueType:
    """The type of a parsed value. TOML's dates and times count as numbers, because they are unquoted too."""
    return VALUE_TYPES.get(type(value), "number")


@dataclass(frozen=True, slots=True)
class Position:
    """The position of a value: its line (that of its key, if any), its type, and the original text of a scalar."""

    line: int
    value_type: ValueType
    raw: str = ""


@dataclass
class Tree:
    """The data of a document, the position of each value by path, and the mistakes that did not prevent parsing."""

    text: str
    data: Any = None
    positions: dict[Path, Position] = field(default_factory=dict)
    mistakes: list[SyntaxProblem] = field(default_factory=list)

    def line(self, path: Path) -> int:
        """The line of a value or, if it is missing, of the nearest value that contains it."""
        while path and path not in self.positions:
            path = path[:-1]
        return self.positions[path].line

    def source(self, line: int) -> str:
        """The original text of a line."""
        return self._lines[line - 1]

    @cached_property
    def _lines(self) -> list[str]:
        return split_lines(self.text)


def read(text: str, resolve_scalar: ScalarResolver = document_scalar) -> Tree:
    """Parse one document; the data of an empty text is None.

    Raises:
        UnreadableYaml: the text is not valid YAML, contains several documents, is too long or nested too deeply.
    """
    node, second_document_line = compose(text)
    tree = Tree(text, positions={(): Position(1, "nothing")})
    if node is not None:
        tree.data = _Reader(tree, resolve_scalar).value(node, (), None)
    if second_document_line:
        raise UnreadableYaml(second_document_line, "a second document", "one document in a file", tree.data)
    return tree


class _Reader:
    """Converts nodes to data. Aliases are expanded, and their expanded size counts."""

    def __init__(self, tree: Tree, resolve_scalar: ScalarResolver) -> None:
        self._tree = tree
        self._resolve_scalar = resolve_scalar
        self._count = 0

    def value(self, node: Node, path: Path, key: Node | None) -> Any:
        line = _line(key or node)
        self._check_limits(line, len(path))
        if node.tag not in _KNOWN_TAGS:
            self._report(line, path, "a tag `!…`", "plain values without tags")
            node = ScalarNode(PLAIN, "", node.start_mark, node.end_mark)
        if isinstance(node, ScalarNode) and node.style == "|" and self._is_pasted(path):
            node = _pasted_documents(node)
        if isinstance(node, ScalarNode):
            data = self._scalar(node, path)
            self._tree.positions[path] = Position(line, VALUE_TYPES[type(data)], node.value)
            return data
        self._tree.positions[path] = Position(line, "mapping" if isinstance(node, MappingNode) else "list")
        if isinstance(node, MappingNode):
            return self._mapping(node, path)
        return [self.value(item, (*path, index), None) for index, item in enumerate(node.value)]

    def _is_pasted(self, path: Path) -> bool:
        return self._resolve_scalar is document_scalar and is_manifests_field(path)

    def _mapping(self, node: MappingNode, path: Path) -> dict[Hashable, Any]:
        data: dict[Hashable, Any] = {}
        lines: dict[str, int] = {}
        for key, item in node.value:
            line = _line(key)
            if _is_merge_key(key):
                continue
            if not isinstance(key, ScalarNode) or key.tag not in _KNOWN_TAGS:
                description = describe_foreign_line(self._tree.source(line)) or (
                    "a field's name that is not text",
                    "text as a field's name",
                )
                self._report(line, path, *description)
            elif key.value in lines:
                actual = f"the duplicate field `{_shorten(key.value)}`, already in line {lines[key.value]}"
                self._report(line, (*path, key.value), actual, "each field once")
            else:
                lines[key.value] = line
                data[key.value] = self.value(item, (*path, key.value), key)
        for key, item in self._merged_fields(node, path):
            if key.value not in data:
                data[key.value] = self.value(item, (*path, key.value), key)
        return data

    def _merged_fields(self, node: MappingNode, path: Path, depth: int = 0) -> Iterator[tuple[Node, Node]]:
        """The fields that `<<` merges into a mapping; earlier ones take precedence (https://yaml.org/type/merge.html)."""
        for key, item in node.value:
            if not _is_merge_key(key):
                continue
            for source in item.value if isinstance(item, SequenceNode) else [item]:
                self._check_limits(_line(key), depth, len(source.value))
                if not isinstance(source, MappingNode):
                    self._report(_line(key), path, "`<<` without a mapping", "`<<: *NAME`, where `&NAME` is a mapping")
                    continue
                yield from (
                    pair for pair in source.value if isinstance(pair[0], ScalarNode) and not _is_merge_key(pair[0])
                )
                yield from self._merged_fields(source, path, depth + 1)

    def _scalar(self, node: ScalarNode, path: Path) -> Any:
        text: str = node.value
        if node.tag == _TEXT:
            return text
        value, tagged_type = self._resolve_scalar(text, path), TAGGED_TYPES.get(node.tag)
        if tagged_type and VALUE_TYPES[type(value)] != tagged_type:
            self._report(_line(node), path, "a value that does not fit its tag", "plain values without tags")
            return None
        if isinstance(value, float) and not isfinite(value):
            self._report(_line(node), path, "a number that is not finite", "a number, or a text in quotes")
            return None
        return value

    def _check_limits(self, line: int, depth: int, values: int = 1) -> None:
        self._count += values
        if self._count > MAX_VALUES:
            raise too_many(line, MAX_VALUES)
        if depth > MAX_DEPTH:
            raise UnreadableYaml(
                line, "an alias that contains itself, or values nested too deeply", f"at most {MAX_DEPTH} levels"
            )

    def _report(self, line: int, path: Path, actual: str, allowed: str) -> None:
        self._tree.mistakes.append(SyntaxProblem(line, path, actual, allowed))


def _pasted_documents(block: ScalarNode) -> SequenceNode:
    """The documents of a text after `|` as a list; empty lines before them keep their line numbers."""
    documents = list(compose_all("\n" * _line(block) + block.value, MAX_VALUES))
    return SequenceNode(f"{TAG}seq", documents, block.start_mark, block.end_mark)


def _line(node: Node) -> int:
    line: int = node.start_mark.line
    return line + 1


def _is_merge_key(key: Node) -> bool:
    return key.tag == PLAIN and key.value == "<<"


def _shorten(text: str) -> str:
    return text if len(text) <= 60 else f"{text[:60]}…"
