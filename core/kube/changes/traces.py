"""Objects reduced to the fields that the timeline needs, such as who edited them and when.

Rows must not refer to the answer that they were decoded from, because watches keep them.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from datetime import datetime
from typing import Any

import msgspec

from core.api.tables import Health
from core.kube.changes.fields import managed_names
from core.kube.client.decoding import ListMeta, TableRows, TypedRows, decode
from core.kube.rows import Annotations, Metadata, Part


class TracedManager(Part, frozen=True):
    """Who manages which fields of an object, and when it last changed one of them.

    k8s.io/apimachinery/pkg/apis/meta/v1/types.go, `ManagedFieldsEntry`.
    """

    manager: str = ""
    time: datetime | None = None
    subresource: str = ""
    fields_v1: msgspec.Raw = msgspec.Raw(b"{}")


class _Annotations(Annotations, frozen=True):
    """The revision of a ReplicaSet, and whether it served an earlier one (pkg/controller/deployment/util)."""

    revision: str = msgspec.field(default="", name="deployment.kubernetes.io/revision")
    earlier: str = msgspec.field(default="", name="deployment.kubernetes.io/revision-history")


class TracedMetadata(Metadata, frozen=True):
    """Metadata with the managers of fields."""

    annotations: _Annotations = _Annotations()
    managed_fields: tuple[TracedManager, ...] = ()


class Edit(msgspec.Struct, frozen=True, gc=False):
    """Someone changed at least one of these fields at this time."""

    time: float
    who: str
    fields: tuple[str, ...]


class Trace(msgspec.Struct, frozen=True, gc=False):
    """An object with its edits since a time, and its specification as JSON if the kind's is compared.

    `scaled_by` set the replicas last; the server does not say when. `rollout` is the progress of a workload's pods.
    """

    metadata: Metadata
    edits: tuple[Edit, ...] = ()
    spec: bytes = b""
    scaled_by: str = ""
    rollout: Health = "good"


class TimedCondition(Part, frozen=True):
    """A condition, and when its status last changed."""

    type: str
    status: str
    reason: str = ""
    message: str = ""
    last_transition_time: datetime | None = None


class Ended(Part, frozen=True):
    """How and when a container ended."""

    exit_code: int = 0
    signal: int = 0
    reason: str = ""
    message: str = ""
    finished_at: datetime | None = None


class TracedState(Part, frozen=True):
    """The state of a container, if it has ended."""

    terminated: Ended | None = None


class ContainerTrace(Part, frozen=True):
    """The restarts of a container."""

    name: str
    restart_count: int = 0
    state: TracedState = TracedState()
    last_state: TracedState = TracedState()


class PodTraceStatus(Part, frozen=True):
    """The status of a pod."""

    phase: str = ""
    reason: str = ""
    message: str = ""
    conditions: tuple[TimedCondition, ...] = ()
    container_statuses: tuple[ContainerTrace, ...] = ()
    init_container_statuses: tuple[ContainerTrace, ...] = ()


class PodTrace(Part, frozen=True):
    """A pod."""

    metadata: Metadata
    status: PodTraceStatus = PodTraceStatus()


class _NodeSpec(Part, frozen=True):
    unschedulable: bool = False


class _NodeStatus(Part, frozen=True):
    conditions: tuple[TimedCondition, ...] = ()


class _Node(Part, frozen=True):
    metadata: TracedMetadata
    spec: _NodeSpec = _NodeSpec()
    status: _NodeStatus = _NodeStatus()


class NodeTrace(msgspec.Struct, frozen=True, gc=False):
    """A node: whether it is cordoned, its conditions, and its edits."""

    metadata: Metadata
    edits: tuple[Edit, ...]
    unschedulable: bool
    conditions: tuple[TimedCondition, ...]


class _Progress(Part, frozen=True):
    """How many pods of a workload there are, have the latest template, and are available."""

    conditions: tuple[TimedCondition, ...] = ()
    replicas: int = 0
    updated_replicas: int = 0
    available_replicas: int = 0
    desired_number_scheduled: int = 0
    updated_number_scheduled: int = 0
    number_available: int = 0

    @property
    def health(self) -> Health:
        if any(condition.reason == "ProgressDeadlineExceeded" for condition in self.conditions):
            return "bad"
        desired = self.replicas + self.desired_number_scheduled
        updated = self.updated_replicas + self.updated_number_scheduled
        return "good" if desired == updated == self.available_replicas + self.number_available else "busy"


class _Manifest(Part, frozen=True):
    metadata: TracedMetadata
    spec: msgspec.Raw = msgspec.Raw(b"{}")


class _ReducedRows(TypedRows[Any]):
    """Typed rows that are reduced as soon as they are decoded."""

    def __init__(self, row: type[Any], reduce: Callable[[Any], Any]) -> None:
        super().__init__(row)
        self._reduce = reduce

    def event(self, body: msgspec.Raw) -> Any:
        return self._reduce(super().event(body))


def pod_rows(since: float) -> TypedRows[Any]:
    """Pods."""
    return TypedRows(PodTrace)


def node_rows(since: float) -> TypedRows[Any]:
    """Nodes with their edits since then."""

    def reduce(node: _Node) -> NodeTrace:
        metadata, edits = _split(node.metadata, since)
        return NodeTrace(metadata, edits, node.spec.unschedulable, node.status.conditions)

    return _ReducedRows(_Node, reduce)


class _Workload(_Manifest, frozen=True):
    status: _Progress = _Progress()


def workload_rows(since: float) -> TypedRows[Any]:
    """Workloads with their specification and their progress."""

    def reduce(workload: _Workload) -> Trace:
        scalers = [entry.manager for entry in workload.metadata.managed_fields if entry.subresource == "scale"]
        scaler = scalers[-1] if scalers else ""
        return Trace(*_split(workload.metadata, since), bytes(workload.spec), scaler, workload.status.health)

    return _ReducedRows(_Workload, reduce)


def manifest_rows(since: float) -> TypedRows[Any]:
    """Objects with their specification."""

    def reduce(manifest: _Manifest) -> Trace:
        return Trace(*_split(manifest.metadata, since), bytes(manifest.spec))

    return _ReducedRows(_Manifest, reduce)


class _Object(msgspec.Struct, frozen=True):
    metadata: TracedMetadata


class _Row(msgspec.Struct, frozen=True):
    object: _Object


class _Table(msgspec.Struct, frozen=True, rename="camel"):
    metadata: ListMeta = ListMeta()
    rows: tuple[_Row, ...] | None = None


class MetadataTraceRows(TableRows):
    """Only the metadata of objects, so that no value of a Secret or ConfigMap is ever decoded."""

    def __init__(self, since: float) -> None:
        super().__init__()
        self._since = since

    def page(self, body: bytes) -> tuple[Sequence[Any], ListMeta]:
        table = decode(body, _Table)
        return table.rows or (), table.metadata

    def rows(self, items: Sequence[Any]) -> Sequence[Any]:
        return [Trace(*_split(row.object.metadata, self._since)) for row in items]

    def event(self, body: msgspec.Raw) -> Any:
        return self.rows(decode(body, _Table).rows or ())[0]


def _split(metadata: TracedMetadata, since: float) -> tuple[Metadata, tuple[Edit, ...]]:
    """The metadata without managers, and the edits since then; status updates do not count."""
    edits = [
        Edit(entry.time.timestamp(), entry.manager, managed_names(entry.fields_v1))
        for entry in metadata.managed_fields
        if entry.time is not None and entry.subresource != "status" and entry.time.timestamp() >= since
    ]
    plain = msgspec.structs.replace(metadata, managed_fields=())
    return plain, tuple(sorted(edits, key=lambda edit: edit.time))
