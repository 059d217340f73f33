"""Resource usage of pods and nodes: plausible values, computed on request and constant within a time window.

Source of the format: k8s.io/metrics/pkg/apis/metrics/v1beta1.
"""

from __future__ import annotations

import hashlib
import time
from collections.abc import Iterable

from aiohttp import web

from core.simulator.kubernetes.errors import not_allowed, not_found
from core.simulator.kubernetes.kinds import Kind
from core.simulator.kubernetes.objects import now
from core.simulator.kubernetes.selectors import Selection
from core.simulator.kubernetes.unstructured import Object
from core.simulator.kubernetes.web.backend import Backend
from core.simulator.kubernetes.web.responses import json_response, object_response
from core.simulator.kubernetes.web.target import Target

GROUP = "metrics.k8s.io"
_WINDOW = 15
# The base usage of a container and of a node: thousandths of a core, MiB.
_CONTAINER = (2, 24)
_NODE = (80, 420)


async def usage(backend: Backend, request: web.Request, kind: Kind, target: Target) -> web.StreamResponse:
    """The resource usage of one or all nodes or pods."""
    if target.verb not in ("get", "list"):
        raise not_allowed()
    labels = request.query.get("labelSelector", "")
    selection = Selection(target.plural, target.namespace, labels)
    selected = [
        obj
        for key, raw in backend.objects.items(target.plural, target.namespace)
        if selection.matches(key, raw) and (obj := backend.objects.get(target.plural, *key)) is not None
    ]
    pods = selected if target.plural == "pods" else backend.objects.list("pods")
    measured = [_pod(pod) for pod in pods if _is_running(pod)]
    items = measured if target.plural == "pods" else [_node(node, pods) for node in selected]
    if target.verb == "get":
        return object_response(request, kind, _find_item(items, target))
    envelope = {"kind": f"{kind.name}List", "apiVersion": kind.api_version, "metadata": {}}
    return json_response(envelope | {"items": items})


def _find_item(items: Iterable[Object], target: Target) -> Object:
    metrics = next((candidate for candidate in items if candidate["metadata"]["name"] == target.name), None)
    if metrics is None:
        raise not_found(target.resource, target.name)
    return metrics


def _is_running(pod: Object) -> bool:
    return bool(pod.get("status", {}).get("phase") == "Running")


def _pod(pod: Object) -> Object:
    containers = [
        {"name": container["name"], "usage": _format_usage(*_usage_of(pod, container["name"]))}
        for container in pod["spec"]["containers"]
    ]
    return _new_metrics("PodMetrics", pod) | {"containers": containers}


def _node(node: Object, pods: Iterable[Object]) -> Object:
    cpu, memory = _NODE
    for pod in pods:
        if pod["spec"].get("nodeName") == node["metadata"]["name"] and _is_running(pod):
            for container in pod["spec"]["containers"]:
                used = _usage_of(pod, container["name"])
                cpu, memory = cpu + used[0], memory + used[1]
    return _new_metrics("NodeMetrics", node) | {"usage": _format_usage(cpu, memory)}


def _new_metrics(kind: str, obj: Object) -> Object:
    metadata = {key: obj["metadata"][key] for key in ("name", "namespace", "labels") if key in obj["metadata"]}
    envelope = {"kind": kind, "apiVersion": f"{GROUP}/v1beta1", "metadata": metadata | {"creationTimestamp": now()}}
    return envelope | {"timestamp": now(), "window": f"{_WINDOW}s"}


def _usage_of(pod: Object, container: str) -> tuple[int, int]:
    window = int(time.time()) // _WINDOW
    seed = hashlib.sha256(f"{pod['metadata']['uid']}/{container}/{window}".encode()).digest()
    return _CONTAINER[0] + seed[0] % 12, _CONTAINER[1] + seed[1] % 8


def _format_usage(cpu: int, memory: int) -> Object:
    return {"cpu": f"{cpu}m", "memory": f"{memory * 1024}Ki"}
