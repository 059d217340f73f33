"""Finds what manages an object from its labels, annotations and owner.

Like the guards, it only reads rows that are already loaded.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from core.actions.live_guards import row_field
from core.api.live.releases import RELEASE, Manager
from core.api.objects import Kind, Target

KUSTOMIZATION = Kind("Kustomization", "kustomizations", "kustomize.toolkit.fluxcd.io/v1", short=("ks",))
HELM_RELEASE = Kind("HelmRelease", "helmreleases", "helm.toolkit.fluxcd.io/v2", short=("hr",))
APPLICATION = Kind("Application", "applications", "argoproj.io/v1alpha1", short=("app",))

NEXT_DEPLOYMENT = "will revert this with its next deployment"
RESTORED_LATER = "will restore the declared fields once its declaration changes"


def declared_managers(target: Target) -> Sequence[Manager]:
    """What manages an object, the nearest first: its controller alone, otherwise what declared it.

    A controller copies labels and annotations to the objects that it creates, so they mean nothing there.
    """
    owner = next((owner for owner in row_field(target, "metadata.owner_references") or () if owner.controller), None)
    if owner is not None:
        return (Manager(f"{owner.kind} {owner.name}"),)
    return gitops_managers(target) or [*_helm(target), *_gondolier(target)]


def gitops_managers(target: Target) -> Sequence[Manager]:
    """The objects of Flux and Argo CD that an object's labels and annotations name."""
    return [*_flux(target), *_argo(target)]


def _flux(target: Target) -> Iterator[Manager]:
    """Flux labels everything that it applies with the name of its own object.

    fluxcd/pkg, ssa/manager.go `SetOwnerLabels`; fluxcd/helm-controller, internal/postrender/common_renderer.go.
    """
    labels = row_field(target, "metadata.labels") or {}
    for kind in (KUSTOMIZATION, HELM_RELEASE):
        name, namespace = labels.get(f"{kind.group}/name"), labels.get(f"{kind.group}/namespace", "")
        if name:
            yield Manager(f"Flux {kind.kind} {namespace}/{name}", target=Target(target.cluster, kind, name, namespace))


def _argo(target: Target) -> Iterator[Manager]:
    """Argo CD writes the application and the object's identity (argoproj/argo-cd, util/argo/resource_tracking.go).

    An application outside of Argo CD's own namespace is called NAMESPACE_NAME (util/argo/argo.go `AppInstanceName`).
    """
    tracking = str(row_field(target, "metadata.annotations.tracking") or "")
    application, _, identity = tracking.partition(":")
    if identity.startswith(f"{target.kind.group}/{target.kind.kind}:") and identity.endswith(f"/{target.name}"):
        namespace, _, name = application.rpartition("_")
        application_target = Target(target.cluster, APPLICATION, name, namespace)
        yield Manager(f"Argo CD Application {name}", target=application_target)


def _helm(target: Target) -> Iterator[Manager]:
    """Helm annotates the objects of releases (helm/helm, pkg/action/validate.go)."""
    name = row_field(target, "metadata.annotations.release")
    if name:
        namespace = str(row_field(target, "metadata.annotations.release_namespace") or target.namespace)
        release = Target(target.cluster, RELEASE, name, namespace)
        yield Manager(f"Helm release {namespace}/{name}", "will revert this with its next upgrade", target=release)


def _gondolier(target: Target) -> Iterator[Manager]:
    """A manifest's object is applied again only if it is missing or its declaration has changed."""
    labels = row_field(target, "metadata.labels") or {}
    if labels.get("app.kubernetes.io/managed-by") == "gondolier":
        effect = RESTORED_LATER if "gondolier.io/manifest" in labels else NEXT_DEPLOYMENT
        yield Manager("Gondolier", effect, f"the document of {target.cluster.environment}")


def require_owner(target: Target) -> str | None:
    """Only an object with owner references, or one that something declared, has an owner to show."""
    may_have_owner = target.row is None or target.kind == RELEASE or row_field(target, "metadata.owner_references")
    if may_have_owner or any(manager.target for manager in declared_managers(target)):
        return None
    return f"{target.name} has no owner"
