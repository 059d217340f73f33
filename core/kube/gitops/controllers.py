"""Suspends, resumes and triggers the controllers of Flux and Argo CD, as their own command lines do."""

from __future__ import annotations

from datetime import UTC, datetime

from core.api.objects import Target
from core.kube.client.api import Cluster, Object
from core.kube.objects.editing import path_of, read_object
from core.support.errors import Refusal

_REQUESTED = "reconcile.fluxcd.io/requestedAt"
"""Flux reconciles an object when this annotation changes (fluxcd/pkg, apis/meta/annotations.go)."""

_REFRESH = "argocd.argoproj.io/refresh"
"""Argo CD compares an Application with its source, then removes this annotation
(argoproj/argo-cd, pkg/apis/application/v1alpha1/application_annotations.go)."""

_REFRESH_SET = "argocd.argoproj.io/application-set-refresh"
"""The same for an ApplicationSet (common/common.go)."""


async def set_suspension(cluster: Cluster, target: Target, suspend: bool | None = None) -> bool:
    """Suspend an object or resume it, by default the opposite of now; returns whether it is suspended now.

    Raises:
        Refusal: the kind cannot be suspended, an Application is not synced automatically, or Argo CD is too old.
    """
    manifest = await read_object(cluster, target)
    if target.kind.kind == "Application":
        return await _set_automation(cluster, target, manifest, suspend)
    suspended = not (manifest.get("spec") or {}).get("suspend", False) if suspend is None else suspend
    answer = await cluster.patch(path_of(target), {"spec": {"suspend": suspended}}, uid=target.uid)
    # A server drops fields that its definition of the kind does not have, such as that of an ExternalArtifact.
    if suspended and not (answer.get("spec") or {}).get("suspend"):
        raise Refusal(f"objects of the kind {target.kind.kind} cannot be suspended", where=str(target))
    return suspended


async def request_reconciliation(cluster: Cluster, target: Target) -> None:
    """Have a Flux object or an ApplicationSet reconciled now.

    Raises:
        Refusal: it is suspended, so its controller would ignore the request.
    """
    if (await read_object(cluster, target)).get("spec", {}).get("suspend"):
        raise Refusal(f"{target} is suspended: resume it first")
    is_set = target.kind.kind == "ApplicationSet"
    note = {_REFRESH_SET: "true"} if is_set else {_REQUESTED: datetime.now(UTC).isoformat()}
    await cluster.patch(path_of(target), {"metadata": {"annotations": note}}, uid=target.uid)


async def sync_application(cluster: Cluster, target: Target, *, prune: bool) -> None:
    """Have Argo CD apply the source of an Application (docs/user-guide/sync-kubectl.md), with its own sync options.

    Like Argo CD's server, it copies the policy's `retry` (server/application/application.go, `Sync`) and clears the
    state of the last operation in the same write (util/argo/argo.go, `SetAppOperation`). Otherwise the new sync could
    inherit that one's revision, selection and `prune`.

    Raises:
        Refusal: another sync has not ended yet.
    """
    manifest = await read_object(cluster, target)
    if manifest.get("operation"):
        raise Refusal(f"another sync of {target} is in progress")
    policy = manifest["spec"].get("syncPolicy") or {}
    sync: Object = {"syncStrategy": {"hook": {}}, "prune": prune, "syncOptions": policy.get("syncOptions") or []}
    # The version lets the server refuse the request if somebody else has asked for a sync in the meantime.
    metadata = {"resourceVersion": manifest["metadata"]["resourceVersion"], "annotations": {_REFRESH: "normal"}}
    operation = {"initiatedBy": {"username": "gondolier"}, "sync": sync}
    operation |= {"retry": policy["retry"]} if policy.get("retry") else {}
    cleared = {"operationState": None}
    await cluster.patch(
        path_of(target), {"metadata": metadata, "operation": operation, "status": cleared}, uid=target.uid
    )


async def refresh_application(cluster: Cluster, target: Target) -> None:
    """Have Argo CD compare an Application with its source."""
    await cluster.patch(path_of(target), {"metadata": {"annotations": {_REFRESH: "normal"}}}, uid=target.uid)


async def _set_automation(cluster: Cluster, target: Target, manifest: Object, suspend: bool | None) -> bool:
    """Switch the automated sync off or on, and keep its other settings (docs/user-guide/auto_sync.md)."""
    automated = (manifest["spec"].get("syncPolicy") or {}).get("automated")
    if automated is None:
        raise Refusal(f"{target} is not synced automatically, so there is nothing to suspend")
    enabled = automated.get("enabled") is False if suspend is None else not suspend
    answer = await cluster.patch(
        path_of(target), {"spec": {"syncPolicy": {"automated": {"enabled": enabled}}}}, uid=target.uid
    )
    # A server drops fields that its definition of the kind does not have.
    if answer["spec"]["syncPolicy"]["automated"].get("enabled") != enabled:
        fix = "edit it, and remove `spec.syncPolicy.automated`"
        raise Refusal("Argo CD before version 3.1 cannot suspend the automated sync", where=str(target), fix=fix)
    return not enabled
