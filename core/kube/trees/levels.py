"""Tables of a single level of the workload trees: the top-level workloads, or the containers."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from core.api.live import derived
from core.api.objects import Kind
from core.api.tables import Column, LiveRow, TableQuery, TableShape
from core.kube.client.decoding import RowFormat, TypedRows
from core.kube.listings.derived import DerivedListing, is_owned
from core.kube.listings.listing import ClusterOpener
from core.kube.tables.columns import AGE, KIND, LABELS, NAME, NAMESPACE
from core.kube.tables.kinds import POD, TYPED
from core.kube.trees.building import container_lines
from core.kube.trees.containers import DetailedPodRow
from core.kube.trees.line_status import LineStatus, line_status
from core.kube.trees.listing import WORKLOADS, containers_shape

_SHAPES = {typed.kind: typed.shape for typed in TYPED if typed.kind in WORKLOADS and typed.kind is not POD}


class ContainerListing(DerivedListing):
    """The containers of the pods that the query selects."""

    def __init__(self, query: TableQuery, open_cluster: ClusterOpener) -> None:
        super().__init__(query, derived.CONTAINERS, open_cluster)
        self.shape = containers_shape(one_pod=query.fields.startswith("metadata.name="))
        self._lines: dict[str, Sequence[LiveRow]] = {}

    def _watched_kinds(self) -> Sequence[Kind]:
        return (POD,)

    def _row_format(self, kind: Kind) -> RowFormat[Any]:
        return TypedRows(DetailedPodRow)

    def _derive(self) -> Iterable[LiveRow]:
        self._lines = {key: self._lines_of(pod) for key, pod in self._objects.items()}
        return (line for lines in self._lines.values() for line in lines)

    def _lines_of(self, pod: LiveRow) -> Sequence[LiveRow]:
        """The container rows of a pod, reused while the pod is unchanged, as there may be thousands of pods."""
        known = self._lines.get(pod.key)
        return known if known and known[0].row is pod.row else tuple(container_lines(pod))


class WorkloadListing(DerivedListing):
    """Lists the workloads of all kinds that no other workload owns."""

    def __init__(self, query: TableQuery, open_cluster: ClusterOpener) -> None:
        super().__init__(query, derived.WORKLOADS, open_cluster)
        self.shape = TableShape(self.kind, _COLUMNS, lambda live: _state(live).health)

    def _watched_kinds(self) -> Sequence[Kind]:
        return tuple(_SHAPES)

    def _derive(self) -> Iterable[LiveRow]:
        uids = {live.row.metadata.uid for live in self._objects.values()}
        return (live for live in self._objects.values() if not is_owned(live, uids))


def _state(live: LiveRow) -> LineStatus:
    return line_status(live, _SHAPES[live.kind])


def _note(live: LiveRow, now: float = 0) -> str:
    """The images, or the schedule of a CronJob."""
    images = (column.text(live, now) for column in _SHAPES[live.kind].columns if column.title == "IMAGES")
    return next(images, "") or _state(live).note


_STATUS = Column("STATUS", lambda live, now: _state(live).status, lambda live: (_state(live).status,))
_COLUMNS = (NAME, KIND, NAMESPACE, _STATUS, AGE, Column("NOTE", _note, lambda live: (_note(live),)), LABELS)
