"""Admission webhooks. None is called: one admits everything while its Service has a ready endpoint.

Source: kubernetes.io, "Dynamic Admission Control"; the message is that of k8s.io/apiserver, pkg/util/webhook.
"""

from __future__ import annotations

from core.simulator.kubernetes.errors import ApiError
from core.simulator.kubernetes.kinds import Kind
from core.simulator.kubernetes.objects import Objects
from core.simulator.kubernetes.unstructured import Object

_GROUP = "admissionregistration.k8s.io"
_CONFIGURATIONS = (f"mutatingwebhookconfigurations.{_GROUP}", f"validatingwebhookconfigurations.{_GROUP}")
_NARROWING = ("namespaceSelector", "objectSelector", "matchConditions")
"""A webhook with one of these is left out, since they are not evaluated."""


def require_webhooks(objects: Objects, kind: Kind, operation: str) -> None:
    """Raise ApiError 500 if a webhook that must admit the operation has no pod to answer."""
    configurations = (each for resource in _CONFIGURATIONS if kind.group != _GROUP for each in objects.list(resource))
    for webhook in (webhook for each in configurations for webhook in each.get("webhooks") or ()):
        service = webhook.get("clientConfig", {}).get("service")
        if service and _must_admit(webhook, kind, operation) and not _is_served(objects, service):
            url = f"https://{service['name']}.{service['namespace']}.svc:443{service.get('path', '/')}?timeout=10s"
            cause = f'failed to call webhook: Post "{url}": no endpoints available for service "{service["name"]}"'
            message = f'Internal error occurred: failed calling webhook "{webhook["name"]}": {cause}'
            raise ApiError(500, "InternalError", message)


def _must_admit(webhook: Object, kind: Kind, operation: str) -> bool:
    if webhook.get("failurePolicy") == "Ignore" or any(webhook.get(field) for field in _NARROWING):
        return False
    request = {"apiGroups": kind.group, "resources": kind.plural, "operations": operation}
    rules = webhook.get("rules") or ()
    return any(all({value, "*"} & {*rule.get(field, ())} for field, value in request.items()) for rule in rules)


def _is_served(objects: Objects, service: Object) -> bool:
    return any(
        endpoint.get("conditions", {}).get("ready")
        for each in objects.list("endpointslices.discovery.k8s.io", service["namespace"])
        if each["metadata"].get("labels", {}).get("kubernetes.io/service-name") == service["name"]
        for endpoint in each.get("endpoints") or ()
    )
