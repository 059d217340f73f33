"""Admission: checks and completes objects beyond the validation of their kind.

Source: kubernetes.io, "Admission Controllers Reference" (NamespaceLifecycle, ServiceAccount, Priority).
"""

from __future__ import annotations

from core.simulator.kubernetes.errors import ApiError, forbidden, not_found
from core.simulator.kubernetes.kinds import Kind
from core.simulator.kubernetes.objects import Objects
from core.simulator.kubernetes.pod_defaults import PRIORITIES
from core.simulator.kubernetes.unstructured import Object
from core.simulator.kubernetes.web.backend import Backend
from core.simulator.kubernetes.web.webhooks import require_webhooks

_CLASSES = "priorityclasses.scheduling.k8s.io"


def admit(backend: Backend, kind: Kind, obj: Object, before: Object | None) -> None:
    """Admit and complete a created object, or a changed one (`before` is its old state). ApiError 403, 404 or 422."""
    if before is None and kind.namespaced:
        check_namespace(backend.objects, kind, obj)
    require_webhooks(backend.objects, kind, "CREATE" if before is None else "UPDATE")
    if kind.resource == "services":
        backend.addresses.allocate(obj, before)
    if kind.resource == "pods" and before is None:
        _admit_pod(backend.objects, obj)


def check_namespace(objects: Objects, kind: Kind, obj: Object) -> None:
    """Raise ApiError 403 or 404 if the object's namespace is terminating or missing."""
    namespace = obj["metadata"]["namespace"]
    live = objects.get("namespaces", "", namespace)
    if live is None:
        raise not_found("namespaces", namespace)
    if "deletionTimestamp" in live["metadata"]:
        reason = f"unable to create new content in namespace {namespace} because it is being terminated"
        error = forbidden(kind.resource, obj["metadata"].get("name", ""), reason)
        error.details["causes"] = [{"reason": "NamespaceTerminating", "message": reason, "field": "metadata.namespace"}]
        raise error


def _admit_pod(objects: Objects, pod: Object) -> None:
    spec, metadata = pod["spec"], pod["metadata"]
    account, name = spec["serviceAccountName"], metadata.get("name", "")
    if account != "default" and objects.raw("serviceaccounts", metadata["namespace"], account) is None:
        reason = (
            f'error looking up service account {metadata["namespace"]}/{account}: serviceaccount "{account}" not found'
        )
        raise forbidden("pods", name, reason)
    class_name = spec.get("priorityClassName", "")
    if class_name:
        spec["priority"] = _priority(objects, class_name, name)


def _priority(objects: Objects, class_name: str, pod: str) -> int:
    priority_class = objects.get(_CLASSES, "", class_name)
    if priority_class is not None:
        return int(priority_class.get("value", 0))
    if class_name in PRIORITIES:
        return PRIORITIES[class_name]
    raise _no_class(class_name, pod)


def _no_class(class_name: str, pod: str) -> ApiError:
    return forbidden("pods", pod, f"no PriorityClass with name {class_name} was found")
