"""The handler for the ephemeral containers of a pod.

Source: k8s.io/kubernetes, pkg/registry/core/pod/strategy.go (podEphemeralContainersStrategy) and
pkg/apis/core/validation/validation.go (ValidatePodEphemeralContainersUpdate, validateEphemeralContainers).
"""

from __future__ import annotations

from aiohttp import web

from core.simulator.kubernetes.defaults import with_defaults
from core.simulator.kubernetes.errors import invalid, not_allowed, not_found
from core.simulator.kubernetes.kinds import Kind
from core.simulator.kubernetes.patching.patch import apply_patch
from core.simulator.kubernetes.unstructured import Object
from core.simulator.kubernetes.validation.names import Cause
from core.simulator.kubernetes.web.backend import Backend
from core.simulator.kubernetes.web.bodies import body_of, content
from core.simulator.kubernetes.web.responses import object_response
from core.simulator.kubernetes.web.target import Target
from core.simulator.kubernetes.web.writing import is_dry_run

_FIELD = "ephemeralContainers"
_PATH = f"spec.{_FIELD}"


async def ephemeral_containers(
    backend: Backend, request: web.Request, kind: Kind, target: Target
) -> web.StreamResponse:
    """Read a pod, or add ephemeral containers to it; everything else in the request is ignored."""
    live = backend.objects.get("pods", target.namespace, target.name)
    if live is None:
        raise not_found("pods", target.name)
    if target.verb == "get":
        return object_response(request, kind, live)
    if target.verb == "patch":
        requested = apply_patch(kind, live, request.content_type, await content(request))
    elif target.verb == "update":
        requested = await body_of(request)
    else:
        raise not_allowed()
    added = (requested.get("spec") or {}).get(_FIELD) or []
    # The uid is a precondition here, too (kubernetes, pkg/registry/core/pod/strategy.go).
    metadata = live["metadata"] | {"uid": requested["metadata"].get("uid", live["metadata"]["uid"])}
    updated = with_defaults(kind, live | {"metadata": metadata, "spec": live["spec"] | {_FIELD: added}})
    if causes := _errors(updated["spec"], live["spec"].get(_FIELD) or []):
        raise invalid(kind.name, kind.group, target.name, causes)
    with backend.objects.dry_run(is_dry_run(request)):
        return object_response(request, kind, backend.objects.update("pods", updated))


def _errors(spec: Object, before: list[Object]) -> list[Cause]:
    others = [container["name"] for part in ("containers", "initContainers") for container in spec.get(part) or ()]
    causes: list[Cause] = []
    names = list(others)
    for index, container in enumerate(spec[_FIELD]):
        path, name, target_name = (
            f"{_PATH}[{index}]",
            container.get("name", ""),
            container.get("targetContainerName", ""),
        )
        causes += [(f"{path}.{field}", "Required value") for field in ("name", "image") if not container.get(field)]
        causes += [(f"{path}.name", f'Duplicate value: "{name}"')] if name in names else []
        causes += (
            [(f"{path}.targetContainerName", f'Not found: "{target_name}"')]
            if target_name and target_name not in others
            else []
        )
        names.append(name)
    by_name = {container.get("name"): container for container in spec[_FIELD]}
    for old in before:
        verb = "removed" if old["name"] not in by_name else "changed" if by_name[old["name"]] != old else ""
        if verb:
            text = f'Forbidden: existing ephemeral containers "{old["name"]}" may not be {verb}\n'
            causes.append((_PATH, text))
    return causes
