"""What people have put into an object, apart from what servers and controllers keep writing to it. Pure."""

from __future__ import annotations

import copy
from collections.abc import Mapping, Sequence

from core.api.built_in import built_in
from core.kube.client.api import Object
from core.kube.comparison.fields import find_differences
from core.kube.objects.editing import field_at

Path = tuple[str, ...]

_BOOKKEEPING = (
    *("uid", "resourceVersion", "generation", "creationTimestamp", "managedFields", "selfLink"),
    *("deletionTimestamp", "deletionGracePeriodSeconds"),
)
"""Source: k8s.io/apimachinery, pkg/apis/meta/v1/types.go, ObjectMeta: "Populated by the system"."""

_CONTROLLERS_NOTES = (
    # k8s.io/kubernetes, pkg/controller/deployment/util/deployment_util.go; k8s.io/api, apps/v1/types.go
    *("deployment.kubernetes.io/", "deprecated.daemonset.template.generation"),
    # k8s.io/component-helpers, storage/volume/pv_helpers.go
    *("pv.kubernetes.io/b", "volume.kubernetes.io/", "volume.beta.kubernetes.io/storage-provisioner"),
    # k8s.io/kubernetes, pkg/controller/ttl, pkg/volume/csi/nodeinfomanager
    *("node.alpha.kubernetes.io/ttl", "csi.volume.kubernetes.io/nodeid"),
    # A pod's addresses
    *("cni.projectcalico.org/podIP", "cni.projectcalico.org/containerID", "k8s.v1.cni.cncf.io/network-status"),
)
"""The beginnings of the names of annotations that controllers write."""

_CONTROLLERS_FIELDS: Mapping[str, tuple[Path, ...]] = {
    "PersistentVolumeClaim": (("spec", "volumeName"),),
    "PersistentVolume": (("spec", "claimRef"),),
    "Pod": (
        ("spec", "nodeName"),
        # k8s.io/kubernetes, plugin/pkg/admission/podtopologylabels: copied from its node
        ("metadata", "labels", "topology.kubernetes.io/zone"),
        ("metadata", "labels", "topology.kubernetes.io/region"),
    ),
}

_CONDITION_TAINTS = "node.kubernetes.io/"
"""The node controller keeps these in step with conditions and the cordon (k8s.io/api, well_known_taints.go)."""


def kind_in(manifest: Object) -> str:
    """The kind of an object if it is one of Kubernetes' own, otherwise ""."""
    return built_in(manifest["apiVersion"], manifest["kind"])


def content(manifest: Object) -> Object:
    """A copy without the status and the server's bookkeeping."""
    metadata = {name: value for name, value in manifest["metadata"].items() if name not in _BOOKKEEPING}
    fields = {name: value for name, value in manifest.items() if name != "status"}
    return copy.deepcopy(fields | {"metadata": metadata})


def authored(manifest: Object) -> Object:
    """The content without what controllers write by themselves after a change."""
    own = content(manifest)
    metadata, notes = own["metadata"], own["metadata"].get("annotations") or {}
    metadata["annotations"] = {name: text for name, text in notes.items() if not name.startswith(_CONTROLLERS_NOTES)}
    metadata.pop("finalizers", None)
    for path in _CONTROLLERS_FIELDS.get(kind_in(own), ()):
        remove_field(own, path)
    if kind_in(own) == "Node" and (taints := own.get("spec", {}).pop("taints", None)):
        others = [taint for taint in taints if not taint["key"].startswith(_CONDITION_TAINTS)]
        own["spec"] |= {"taints": others} if others else {}
    return tidy(own)


def changed_fields(earlier: Object, later: Object) -> list[str]:
    """The paths of the fields that somebody has changed between two states of an object."""
    return [difference.path for difference in find_differences(authored(earlier), authored(later))]


def tidy(manifest: Object) -> Object:
    """The object without empty labels and annotations, which a server does not store."""
    metadata = manifest["metadata"]
    kept = {name: value for name, value in metadata.items() if value or name not in ("labels", "annotations")}
    return manifest | {"metadata": kept}


def remove_field(manifest: Object, path: Path) -> None:
    """Remove a field in place, if it exists."""
    holder = field_at(manifest, path[:-1])
    if isinstance(holder, dict):
        holder.pop(path[-1], None)


def with_fields_of(manifest: Object, source: Object, paths: Sequence[Path]) -> Object:
    """A copy that has these fields as `source` has them."""
    combined = copy.deepcopy(manifest)
    for path in paths:
        if (value := field_at(source, path)) is None:
            remove_field(combined, path)
            continue
        holder = combined
        for name in path[:-1]:
            holder = holder.setdefault(name, {})
        holder[path[-1]] = value
    return combined
