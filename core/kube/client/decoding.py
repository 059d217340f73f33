"""Decodes answers of the API server into typed rows, or into the rows of server-side tables."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import Any, Generic, Protocol, TypeVar

import msgspec

from core.kube.rows import AnyRow, Metadata
from core.support.decodable import decodable
from core.support.errors import Trouble

T = TypeVar("T")
R_co = TypeVar("R_co", covariant=True)

JSON = "application/json"
TABLE = f"{JSON};as=Table;v=v1;g=meta.k8s.io,{JSON}"
"""Requests a server-side table, or a plain list from servers that do not support tables."""

METADATA = f"{JSON};as=PartialObjectMetadataList;v=v1;g=meta.k8s.io,{JSON}"
"""Requests a list with only the metadata of its objects, or a plain list."""


class ListMeta(msgspec.Struct, frozen=True, rename="camel"):
    """The resource version of a list, and the token of its next page."""

    resource_version: str = ""
    continue_: str = msgspec.field(default="", name="continue")


class Page(msgspec.Struct, frozen=True, rename="camel"):
    """A page of a list with undecoded items."""

    metadata: ListMeta
    items: list[msgspec.Raw] | None = None


class RowFormat(Protocol[R_co]):
    """Defines how the rows of a collection are requested and decoded; `query` is part of every request."""

    accept: str
    query: Sequence[tuple[str, str]]

    def page(self, body: bytes) -> tuple[Sequence[Any], ListMeta]:
        """The items of a page, decoded as little as possible, and the metadata of the list."""
        ...

    def rows(self, items: Sequence[Any]) -> Sequence[R_co]:
        """Decode items of a page."""
        ...

    def event(self, body: msgspec.Raw) -> R_co:
        """Decode the object of a watch event."""
        ...

    def bookmark(self, body: msgspec.Raw) -> str:
        """The resource version in a bookmark event."""
        ...


class TypedRows(Generic[T]):
    """Rows of one type, decoded directly from JSON."""

    accept = JSON
    query: Sequence[tuple[str, str]] = ()

    def __init__(self, row: type[T]) -> None:
        self._decoder = msgspec.json.Decoder(decodable(row))

    def page(self, body: bytes) -> tuple[Sequence[msgspec.Raw], ListMeta]:
        """The items of a page, and the metadata of the list."""
        page = decode(body, Page)
        return page.items or (), page.metadata

    def rows(self, items: Sequence[msgspec.Raw]) -> Sequence[T]:
        """Decode items of a page."""
        return [self.event(raw) for raw in items]

    def event(self, body: msgspec.Raw) -> T:
        """One row."""
        try:
            return self._decoder.decode(body)
        except msgspec.MsgspecError as error:
            raise decoding_error(error) from None

    def bookmark(self, body: msgspec.Raw) -> str:
        """The resource version in a bookmark event."""
        return decode(body, _Bookmark).metadata.resource_version


class MetadataRows(TypedRows[AnyRow]):
    """The metadata of any objects."""

    accept = METADATA

    def __init__(self) -> None:
        super().__init__(AnyRow)


class _Version(msgspec.Struct, frozen=True, rename="camel"):
    resource_version: str = ""


class _Bookmark(msgspec.Struct, frozen=True):
    metadata: _Version


class ColumnDefinition(msgspec.Struct, frozen=True, gc=False):
    """A column definition of the server; columns with a `priority` above 0 are only in the wide view."""

    name: str
    type: str = "string"
    format: str = ""
    priority: int = 0


class _Object(msgspec.Struct, frozen=True):
    metadata: Metadata


class _TableRow(msgspec.Struct, frozen=True):
    cells: tuple[Any, ...]
    object: _Object


class _Table(msgspec.Struct, frozen=True, rename="camel"):
    kind: str = ""
    metadata: ListMeta = ListMeta()
    column_definitions: tuple[ColumnDefinition, ...] | None = None
    rows: tuple[_TableRow, ...] | None = None


class ServerRow(msgspec.Struct, frozen=True, gc=False):
    """A row of a server-side table: the metadata of the object, and the cells with their indexes by column name.

    All rows of a table share `places`. Other clusters may have other columns for the same kind.
    """

    metadata: Metadata
    cells: tuple[Any, ...] = ()
    places: dict[str, int] = {}


class TableRows:
    """Rows of server-side tables for any kind; `columns` is available after the first table.

    APIs without table support return rows without cells.
    """

    accept = TABLE
    query: Sequence[tuple[str, str]] = (("includeObject", "Metadata"),)

    def __init__(self) -> None:
        self.columns: tuple[ColumnDefinition, ...] = ()
        self._places: dict[str, int] = {}

    def page(self, body: bytes) -> tuple[Sequence[ServerRow], ListMeta]:
        """The rows of a page, and the metadata of the list."""
        table = decode(body, _Table)
        if table.kind == "Table":
            return self._rows(table), table.metadata
        plain_list = decode(body, Page)
        return [ServerRow(decode(raw, _Object).metadata) for raw in plain_list.items or ()], plain_list.metadata

    def rows(self, items: Sequence[ServerRow]) -> Sequence[ServerRow]:
        """The rows are already decoded."""
        return items

    def event(self, body: msgspec.Raw) -> ServerRow:
        """One row."""
        table = decode(body, _Table)
        if table.kind != "Table":
            return ServerRow(decode(body, _Object).metadata)
        rows = self._rows(table)
        if len(rows) != 1:
            raise Trouble(f"unexpected answer of the API server: an event with a table of {len(rows)} rows")
        return rows[0]

    def bookmark(self, body: msgspec.Raw) -> str:
        """The resource version in a bookmark event; in some tables only the row has it."""
        table = decode(body, _Table)
        version = table.metadata.resource_version
        return version or (table.rows[0].object.metadata.resource_version if table.rows else "")

    def _rows(self, table: _Table) -> list[ServerRow]:
        if table.column_definitions:
            self.columns = _with_unique_names(table.column_definitions)
            self._places = {column.name: index for index, column in enumerate(self.columns)}
        return [ServerRow(row.object.metadata, row.cells, self._places) for row in table.rows or ()]


def _with_unique_names(columns: Sequence[ColumnDefinition]) -> tuple[ColumnDefinition, ...]:
    """Number the columns whose name is taken, as a custom kind's may be; "Namespace" is that of the object itself."""
    counts = Counter(["namespace"])
    unique = []
    for column in columns:
        counts[name := column.name.lower()] += 1
        unique.append(
            msgspec.structs.replace(column, name=f"{column.name}-{counts[name]}") if counts[name] > 1 else column
        )
    return tuple(unique)


def decode(body: bytes | msgspec.Raw, row: type[T]) -> T:
    """Decode an answer or a part of it.

    Raises:
        Trouble: it does not have this type.
    """
    try:
        return msgspec.json.decode(body, type=decodable(row))
    except msgspec.MsgspecError as error:
        raise decoding_error(error) from None


def decoding_error(error: msgspec.MsgspecError) -> Trouble:
    """The error for an answer with an unexpected format."""
    return Trouble(f"unexpected answer of the API server: {error}")
