"""The fields that only a server or a controller sets, which say nothing about what was declared."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from core.kube.client.api import Object
from core.kube.objects.editing import LAST_APPLIED

Path = tuple[str, ...]
"""The names of nested fields; "*" stands for each item of a list."""

_METADATA: tuple[Path, ...] = (
    # k8s.io/apimachinery, pkg/apis/meta/v1/types.go, ObjectMeta: "Populated by the system", "Read-only"
    ("metadata", "uid"),
    ("metadata", "resourceVersion"),
    ("metadata", "generation"),
    ("metadata", "creationTimestamp"),
    ("metadata", "deletionTimestamp"),
    ("metadata", "deletionGracePeriodSeconds"),
    ("metadata", "selfLink"),
    ("metadata", "managedFields"),
    ("metadata", "ownerReferences", "*", "uid"),
    # The same object in another namespace is still the same.
    ("metadata", "namespace"),
    ("metadata", "annotations", LAST_APPLIED),
)

_ROLLOUT: tuple[Path, ...] = (
    # k8s.io/kubernetes, pkg/controller/deployment/util/deployment_util.go, RevisionAnnotation
    ("metadata", "annotations", "deployment.kubernetes.io/revision"),
    # k8s.io/api, apps/v1/types.go, DeprecatedTemplateGeneration
    ("metadata", "annotations", "deprecated.daemonset.template.generation"),
    # k8s.io/kubectl, pkg/polymorphichelpers/objectrestarter.go: the time of the last `kubectl rollout restart`
    ("spec", "template", "metadata", "annotations", "kubectl.kubernetes.io/restartedAt"),
)

_OF_KIND: Mapping[str, tuple[Path, ...]] = {
    "Deployment": _ROLLOUT,
    "StatefulSet": (*_ROLLOUT, ("spec", "volumeClaimTemplates", "*", "status")),
    "DaemonSet": _ROLLOUT,
    # k8s.io/kubernetes, pkg/registry/core/service/storage/alloc.go
    "Service": (
        ("spec", "clusterIP"),
        ("spec", "clusterIPs"),
        ("spec", "healthCheckNodePort"),
        ("spec", "ports", "*", "nodePort"),
    ),
    # k8s.io/component-helpers, storage/volume/pv_helpers.go
    "PersistentVolumeClaim": (
        ("spec", "volumeName"),
        ("metadata", "annotations", "pv.kubernetes.io/bind-completed"),
        ("metadata", "annotations", "pv.kubernetes.io/bound-by-controller"),
        ("metadata", "annotations", "volume.kubernetes.io/selected-node"),
        ("metadata", "annotations", "volume.kubernetes.io/storage-provisioner"),
        ("metadata", "annotations", "volume.beta.kubernetes.io/storage-provisioner"),
    ),
    "PersistentVolume": (("spec", "claimRef", "uid"), ("spec", "claimRef", "resourceVersion")),
    # k8s.io/kubernetes, pkg/registry/batch/job/strategy.go, generateSelector
    "Job": (
        ("spec", "selector", "matchLabels", "batch.kubernetes.io/controller-uid"),
        ("spec", "template", "metadata", "labels", "batch.kubernetes.io/controller-uid"),
        ("spec", "template", "metadata", "labels", "controller-uid"),
        ("metadata", "labels", "controller-uid"),
        ("metadata", "labels", "batch.kubernetes.io/controller-uid"),
    ),
    "Pod": (("spec", "nodeName"),),
    # k8s.io/api, core/v1/well_known_labels.go, LabelMetadataName
    "Namespace": (("metadata", "labels", "kubernetes.io/metadata.name"),),
}

_TOKENS = "kube-api-access-"
"""The prefix of injected token volumes (k8s.io/kubernetes, plugin/pkg/admission/serviceaccount/admission.go)."""

_HEADLESS = ("None", ["None"])
"""The cluster IP of a headless service, which is declared, unlike all others."""


def remove_server_fields(manifest: Object, *, status: bool = False) -> Object:
    """The object without these fields, and without its status unless `status` is set."""
    cleaned: Object = _without_nulls(manifest)
    if not status:
        cleaned.pop("status", None)
    for path in (*_METADATA, *_OF_KIND.get(str(manifest.get("kind")), ())):
        _remove(cleaned, path)
    if manifest.get("kind") == "Pod":
        _remove_tokens(cleaned.get("spec") or {})
    return cleaned


def _without_nulls(value: Any) -> Any:
    """A copy without nulls: older servers send "creationTimestamp: null" in templates, newer ones omit it."""
    if isinstance(value, dict):
        return {name: _without_nulls(part) for name, part in value.items() if part is not None}
    return [_without_nulls(item) for item in value] if isinstance(value, list) else value


def _remove(node: Any, path: Path) -> None:
    """Remove a field, and the maps that are empty without it."""
    name, *rest = path
    if name == "*":
        for element in node if isinstance(node, list) else ():
            _remove(element, tuple(rest))
    elif isinstance(node, dict) and name in node:
        if rest:
            _remove(node[name], tuple(rest))
        if (not rest and node[name] not in _HEADLESS) or node[name] == {}:
            del node[name]


def _remove_tokens(spec: Object) -> None:
    for holder, name in (
        (spec, "volumes"),
        *((container, "volumeMounts") for container in spec.get("containers") or ()),
    ):
        if name in holder:
            holder[name] = [entry for entry in holder[name] if not str(entry.get("name")).startswith(_TOKENS)]
