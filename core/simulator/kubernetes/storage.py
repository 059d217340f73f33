"""Accessors for claims and volumes, shared by the controllers, the scheduler and the kubelet."""

from __future__ import annotations

from core.simulator.kubernetes.unstructured import Object

CLAIMS = "persistentvolumeclaims"
VOLUMES = "persistentvolumes"
CLASSES = "storageclasses.storage.k8s.io"

SELECTED_NODE = "volume.kubernetes.io/selected-node"
"""The annotation with which the scheduler tells a provisioner where a claim's first pod will run."""


def claims_of(spec: Object) -> list[str]:
    """The names of the claims in a pod's spec."""
    volumes = spec.get("volumes") or ()
    return [volume["persistentVolumeClaim"]["claimName"] for volume in volumes if "persistentVolumeClaim" in volume]


def annotation(obj: Object, name: str) -> str:
    """The value of an object's annotation; empty if it has none."""
    return str((obj["metadata"].get("annotations") or {}).get(name, ""))


def phase(obj: Object) -> str:
    """The phase of a claim, volume or pod."""
    return str((obj.get("status") or {}).get("phase", ""))


def directory_of(source: Object) -> str:
    """The directory on a node that a PersistentVolume's spec, or a pod's volume, refers to; empty if none."""
    return str((source.get("hostPath") or source.get("local") or {}).get("path", ""))


def node_terms(volume: Object) -> list[Object]:
    """The terms of a volume's node affinity; a node must match one of them, if there are any."""
    return list(((volume["spec"].get("nodeAffinity") or {}).get("required") or {}).get("nodeSelectorTerms") or ())
