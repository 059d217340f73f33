"""Formats of rows that also have the cells of the user's own columns; the objects themselves are not kept."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cache
from typing import Any

import msgspec

from core.api.objects import Kind
from core.api.tables import PathColumn
from core.kube.client.decoding import ListMeta, RowFormat, ServerRow, TableRows, TypedRows, decode
from core.kube.tables.kinds import typed_kind
from core.kube.tables.path_columns import cell_text
from core.model.parsing.json_path import Finder, compile_path
from core.support.redact.objects import hide_secret_data


def path_format(kind: Kind, paths: Sequence[PathColumn]) -> RowFormat[Any]:
    """The format of a kind's rows with `path_cells`."""
    typed, cells = typed_kind(kind), _Cells(kind, paths)
    return _TypedPathRows(typed.row, cells) if typed else _TablePathRows(cells)


class _Cells:
    """Evaluates the paths; a Secret's values are hidden, as in its YAML."""

    def __init__(self, kind: Kind, paths: Sequence[PathColumn]) -> None:
        self._kind = kind
        self._finders = [_finder(path.path) for path in paths]

    def of(self, manifest: Mapping[str, Any]) -> tuple[str, ...]:
        # The items of a list have no kind.
        whole = {"apiVersion": self._kind.version, "kind": self._kind.kind, **manifest}
        visible = hide_secret_data(whole) if self._kind.built_in == "Secret" else whole
        return tuple(cell_text(find(visible)) for find in self._finders)


def _finder(path: str) -> Finder:
    """An invalid path spoils only its own column; the console reports the reason when it starts."""
    try:
        return compile_path(path)
    except ValueError:
        return lambda manifest: ["<invalid path>"]


@cache
def _with_cells(row: type[msgspec.Struct]) -> type[Any]:
    return msgspec.defstruct(row.__name__, [("path_cells", tuple[str, ...], ())], bases=(row,), frozen=True)


class _TypedPathRows(TypedRows[Any]):
    def __init__(self, row: type[msgspec.Struct], cells: _Cells) -> None:
        super().__init__(_with_cells(row))
        self._cells = cells

    def event(self, body: msgspec.Raw) -> Any:
        return msgspec.structs.replace(super().event(body), path_cells=self._cells.of(decode(body, dict)))


class _TablePathRows(TableRows):
    query: Sequence[tuple[str, str]] = (("includeObject", "Object"),)

    def __init__(self, cells: _Cells) -> None:
        super().__init__()
        self._cells = cells

    def page(self, body: bytes) -> tuple[Sequence[ServerRow], ListMeta]:
        rows, metadata = super().page(body)
        answer = decode(body, dict)
        manifests = _objects_of(answer) if answer.get("kind") == "Table" else answer.get("items") or ()
        return [self._extend(row, manifest) for row, manifest in zip(rows, manifests, strict=True)], metadata

    def event(self, body: msgspec.Raw) -> ServerRow:
        row, answer = super().event(body), decode(body, dict)
        return self._extend(row, _objects_of(answer)[0] if answer.get("kind") == "Table" else answer)

    def _extend(self, row: ServerRow, manifest: Mapping[str, Any]) -> ServerRow:
        extended: ServerRow = _with_cells(ServerRow)(*msgspec.structs.astuple(row), self._cells.of(manifest))
        return extended


def _objects_of(table: Mapping[str, Any]) -> Sequence[Mapping[str, Any]]:
    return [row["object"] for row in table.get("rows") or ()]
