"""The PersistentVolumes that only one node can mount."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import PurePosixPath

from core.engine.step import Loss
from core.kube.client import paths
from core.kube.client.api import Cluster, Object

ROOTS = ("/var/lib/gondolier-volumes", "/var/lib/gondolier-data")
"""The directories with the volumes of the class local-path, and with those that documents get without a class."""

PARKED = "gondolier.io/parked"
"""Annotation of a volume that is on a node only to keep its data; it moves on once its pods fit on a node."""

LOST = "gondolier.io/data-lost"
"""Annotation of a volume whose data was lost: its node then, and the time in seconds since the epoch, as JSON."""

HOSTNAME = "kubernetes.io/hostname"
VOLUMES = paths.collection("v1", "persistentvolumes")

NOTES = paths.collection("v1", "configmaps", "kube-system")
NOTE_LABEL = "gondolier.io/withdrawn-volume"
"""Label of the ConfigMap that keeps a PersistentVolume's manifest while the object is taken away."""


@dataclass(frozen=True, slots=True)
class LocalVolume:
    """A PersistentVolume and the node that it names. A `withdrawn` one exists only in a ConfigMap."""

    manifest: Object
    node: str
    withdrawn: bool = False

    @property
    def name(self) -> str:
        return str(self.manifest["metadata"]["name"])

    @property
    def directory(self) -> str:
        """Its directory on the node; empty if a storage driver has the data."""
        spec = self.manifest["spec"]
        return str((spec.get("hostPath") or spec.get("local") or {}).get("path", ""))

    @property
    def movable(self) -> bool:
        """Whether Gondolier manages the directory; any other may be a separate disk or part of the system."""
        path = PurePosixPath(self.directory)
        return str(path.parent) in ROOTS and str(path) == self.directory and not path.name.startswith(".")

    @property
    def created_on_use(self) -> bool:
        """Whether its directory comes with its first pod, not from a provisioner."""
        return self.movable and not self.annotation("pv.kubernetes.io/provisioned-by")

    @property
    def claim(self) -> str:
        """The claim that it is or was bound to, as "namespace/name"; empty if there never was one."""
        reference = self.manifest["spec"].get("claimRef")
        return f"{reference['namespace']}/{reference['name']}" if reference else ""

    @property
    def title(self) -> str:
        return f"claim {self.claim}" if self.claim else f"volume {self.name}"

    def annotation(self, key: str) -> str:
        """The value of an annotation; empty if it has none."""
        return str((self.manifest["metadata"].get("annotations") or {}).get(key, ""))

    def annotated(self, marks: Mapping[str, str | None]) -> LocalVolume:
        """The volume with these annotations; None removes one."""
        merged = {**(self.manifest["metadata"].get("annotations") or {}), **marks}
        annotations = {key: value for key, value in merged.items() if value is not None}
        return replace(
            self, manifest=self.manifest | {"metadata": self.manifest["metadata"] | {"annotations": annotations}}
        )

    def loss_name(self, cluster: str) -> str:
        """The name with which a user accepts the loss of its data."""
        return f"{cluster}/{self.claim or self.name}"

    def loss(self, cluster: str, reason: str) -> Loss:
        """The loss of its data; `reason` completes the message for a movable volume."""
        if self.movable:
            return Loss(
                "claim", self.loss_name(cluster), f"{self.title} starts empty: its data on {self.node} {reason}"
            )
        message = f"{self.title} loses its data with {self.node}: only directories in {' and '.join(ROOTS)} are moved"
        return Loss("claim", self.loss_name(cluster), message)


async def local_volumes(api: Cluster) -> list[LocalVolume]:
    """The local volumes of a cluster by name, also those that are withdrawn."""
    manifests: Sequence[Object] = await api.list(VOLUMES, dict)
    notes: Sequence[Object] = await api.list(NOTES, dict, labels=NOTE_LABEL)
    noted = _local((json.loads(note["data"]["manifest"]) for note in notes), withdrawn=True)
    volumes = {volume.name: volume for volume in (*_local(manifests), *noted)}
    return [volumes[name] for name in sorted(volumes)]


def node_affinity(node: str) -> Object:
    """The node affinity of a volume that only this node can mount."""
    on_node = {"key": HOSTNAME, "operator": "In", "values": [node]}
    return {"required": {"nodeSelectorTerms": [{"matchExpressions": [on_node]}]}}


def _local(manifests: Iterable[Object], *, withdrawn: bool = False) -> Iterator[LocalVolume]:
    for manifest in manifests:
        if (node := _only_node(manifest)) and not _is_given_up(manifest):
            yield LocalVolume(manifest, node, withdrawn)


def _only_node(manifest: Object) -> str:
    terms = manifest["spec"].get("nodeAffinity", {}).get("required", {}).get("nodeSelectorTerms", [])
    rules = [*terms[0].get("matchExpressions", ()), *terms[0].get("matchFields", ())] if len(terms) == 1 else []
    by_name = (rule for rule in rules if rule["key"] in (HOSTNAME, "metadata.name") and rule["operator"] == "In")
    return next((str(rule["values"][0]) for rule in by_name if len(rule["values"]) == 1), "")


def _is_given_up(manifest: Object) -> bool:
    """Whether its claim is deleted, and its provisioner is about to delete the data."""
    released = manifest.get("status", {}).get("phase") in ("Released", "Failed")
    return released and manifest["spec"].get("persistentVolumeReclaimPolicy") == "Delete"
