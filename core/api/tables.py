"""Tables of live objects: queries, rows, columns and changes."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import field
from typing import Any, Literal

from core.api.objects import ClusterRef, Kind, Target
from core.support.lazy_dataclasses import dataclass

Health = Literal["good", "busy", "warn", "bad", "done", "unknown"]
"""The health of an object: healthy, in progress, needs attention, failed, finished or unknown."""

SortKey = tuple[Any, ...]

Resource = Literal["cpu", "memory"]
Bound = Literal["requests", "limits"]
PathType = Literal["text", "number", "age"]


@dataclass(frozen=True, slots=True)
class PathColumn:
    """A column of the user's own for the kind with this name, with the values that a JSONPath selects."""

    kind: str
    title: str
    path: str
    type: PathType = "text"
    wide: bool = False


@dataclass(frozen=True, slots=True)
class TableQuery:
    """A query for a table: the objects of one kind in one or more clusters.

    `resource` is any name of a kind ("pods", "po", "deployments.apps"). Without `namespaces`, all are included.
    `labels` and `fields` are selectors that the server applies. Of `columns`, those for its kind are added.
    `owner` keeps only what the object with this uid owns, and `names` only the objects with these names.
    """

    clusters: tuple[ClusterRef, ...]
    resource: str
    namespaces: tuple[str, ...] = ()
    labels: str = ""
    fields: str = ""
    columns: tuple[PathColumn, ...] = ()
    owner: str = ""
    through_replica_sets: bool = False
    """Whether `owner` owns the objects indirectly, through ReplicaSets with the same labels, as a Deployment does."""
    names: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class LiveRow:
    """An object in a table; `key` is unique across clusters and constant for the lifetime of the object.

    `row` is a typed row of `core.kube`, or a `ServerRow` with the cells of the server's table.
    `origin` is as in `Target`. A `fault` is one that the row itself does not show, such as a Service without backends.
    """

    key: str
    cluster: ClusterRef
    kind: Kind
    row: Any
    origin: str = field(default="", kw_only=True)
    fault: Health | None = field(default=None, kw_only=True)

    @property
    def name(self) -> str:
        return str(self.row.metadata.name)

    @property
    def namespace(self) -> str:
        return str(self.row.metadata.namespace)

    @property
    def labels(self) -> dict[str, str]:
        labels: dict[str, str] = self.row.metadata.labels
        return labels

    @property
    def target(self) -> Target:
        """The object as the target of an operation."""
        metadata = self.row.metadata
        return Target(
            self.cluster, self.kind, metadata.name, metadata.namespace, metadata.uid, row=self.row, origin=self.origin
        )


@dataclass(frozen=True, slots=True)
class Column:
    """A column: `text` takes a row and the current time in seconds since the epoch, `sort` returns the sort key.

    `wide` columns are only in the wide view, `right` columns are right-aligned. `ages` marks a text that depends on the
    current time. Columns with numbers have an `amount`, with which filters compare: `seconds` if it is a duration,
    None for rows without a value.
    """

    title: str
    text: Callable[[LiveRow, float], str]
    sort: Callable[[LiveRow], SortKey]
    wide: bool = False
    right: bool = False
    ages: bool = False
    amount: Callable[[LiveRow, float], float | None] | None = None
    seconds: bool = False


@dataclass(frozen=True, slots=True)
class TableShape:
    """The columns of a kind's table, in their order, and the function that rates the health of a row.

    Kinds with metrics have `reserved`, which returns the cores or bytes that a row requests or may use, 0 if unlimited.
    The rows of a `tree` are `core.api.live.trees.TreeRow`s.
    """

    kind: Kind
    columns: tuple[Column, ...]
    health: Callable[[LiveRow], Health]
    reserved: Callable[[LiveRow, Resource, Bound], float] | None = None
    tree: bool = False


@dataclass(frozen=True, slots=True)
class SourceState:
    """Whether the rows from one cluster and namespace ("" for all) are current.

    `since` is when the connection was lost, in seconds since the epoch, None while the rows are current; `retry` is the
    time of the next attempt. `synced` is False until the first list is complete.
    """

    cluster: ClusterRef
    namespace: str
    synced: bool = False
    since: float | None = None
    trouble: str = ""
    retry: float | None = None


@dataclass(frozen=True, slots=True)
class TableChanged:
    """The changes since the last batch: new or modified rows, and the keys of deleted ones.

    `reshaped` means that the columns changed, `sources` that the state of a source changed.
    """

    rows: tuple[LiveRow, ...] = ()
    gone: tuple[str, ...] = ()
    reshaped: bool = False
    sources: bool = False
