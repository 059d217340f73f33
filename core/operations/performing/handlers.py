"""The handlers of operations: each changes one object and returns a message with the result."""

from __future__ import annotations

import secrets
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from core.kube.client import paths
from core.kube.gitops import controllers
from core.kube.objects.editing import path_of, read_object
from core.kube.operations import rollout
from core.kube.operations.drain import cordon, drain, uncordon
from core.kube.operations.scale import desired_replicas, scale
from core.kube.streams.copying import copy_from, copy_to
from core.operations.performing import helm
from core.operations.performing.labels import set_labels
from core.operations.performing.operation import Handler, Operation
from core.support.errors import Refusal, Trouble

_LONGEST_NAME = 52
"""The maximum length of a CronJob name, which leaves room for the suffix in the names of its jobs."""


async def _delete(operation: Operation) -> str:
    target = operation.target
    forced = bool(operation.arguments.get("force"))
    grace = 0 if forced else operation.number("grace")
    propagation = str(operation.arguments.get("propagation") or "Background")
    existed = await operation.cluster.delete(path_of(target), uid=target.uid, grace=grace, propagation=propagation)
    return f"{target} deleted" if existed else f"{target} was already deleted"


async def _scale_to(operation: Operation) -> str:
    replicas = operation.number("replicas")
    if replicas is None:
        raise Refusal("replicas is missing")
    return await _scale(operation, replicas)


def _scale_by(step: int) -> Handler:
    async def handler(operation: Operation) -> str:
        target = operation.target
        current = await desired_replicas(operation.cluster, target.kind.kind, target.namespace, target.name)
        if current + step < 0:
            raise Refusal(f"{target} already has 0 replicas")
        return await _scale(operation, current + step)

    return handler


async def _scale(operation: Operation, replicas: int) -> str:
    from core.workloads.pods.claim_writers import refuse_second_writer

    target = operation.target
    await refuse_second_writer(operation.cluster, path_of(target), replicas)
    before = await scale(operation.cluster, target.kind.kind, target.namespace, target.name, replicas, uid=target.uid)
    return f"{target}: {before} → {replicas} replicas"


async def _restart(operation: Operation) -> str:
    await rollout.restart(operation.cluster, operation.target)
    return f"{operation.target}: rolling restart started"


async def _undo(operation: Operation) -> str:
    revision = await rollout.undo(operation.cluster, operation.target, operation.number("revision") or 0)
    return f"{operation.target} is rolled back to revision {revision.number} ({revision.images})"


async def _hold(operation: Operation) -> str:
    paused = await rollout.toggle_pause(operation.cluster, operation.target)
    return f"the rollout of {operation.target} is {'paused' if paused else 'resumed'}"


async def _suspend(operation: Operation) -> str:
    requested = operation.arguments.get("suspended")
    suspended = await controllers.set_suspension(
        operation.cluster, operation.target, None if requested is None else bool(requested)
    )
    return f"{operation.target} is {'suspended' if suspended else 'resumed'}"


async def _reconcile(operation: Operation) -> str:
    await controllers.request_reconciliation(operation.cluster, operation.target)
    return f"{operation.target} is being reconciled"


async def _sync(operation: Operation) -> str:
    if operation.arguments.get("mode") == "refresh":
        await controllers.refresh_application(operation.cluster, operation.target)
        return f"{operation.target} is being compared with its source"
    await controllers.sync_application(
        operation.cluster, operation.target, prune=bool(operation.arguments.get("prune"))
    )
    return f"{operation.target} is being synced"


async def _trigger(operation: Operation) -> str:
    cron = await read_object(operation.cluster, operation.target)
    if job := (cron["metadata"].get("labels") or {}).get("gondolier.io/job"):
        fix = f"`gondolier run ENVIRONMENT/{cron['metadata']['labels'].get('id')} --job {job}` starts it"
        raise Refusal("a run from here could overlap with a scheduled one", where=operation.target.name, fix=fix)
    template = cron["spec"]["jobTemplate"]
    name = f"{operation.target.name[:_LONGEST_NAME]}-{secrets.token_hex(3)}"
    owner = {
        "apiVersion": cron.get("apiVersion", "batch/v1"),
        "kind": "CronJob",
        "name": operation.target.name,
        "uid": cron["metadata"]["uid"],
        "controller": True,
    }
    metadata = template.get("metadata", {})
    manifest = {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {
            "name": name,
            "labels": metadata.get("labels", {}),
            # kubectl sets this annotation on jobs that are created manually.
            "annotations": metadata.get("annotations", {}) | {"cronjob.kubernetes.io/instantiate": "manual"},
            "ownerReferences": [owner],
        },
        "spec": template["spec"],
    }
    await operation.cluster.create(paths.collection("batch/v1", "jobs", operation.target.namespace), manifest)
    return f"job {name} started"


