"""What objects tell about their past, and what two versions of them tell about the time in between."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Any

import msgspec

from core.api.live.changes import Change
from core.api.live.comparison import FieldDifference
from core.kube.changes.about import About
from core.kube.changes.fields import describe_fields, describe_names, differences
from core.kube.changes.rows import ContainerTrace, Edit, Ended, NodeTrace, PodTrace, TimedCondition, Trace
from core.kube.rows import ContainerStatus, Part, Template, Terminated


class _Workload(Part, frozen=True):
    """What a new workload is told by."""

    replicas: int | None = None
    template: Template = Template()


_MADE_WITHIN = 2.0
"""Seconds after its creation in which an edit still belongs to the creation of an object."""

_REPLICAS = "spec.replicas"
_CORDONED = "spec.unschedulable"
_TEMPLATE = "spec.template"
_LOCK = "metadata.annotations.control-plane.alpha.kubernetes.io/leader"
"""Leaders renew their locks in ConfigMaps every few seconds (k8s.io/client-go, tools/leaderelection/resourcelock)."""

_CONTROL_PLANE = ("kube-apiserver", "kube-controller-manager", "kube-scheduler", "cloud-controller-manager")
"""What these make and edit follows from what others do, except for the replicas that an autoscaler sets."""

_AUTHORITY = "kube-root-ca.crt"
"""Every namespace gets this ConfigMap (kubernetes/pkg/controller/certificates/rootcacertpublisher)."""

_AGENTS = ("kubelet", "calico-node", "flanneld", *_CONTROL_PLANE)
"""Programs that edit nodes all the time; only what they do to the scheduling of pods counts."""

_DISRUPTION = "DisruptionTarget"
_DISRUPTIONS = {
    "PreemptionByScheduler": "preempted by a pod with a higher priority",
    "EvictionByEvictionAPI": "evicted, as by a drain",
    "DeletionByTaintManager": "evicted by a taint of its node",
    "DeletionByPodGC": "deleted because its node is gone",
    "TerminationByKubelet": "stopped by its kubelet",
}
"""Reasons of the condition `DisruptionTarget` (k8s.io/api/core/v1/types.go, pkg/controller/podgc)."""


def object_changes(about: About, trace: Trace, since: float) -> Iterator[Change]:
    """The creation, the edits and the pending deletion of an object."""
    made = _made(trace)
    if made >= since:
        who = next((edit.who for edit in trace.edits if edit.time - made <= _MADE_WITHIN), "")
        # With a later generation, it is no longer what was created.
        text = _contents(trace.spec) if trace.spec and trace.metadata.generation <= 1 else ""
        yield about.change("create", made, text, who=who, health="good", minor=_is_minor(about, who))
    for edit in trace.edits:
        if edit.time - made > _MADE_WITHIN and _LOCK not in edit.fields:
            yield _edited(about, edit)
    yield from _leaving(about, trace.metadata.deletion_timestamp)


def _contents(spec: bytes) -> str:
    """The replicas and images of a workload, "" for other kinds."""
    found = msgspec.json.decode(spec, type=_Workload)
    images = ", ".join(container.image for container in found.template.spec.containers)
    return f"{found.replicas} × {images}" if images and found.replicas is not None else images


def _made(trace: Trace | NodeTrace) -> float:
    created = trace.metadata.creation_timestamp
    return created.timestamp() if created else 0.0


def _edited(about: About, edit: Edit) -> Change:
    if edit.fields == (_REPLICAS,):
        return about.change("scale", edit.time, "replicas", who=edit.who, health="good")
    text = describe_names(edit.fields) or "fields removed"
    return about.change("edit", edit.time, text, part=edit.who, who=edit.who, minor=_is_minor(about, edit.who))


def _is_minor(about: About, who: str) -> bool:
    """Whether controllers do this by themselves, or to objects of their own."""
    return bool(about.owner) or who in _CONTROL_PLANE or about.target.name == _AUTHORITY


def _leaving(about: About, deleted: Any) -> Iterator[Change]:
    if deleted is not None:
        yield about.change("delete", deleted.timestamp(), "being deleted", health="busy", minor=bool(about.owner))


def spec_change(about: About, before: bytes, after: Trace, now: float) -> Iterator[Change]:
    """The difference to an earlier specification: a change for each editor of the fields, `now` if none is dated."""
    if before == after.spec:
        return
    editors: dict[Edit | None, list[FieldDifference]] = defaultdict(list)
    for one in differences(msgspec.json.decode(before), msgspec.json.decode(after.spec), "spec"):
        editors[_editor(one.path, after.edits)].append(one)
    for edit, found in editors.items():
        yield fields_change(about, tuple(found), edit.time if edit else now, edit.who if edit else after.scaled_by)


def _editor(field: str, edits: Sequence[Edit]) -> Edit | None:
    """The last edit that may have changed a field.

    Fields that were removed have no manager, so it is the last of all; scalings are not dated.
    """
    owners = [edit for edit in edits if any(_overlap(field, name) for name in edit.fields)]
    return next(reversed(owners or ([] if field == _REPLICAS else edits)), None)


def _overlap(field: str, name: str) -> bool:
    return field.startswith(name) or name.startswith(field)


def fields_change(about: About, found: tuple[FieldDifference, ...], time: float, who: str = "") -> Change:
    """Changed fields: a rollout if they are those of the pod template, a scaling if they are the replicas."""
    names = [one.path for one in found]
    text = describe_fields(found)
    if any(name.startswith(_TEMPLATE) for name in names):
        return about.change("rollout", time, text, who=who, health="done", fields=found)
    if names == [_REPLICAS]:
        text = f"{found[0].left or 1} → {found[0].right} replicas"
        return about.change("scale", time, text, who=who, health="good", fields=found)
    return about.change("edit", time, text, part=who, who=who, fields=found)


def deleted(about: About, now: float) -> Change:
    """An object disappeared."""
    return about.change("delete", now, "deleted", health="done", minor=bool(about.owner))


def is_calm(pod: PodTrace, since: float) -> bool:
    """Whether a pod has nothing to tell: most of thousands have not."""
    made, status = pod.metadata.creation_timestamp, pod.status
    return (
        pod.metadata.deletion_timestamp is None
        and (made is None or made.timestamp() < since)
        and not any(container.restart_count for container in status.container_statuses)
        and not any(container.restart_count for container in status.init_container_statuses)
        and not any(condition.type == _DISRUPTION for condition in status.conditions)
    )


def pod_changes(about: About, pod: PodTrace, since: float) -> Iterator[Change]:
    """The restarts of a pod's containers, its eviction, its creation and its deletion."""
    metadata, status = pod.metadata, pod.status
    for container in (*status.init_container_statuses, *status.container_statuses):
        yield from (change for change in restarted(about, container) if change.time >= since)
    for condition in status.conditions:
        if condition.type == _DISRUPTION and condition.status == "True" and _moment(condition) >= since:
            text = _DISRUPTIONS.get(condition.reason, condition.reason)
            yield about.change("eviction", _moment(condition), text, health="warn", details=_lines(condition.message))
    trace = Trace(metadata)
    yield from object_changes(about, trace, since)


