"""Recognises the objects that Flux or Argo CD applies, which a deployment must not delete; no I/O.

Both take over whatever their source names, and leave the labels of its former owner in place.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from core.actions.managers import HELM_RELEASE, KUSTOMIZATION, gitops_managers
from core.api.objects import ClusterRef, Kind, Target
from core.kube.client.api import Object
from core.kube.rows import AnyRow, Metadata
from core.kube.rows.common import TRACKING, Annotations
from core.workloads.object_reference import ObjectRef

FLUX_LABELS = tuple(f"{kind.group}/{part}" for kind in (KUSTOMIZATION, HELM_RELEASE) for part in ("name", "namespace"))

_IGNORED = f"{KUSTOMIZATION.group}/reconcile"
"""With `disabled`, Flux neither applies nor prunes an object (fluxcd/kustomize-controller, `apply` and `prune`)."""

_WRITERS = {"kustomize-controller", "helm-controller", "argocd-controller"}
"""Their names in `managedFields` (main.go of Flux's controllers; argoproj/argo-cd, common/common.go)."""

_ANY_CLUSTER = ClusterRef("", "")


def marked_by(name: ObjectRef, metadata: Metadata) -> str:
    """The object of Flux or Argo CD that an object's marks name, such as "Flux Kustomization flux-system/apps"."""
    kind = Kind(name.kind, "", name.api_version)
    target = Target(_ANY_CLUSTER, kind, name.name, name.namespace, row=AnyRow(metadata))
    return next((manager.name for manager in gitops_managers(target)), "")


def applier_of(name: ObjectRef, live: Object) -> str:
    """The object of Flux or Argo CD that applies a live one, or "".

    Marks alone are not enough, as a document may have them from the output of `kubectl get`.
    """
    metadata = live["metadata"]
    annotations = metadata.get("annotations") or {}
    writers = {entry.get("manager") for entry in metadata.get("managedFields") or ()}
    if writers.isdisjoint(_WRITERS) or annotations.get(_IGNORED) == "disabled":
        return ""
    marks = Metadata(labels=metadata.get("labels") or {}, annotations=Annotations(tracking=annotations.get(TRACKING)))
    return marked_by(name, marks)


def flux_release_of(objects: Mapping[ObjectRef, Object]) -> str:
    """The HelmRelease of Flux that rendered these objects, or ""."""
    for manifest in objects.values():
        labels = manifest["metadata"].get("labels") or {}
        if name := labels.get(f"{HELM_RELEASE.group}/name"):
            return f"Flux HelmRelease {labels.get(f'{HELM_RELEASE.group}/namespace')}/{name}"
    return ""


def letting_go(name: ObjectRef, live: Object) -> list[str]:
    """The words for `kubectl annotate` after which an object's applier no longer deletes it.

    Argo CD: docs/user-guide/sync-options.md.
    """
    if not (applier := applier_of(name, live)):
        return []
    if applier.startswith("Argo CD"):
        return ["argocd.argoproj.io/sync-options=Prune=false,Delete=false", f"{TRACKING}-"]
    return [f"{_IGNORED}=disabled"] if KUSTOMIZATION.kind in applier.split() else []


def rivalry(name: ObjectRef, applier: str) -> str:
    """The warning about something that both the document and Flux or Argo CD declare."""
    return (
        f"{applier} also applies {name}, and will undo changes to it: take it out of the document, which leaves it "
        "in the cluster, or out of that source, which may delete it"
    )


def rivalries(live: Mapping[ObjectRef, Object]) -> Iterator[str]:
    """The warnings about those of these declared objects that Flux or Argo CD applies as well."""
    for name, live_object in live.items():
        if applier := applier_of(name, live_object):
            yield rivalry(name, applier)
