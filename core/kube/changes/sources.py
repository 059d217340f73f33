"""The kinds whose changes a timeline shows, and how each is read."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from core.api.live.changes import Change, ChangesQuery
from core.api.objects import ClusterRef, Kind
from core.kube.changes.events import event_changes
from core.kube.changes.objects import (
    cordon_change,
    deletion_change,
    is_unchanged,
    node_changes,
    object_changes,
    pod_changes,
    spec_change,
)
from core.kube.changes.releases import is_release, release_changes
from core.kube.changes.subjects import subject_of
from core.kube.changes.traces import (
    MetadataTraceRows,
    NodeTrace,
    PodTrace,
    Trace,
    manifest_rows,
    node_rows,
    pod_rows,
    workload_rows,
)
from core.kube.client.decoding import RowFormat, TypedRows
from core.kube.rows import EventRow
from core.kube.tables.kinds import (
    CLAIM,
    CONFIG_MAP,
    CRON_JOB,
    DAEMON_SET,
    DEPLOYMENT,
    EVENT,
    INGRESS,
    JOB,
    NAMESPACE,
    NODE,
    POD,
    SECRET,
    SERVICE,
    STATEFUL_SET,
)

REVISIONED_KINDS = (DEPLOYMENT, STATEFUL_SET, DAEMON_SET)
"""The kinds that keep revisions."""

_AUTOSCALER = Kind("HorizontalPodAutoscaler", "horizontalpodautoscalers", "autoscaling/v2", short=("hpa",))
_POLICY = Kind("NetworkPolicy", "networkpolicies", "networking.k8s.io/v1", short=("netpol",))
_BUDGET = Kind("PodDisruptionBudget", "poddisruptionbudgets", "policy/v1", short=("pdb",))
_ROLE = Kind("Role", "roles", "rbac.authorization.k8s.io/v1")
_BINDING = Kind("RoleBinding", "rolebindings", "rbac.authorization.k8s.io/v1")


@dataclass(frozen=True, slots=True)
class ReadContext:
    """What a reader needs besides the object: its cluster and kind, the start of the timeline, and the present time."""

    cluster: ClusterRef
    kind: Kind
    since: float
    now: float


Reader = Callable[[ReadContext, Any, Any], Iterator[Change]]
"""Derives the changes of an object; `before` is the version before it, None if none was seen."""


@dataclass(frozen=True, slots=True)
class WatchedKind:
    """A kind, the format of its rows, and the function that reads their changes."""

    kind: Kind
    rows: Callable[[float], RowFormat[Any]]
    read: Reader


def deletion_changes(context: ReadContext, row: Any) -> Iterator[Change]:
    """The deletion of an object; events only expire, and Helm removes its old revisions."""
    if context.kind != EVENT and not (isinstance(row, Trace) and is_release(row)):
        yield deletion_change(subject_of(context.cluster, context.kind, row.metadata), context.now)


def sources(query: ChangesQuery) -> Sequence[WatchedKind]:
    """What to read for a query; kinds without a namespace only for whole clusters, or for a single object of theirs."""
    target = query.target
    if target is None:
        return [source for source in _SOURCES if source.kind.namespaced or not query.namespaces]
    relevant = [source for source in _SOURCES if source.kind == target.kind or source.kind in (EVENT, *_OWNED)]
    if not target.kind.namespaced:
        relevant = [source for source in relevant if source.kind in (EVENT, target.kind)]
    has_source = any(source.kind == target.kind for source in relevant)
    return relevant if has_source else [*relevant, WatchedKind(target.kind, MetadataTraceRows, _read_metadata)]


def _read_metadata(context: ReadContext, before: Any, row: Trace) -> Iterator[Change]:
    changed_object = subject_of(context.cluster, context.kind, row.metadata)
    read = release_changes if is_release(row) else object_changes
    yield from read(changed_object, row, context.since)


def _read_manifest(context: ReadContext, before: Trace | None, row: Trace) -> Iterator[Change]:
    changed_object = subject_of(context.cluster, context.kind, row.metadata)
    yield from object_changes(changed_object, row, context.since)
    if before is not None and before.spec:
        yield from spec_change(changed_object, before.spec, row, context.now)


def _read_pod(context: ReadContext, before: Any, row: PodTrace) -> Iterator[Change]:
    if not is_unchanged(row, context.since):
        yield from pod_changes(subject_of(context.cluster, context.kind, row.metadata), row, context.since)


def _read_node(context: ReadContext, before: NodeTrace | None, row: NodeTrace) -> Iterator[Change]:
    node = subject_of(context.cluster, context.kind, row.metadata)
    yield from node_changes(node, row, context.since)
    if before is not None and before.unschedulable != row.unschedulable:
        yield cordon_change(node, row.unschedulable, context.now)


def _read_event(context: ReadContext, before: Any, row: EventRow) -> Iterator[Change]:
    yield from event_changes(context.cluster, row, context.since)


def _event_rows(since: float) -> TypedRows[Any]:
    return TypedRows(EventRow)


_SOURCES: tuple[WatchedKind, ...] = (
    WatchedKind(EVENT, _event_rows, _read_event),
    WatchedKind(NODE, node_rows, _read_node),
    *(WatchedKind(kind, workload_rows, _read_manifest) for kind in REVISIONED_KINDS),
    *(WatchedKind(kind, manifest_rows, _read_manifest) for kind in (SERVICE, INGRESS, CRON_JOB, _AUTOSCALER)),
    *(WatchedKind(kind, MetadataTraceRows, _read_metadata) for kind in (SECRET, CONFIG_MAP, NAMESPACE, JOB, CLAIM)),
    *(WatchedKind(kind, MetadataTraceRows, _read_metadata) for kind in (_POLICY, _BUDGET, _ROLE, _BINDING)),
    WatchedKind(POD, pod_rows, _read_pod),
)
"""In request order: the first lines come from small responses, the many pods last."""

_OWNED = (DEPLOYMENT, STATEFUL_SET, DAEMON_SET, JOB, POD)
"""Kinds that other objects own."""