def restarted(about: About, container: ContainerTrace | ContainerStatus) -> Iterator[Change]:
    """How a container ended before its last restart."""
    ended = container.last_state.terminated
    if ended is None or ended.finished_at is None:
        return
    detail = f"{about.target.name}, restart {container.restart_count}: {_ending(ended)}"
    yield about.change(
        "restart",
        ended.finished_at.timestamp(),
        f"{container.name}: {_ending(ended)}",
        part=container.name,
        health="done" if ended.exit_code == 0 else "bad",
        details=(detail, *_lines(ended.message)),
    )


def _ending(ended: Ended | Terminated) -> str:
    """The exit code, and the reason if it says more than "Error"."""
    words = [f"signal {ended.signal}" if ended.signal else f"exit {ended.exit_code}"]
    words += [ended.reason] if ended.reason not in ("", "Error", "Completed") else []
    return " ".join(words)


def node_changes(about: About, node: NodeTrace, since: float) -> Iterator[Change]:
    """Conditions of a node that changed, and who cordoned it."""
    made = _made(node)
    if made >= since:
        yield about.change("create", made, "joined the cluster", health="good")
    for condition in node.conditions:
        if _moment(condition) >= since and _moment(condition) - made > _MADE_WITHIN:
            yield _condition(about, condition)
    for edit in node.edits:
        if _CORDONED in edit.fields and node.unschedulable:
            yield about.change("node", edit.time, "cordoned", part="cordon", who=edit.who, health="warn")
        elif edit.who not in _AGENTS and edit.time - made > _MADE_WITHIN:
            yield _edited(about, edit)
    yield from _leaving(about, node.metadata.deletion_timestamp)


def _condition(about: About, condition: TimedCondition) -> Change:
    """All conditions of a node but "Ready" report a problem if they are true."""
    good = (condition.status == "True") == (condition.type == "Ready")
    word = {"True": condition.type, "False": f"not {condition.type}"}.get(condition.status, f"{condition.type} unknown")
    text = word if good or not condition.reason else f"{word}: {condition.reason}"
    more = {"health": "good" if good else "bad", "details": _lines(condition.message)}
    return about.change("node", _moment(condition), text, part=condition.type, **more)


def cordoned(about: About, closed: bool, now: float) -> Change:
    """A node was seen to be closed to new pods or opened again, which leaves no trace in it."""
    text, health = ("cordoned", "warn") if closed else ("uncordoned", "good")
    return about.change("node", now, text, part="cordon", health=health)


def _moment(condition: TimedCondition) -> float:
    return condition.last_transition_time.timestamp() if condition.last_transition_time else 0.0


def _lines(message: str) -> Sequence[str]:
    return tuple(message.strip().splitlines()[:20])
