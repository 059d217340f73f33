"""Gives a TOML file the form of a parsed document, so that its mistakes are reported alike."""

from __future__ import annotations

import tomllib
from collections.abc import Iterator
from typing import Any

from core.model.base import Path
from core.model.parsing.encoding import decode_text
from core.model.parsing.toml import parse_toml
from core.model.parsing.yaml_reader import Position, Tree, type_of


def read_toml(content: bytes) -> Tree:
    """Parse TOML into a tree, in which a value's line is the first of its statement.

    Raises `ValueError` as `parse_toml` does.
    """
    tree = Tree(decode_text(content), parse_toml(content))
    lines = _lines(tree.text)
    for path, value in _walk((), tree.data):
        raw = "" if isinstance(value, dict | list) else str(value).lower() if isinstance(value, bool) else str(value)
        tree.positions[path] = Position(lines.get(path, 1), type_of(value), raw)
    return tree


def _lines(text: str) -> dict[Path, int]:
    """The number of the first line that names each path, since tomllib keeps no line numbers."""
    lines: dict[Path, int] = {}
    lengths: dict[Path, int] = {}
    table: Path = ()
    for line, is_header, data in _statements(text):
        if is_header:
            table = _table(data, lengths)
        paths = [table[: end + 1] for end in range(len(table))] if is_header else dict(_walk(table, data))
        for path in paths:
            lines.setdefault(path, line)
    return lines


def _statements(text: str) -> Iterator[tuple[int, bool, dict[str, Any]]]:
    """Split valid TOML into statements: (line number, whether it is a header, data).

    Each statement is the shortest run of lines that is valid by itself.
    """
    lines, start = text.split("\n"), 0
    for end in range(len(lines)):
        try:
            data = tomllib.loads("\n".join(lines[start : end + 1]))
        except tomllib.TOMLDecodeError:
            continue
        yield start + 1, lines[start].lstrip().startswith("["), data
        start = end + 1


def _table(header: Any, lengths: dict[Path, int]) -> Path:
    """The path that a header opens; `lengths` counts the items of the lists of tables so far."""
    path: Path = ()
    while isinstance(header, dict) and header:
        ((name, header),) = header.items()
        path = (*path, name)
        if isinstance(header, list):
            lengths[path] = lengths.get(path, 0) + 1
        if path in lengths:
            path = (*path, lengths[path] - 1)
    return path


def _walk(root: Path, data: Any) -> Iterator[tuple[Path, Any]]:
    pending = [(root, data)]
    while pending:
        path, value = pending.pop()
        yield path, value
        parts = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
        pending += [((*path, part), inner) for part, inner in parts]
