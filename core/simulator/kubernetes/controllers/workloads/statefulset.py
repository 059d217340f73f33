"""StatefulSets: pods with stable names, created and replaced in order.

Rules: kubernetes/pkg/controller/statefulset/stateful_set_control.go.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

import msgspec

from core.simulator.kubernetes.controllers.changes import Change, Create, Delete, Emit, SetStatus
from core.simulator.kubernetes.controllers.workloads.template import new_pod
from core.simulator.kubernetes.pods import PodRow
from core.simulator.kubernetes.unstructured import (
    Object,
    is_terminating,
    key_of,
    new_object,
    owner_reference,
    reference,
    replicas_of,
    safe_hash,
    with_fields,
)

RESOURCE = "statefulsets.apps"
REVISION = "controller-revision-hash"
CLAIMS = "persistentvolumeclaims"
REVISIONS = "controllerrevisions.apps"

_INDEX = "apps.kubernetes.io/pod-index"
_POD = "statefulset.kubernetes.io/pod-name"


def reconcile(
    stateful_set: Object, pods: Sequence[PodRow], claims: Sequence[str], revisions: Sequence[Object]
) -> Iterator[Change]:
    """The StatefulSet controls `pods` and `revisions`; `claims` are the names of all claims in its namespace."""
    update_revision = revision(stateful_set)
    if not any(existing["metadata"]["name"] == update_revision for existing in revisions):
        yield _create_revision(
            stateful_set, update_revision, 1 + max((existing["revision"] for existing in revisions), default=0)
        )
    if not is_terminating(stateful_set):
        yield from _update_pods(stateful_set, {_ordinal(pod.name): pod for pod in pods}, claims)
    yield from _update_status(stateful_set, pods, revisions, update_revision)


def revision(stateful_set: Object) -> str:
    """The name of the template's revision, which is also a label of its pods."""
    text = msgspec.json.encode(stateful_set["spec"]["template"], order="sorted").decode()
    return f"{stateful_set['metadata']['name']}-{safe_hash(text, 10)}"


def _ordinal(name: str) -> int:
    return int(name.rpartition("-")[2])


def _update_pods(stateful_set: Object, pods: dict[int, PodRow], claims: Sequence[str]) -> Iterator[Change]:
    """Create, delete or replace the next pod; with `Parallel`, create or delete all at once."""
    parallel = stateful_set["spec"].get("podManagementPolicy") == "Parallel"
    ordinals = range(replicas_of(stateful_set))
    for ordinal in ordinals:
        pod = pods.get(ordinal)
        if pod is None:
            yield from _create_pod(stateful_set, ordinal, claims)
        elif pod.finished and not pod.terminating:
            yield Delete("pods", pod.key, pod.uid)
        if not parallel and (pod is None or not pod.ready or pod.terminating):
            return
    surplus = sorted((ordinal for ordinal in pods if ordinal not in ordinals), reverse=True)
    if surplus:
        yield from _delete_surplus(stateful_set, [pods[ordinal] for ordinal in surplus], parallel)
    else:
        yield from _replace_outdated(stateful_set, pods)


def _create_pod(stateful_set: Object, ordinal: int, claims: Sequence[str]) -> Iterator[Change]:
    name = f"{stateful_set['metadata']['name']}-{ordinal}"
    mounted = []
    for template in stateful_set["spec"].get("volumeClaimTemplates") or ():
        claim = f"{template['metadata']['name']}-{name}"
        mounted.append({"name": template["metadata"]["name"], "persistentVolumeClaim": {"claimName": claim}})
        if claim not in claims:
            metadata = {"name": claim, "namespace": stateful_set["metadata"]["namespace"]}
            yield Create(CLAIMS, new_object(CLAIMS, metadata, spec=template["spec"]))
    yield Create("pods", _build_pod(stateful_set, name, ordinal, mounted))
    text = f"create Pod {name} in StatefulSet {stateful_set['metadata']['name']} successful"
    yield Emit(reference(RESOURCE, stateful_set), "SuccessfulCreate", text)


def _build_pod(stateful_set: Object, name: str, ordinal: int, mounted: Sequence[Object]) -> Object:
    template = stateful_set["spec"]["template"]
    volumes = [*(template["spec"].get("volumes") or ()), *mounted]
    spec = {"hostname": name, "subdomain": stateful_set["spec"].get("serviceName", ""), "volumes": volumes or None}
    labels = {REVISION: revision(stateful_set), _POD: name, _INDEX: str(ordinal)}
    return new_pod(RESOURCE, stateful_set, with_fields(template, {"metadata": {"labels": labels}, "spec": spec}), name)


def _delete_surplus(stateful_set: Object, surplus: Sequence[PodRow], parallel: bool) -> Iterator[Change]:
    if not parallel and any(pod.terminating for pod in surplus):
        return
    for pod in surplus if parallel else surplus[:1]:
        if not pod.terminating:
            yield Delete("pods", pod.key, pod.uid)
            text = f"delete Pod {pod.name} in StatefulSet {stateful_set['metadata']['name']} successful"
            yield Emit(reference(RESOURCE, stateful_set), "SuccessfulDelete", text)


def _replace_outdated(stateful_set: Object, pods: dict[int, PodRow]) -> Iterator[Change]:
    """Replace pods from the highest ordinal down, each once those above it are ready; pods below the partition stay."""
    strategy = stateful_set["spec"].get("updateStrategy") or {}
    if strategy.get("type") == "OnDelete":
        return
    partition, update_revision = (strategy.get("rollingUpdate") or {}).get("partition", 0), revision(stateful_set)
    for ordinal in sorted(pods, reverse=True):
        pod = pods[ordinal]
        if ordinal >= partition and pod.labels.get(REVISION) != update_revision:
            if not pod.terminating:
                yield Delete("pods", pod.key, pod.uid)
            return
        if not pod.ready or pod.terminating:
            return


def _create_revision(stateful_set: Object, name: str, number: int) -> Create:
    metadata = {
        "name": name,
        "namespace": stateful_set["metadata"]["namespace"],
        "labels": {**stateful_set["spec"]["template"]["metadata"].get("labels", {}), REVISION: name},
        "ownerReferences": [owner_reference(RESOURCE, stateful_set)],
    }
    data = {"spec": {"template": {**stateful_set["spec"]["template"], "$patch": "replace"}}}
    return Create(REVISIONS, new_object(REVISIONS, metadata, data=data, revision=number))


def _update_status(
    stateful_set: Object, pods: Sequence[PodRow], revisions: Sequence[Object], update_revision: str
) -> Iterator[Change]:
    desired, old = replicas_of(stateful_set), stateful_set.get("status") or {}
    active = [pod for pod in pods if pod.active]
    updated = sum(pod.labels.get(REVISION) == update_revision for pod in active)
    ready = sum(pod.ready for pod in active)
    complete = updated == len(active) == desired == ready
    current = update_revision if complete or not old.get("currentRevision") else old["currentRevision"]
    status = {
        "availableReplicas": ready,
        "collisionCount": 0,
        "currentReplicas": sum(pod.labels.get(REVISION) == current for pod in active),
        "currentRevision": current,
        "observedGeneration": stateful_set["metadata"].get("generation", 1),
        "readyReplicas": ready,
        "replicas": len(active),
        "updateRevision": update_revision,
        "updatedReplicas": updated,
    }
    optional = ("currentReplicas", "readyReplicas", "updatedReplicas")
    status = {name: value for name, value in status.items() if value or name not in optional}
    if status != old:
        yield SetStatus(RESOURCE, key_of(stateful_set), status)
