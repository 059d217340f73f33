"""Handlers for the pod subresources binding and eviction."""

from __future__ import annotations

from aiohttp import web

from core.simulator.kubernetes import budgets
from core.simulator.kubernetes.errors import ApiError, bad_request, conflict, not_allowed, not_found
from core.simulator.kubernetes.kinds import Kind
from core.simulator.kubernetes.objects import now
from core.simulator.kubernetes.unstructured import Object
from core.simulator.kubernetes.web.admission import check_namespace
from core.simulator.kubernetes.web.backend import Backend
from core.simulator.kubernetes.web.bodies import body_of
from core.simulator.kubernetes.web.deleting import check_options, delete_object
from core.simulator.kubernetes.web.responses import json_response
from core.simulator.kubernetes.web.target import Target
from core.simulator.kubernetes.web.writing import is_dry_run

_BUDGETS = "poddisruptionbudgets.policy"
_DONE = {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "code": 201}


async def bind(backend: Backend, request: web.Request, kind: Kind, target: Target) -> web.StreamResponse:
    """Bind a pod to a node. ApiError 409 if it is already bound."""
    if target.verb != "create":
        raise not_allowed()
    body = await body_of(request)
    node, pod = (body.get("target") or {}).get("name", ""), _pod(backend, target)
    if not node:
        raise bad_request("Binding is invalid: target.name: Required value: the node to put the pod on is missing")
    if pod["spec"].get("nodeName"):
        raise conflict(
            "pods", target.name, f'pod {target.name} is already assigned to node "{pod["spec"]["nodeName"]}"'
        )
    with backend.objects.dry_run(is_dry_run(request)):
        bound = backend.objects.update("pods", pod | {"spec": pod["spec"] | {"nodeName": node}})
        scheduled = {"type": "PodScheduled", "status": "True", "lastTransitionTime": now()}
        rest = [
            condition for condition in bound["status"].get("conditions") or () if condition["type"] != "PodScheduled"
        ]
        status = bound["status"] | {"conditions": [*rest, scheduled]}
        backend.objects.update_status("pods", target.namespace, target.name, status)
    return json_response(_DONE, 201)


async def evict(backend: Backend, request: web.Request, kind: Kind, target: Target) -> web.StreamResponse:
    """Delete a pod if its disruption budget allows that now, else ApiError 429."""
    if target.verb != "create":
        raise not_allowed()
    eviction = await body_of(request)
    options = eviction.get("deleteOptions") or {}
    if not isinstance(options, dict):
        raise bad_request("Eviction cannot be handled: deleteOptions is not an object")
    check_options(options)
    pod = _pod(backend, target)
    # An eviction counts as a new object in its namespace: it is rejected while the namespace is terminating.
    check_namespace(backend.objects, kind, pod)
    dry_run = is_dry_run(request) or options.get("dryRun") == ["All"]
    with backend.objects.dry_run(dry_run):
        if budgets.is_healthy(pod):
            _check_budget(backend, pod)
        delete_object(backend.objects, kind, target.namespace, target.name, options)
    return json_response(_DONE, 201)


def _pod(backend: Backend, target: Target) -> Object:
    pod = backend.objects.get("pods", target.namespace, target.name)
    if pod is None:
        raise not_found("pods", target.name)
    return pod


def _check_budget(backend: Backend, pod: Object) -> None:
    """Raise ApiError 429 if the pod's budget allows no disruption now."""
    namespace = pod["metadata"]["namespace"]
    covering = [budget for budget in backend.objects.list(_BUDGETS, namespace) if budgets.covers(budget, pod)]
    if len(covering) > 1:
        text = "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support."
        raise ApiError(500, "InternalError", text)
    for budget in covering:
        status = budgets.budget_status(budget, backend.objects.list("pods", namespace))
        if not status.allowed:
            raise _blocked(budget, status)


def _blocked(budget: Object, status: budgets.BudgetStatus) -> ApiError:
    name = budget["metadata"]["name"]
    text = f"The disruption budget {name} needs {status.desired} healthy pods and has {status.healthy} currently"
    causes = [{"reason": "DisruptionBudget", "message": text}]
    message = "Cannot evict pod as it would violate the pod's disruption budget."
    return ApiError(429, "TooManyRequests", message, details={"causes": causes})
