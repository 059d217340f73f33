"""Formats descriptions: fields in two columns, indented sections and tables."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from core.support.columns import aligned

Object = Mapping[str, Any]
Field = tuple[str, str]

NONE = "<none>"
_WIDTH = 16
_LONGEST = 200


def fields(pairs: Iterable[Field], indent: int = 0) -> list[str]:
    """Fields, a line each; the lines of a multi-line value are aligned."""
    lines = []
    for name, value in pairs:
        first, *rest = (value or NONE).splitlines() or [NONE]
        lines.append(f"{' ' * indent}{name + ':':<{_WIDTH}} {first}")
        lines += [f"{' ' * (indent + _WIDTH)} {line}" for line in rest]
    return lines


def section(title: str, lines: Sequence[str]) -> list[str]:
    """Indented lines with a title; nothing if there are no lines."""
    return [f"{title}:", *(f"  {line}" for line in lines)] if lines else []


def key_value_lines(entries: Mapping[str, Any] | None) -> str:
    """Labels or annotations, a line each; long lines are truncated."""
    lines = [f"{key}={value}" for key, value in sorted((entries or {}).items())]
    return "\n".join(line if len(line) <= _LONGEST else f"{line[: _LONGEST - 1]}…" for line in lines)


def table(header: Sequence[str], rows: Iterable[Sequence[str]]) -> list[str]:
    """A table with a header row and aligned columns."""
    return aligned([header, *rows])


def conditions(status: Object) -> list[str]:
    """The conditions of an object as a table."""
    entries = status.get("conditions") or ()
    if not entries:
        return []
    rows = [[str(condition.get(name, "")) for name in ("type", "status", "reason", "message")] for condition in entries]
    return section("Conditions", table(["Type", "Status", "Reason", "Message"], rows))


def value_at(manifest: Any, *path: str) -> Any:
    """The value at a path inside an object, None if the path does not exist."""
    for key in path:
        manifest = manifest.get(key) if isinstance(manifest, Mapping) else None
    return manifest


def as_text(value: Any) -> str:
    """A value as text; None is empty."""
    return "" if value is None else str(value).lower() if isinstance(value, bool) else str(value)