async def _set_image(operation: Operation) -> str:
    name, image = operation.text("container"), operation.text("image")
    workload = await read_object(operation.cluster, operation.target)
    spec, root = (workload["spec"], "/spec")
    if "template" in spec:
        spec, root = spec["template"]["spec"], "/spec/template/spec"
    for group in ("containers", "initContainers"):
        for index, container in enumerate(spec.get(group) or ()):
            if container["name"] == name:
                change = {"op": "replace", "path": f"{root}/{group}/{index}/image", "value": image}
                await operation.cluster.patch_json(
                    path_of(operation.target), [_same_name(root, group, index, name), change], uid=operation.target.uid
                )
                return f"{operation.target}: {name} {container.get('image')} → {image}"
    names = ", ".join(container["name"] for container in spec.get("containers") or ())
    raise Refusal(f"{operation.target} has no container {name}; it has {names}")


def _same_name(root: str, group: str, index: int, name: str) -> dict[str, Any]:
    """A JSON Patch test, because the order of the containers may have changed since they were read."""
    return {"op": "test", "path": f"{root}/{group}/{index}/name", "value": name}


async def _cordon(operation: Operation) -> str:
    if not await cordon(operation.cluster, operation.target.name, uid=operation.target.uid):
        raise Trouble(f"node {operation.target.name} no longer exists", where=operation.cluster.name)
    return f"node {operation.target.name} is cordoned"


async def _uncordon(operation: Operation) -> str:
    if not await uncordon(operation.cluster, operation.target.name, uid=operation.target.uid):
        raise Trouble(f"node {operation.target.name} no longer exists", where=operation.cluster.name)
    return f"node {operation.target.name} is uncordoned"


async def _drain(operation: Operation) -> str:
    await drain(
        operation.cluster,
        operation.target.name,
        operation.report,
        deadline=float(operation.number("timeout") or 300),
        force=bool(operation.arguments.get("force")),
        empty=bool(operation.arguments.get("delete-emptydir-data")),
        grace=operation.number("grace"),
        uid=operation.target.uid,
        while_cordoned=True,
    )
    return f"node {operation.target.name} is drained"


async def _recreate(operation: Operation) -> str:
    from core.operations.performing.instances import recreate

    return await recreate(operation.cluster, operation.target, operation.report)


async def _restart_instance(operation: Operation) -> str:
    from core.operations.performing.instances import restart_containers

    return await restart_containers(operation.cluster, operation.target, operation.nodes, operation.report)


async def _copy_to(operation: Operation) -> str:
    local, remote = Path(operation.text("local")).expanduser(), operation.text("remote")
    size = await copy_to(operation.cluster, operation.target, local, remote)
    return f"copied {local} to {operation.target.name}:{remote} ({size:,} bytes)"


async def _copy_from(operation: Operation) -> str:
    local, remote = Path(operation.text("local")).expanduser(), operation.text("remote")
    size = await copy_from(operation.cluster, operation.target, remote, local)
    return f"copied {operation.target.name}:{remote} to {local} ({size:,} bytes)"


HANDLERS: Mapping[str, Handler] = {
    "copy-from": _copy_from,
    "copy-to": _copy_to,
    "scale": _scale_to,
    "scale-up": _scale_by(+1),
    "scale-down": _scale_by(-1),
    "restart": _restart,
    "undo": _undo,
    "hold": _hold,
    "suspend": _suspend,
    "reconcile": _reconcile,
    "sync": _sync,
    "rollback-release": helm.roll_back,
    "uninstall": helm.uninstall,
    "trigger": _trigger,
    "set-image": _set_image,
    "label": set_labels,
    "recreate": _recreate,
    "restart-instance": _restart_instance,
    "cordon": _cordon,
    "uncordon": _uncordon,
    "drain": _drain,
    "delete": _delete,
}
"""Handlers by action id; the other live actions of the registry only open views."""
