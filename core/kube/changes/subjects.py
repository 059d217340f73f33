"""The subject of a change: an object, and the workload that it belongs to."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Any

from core.api.live.changes import Change, ChangeType
from core.api.objects import ClusterRef, Kind, Target
from core.kube.rows import Metadata

_RANDOM = "[bcdfghjklmnpqrstvwxz2456789]"
"""The characters of generated names (k8s.io/apimachinery/pkg/util/rand/rand.go)."""

_DEPLOYMENT_POD_NAME = re.compile(rf"(?P<name>.+)-{_RANDOM}{{6,10}}-{_RANDOM}{{5}}")
_HASH = "pod-template-hash"


@dataclass(frozen=True, slots=True)
class Subject:
    """An object of a cluster, with the workload that it belongs to ("" if none)."""

    target: Target
    owner: str = ""

    def change(self, change_type: ChangeType, time: float, text: str, *, part: str = "", **details: Any) -> Change:
        """A change of this object; `part` distinguishes changes within the same second."""
        target = self.target
        key = f"{target.cluster} {target.kind.title} {target.namespace}/{target.name} {change_type} {int(time)} {part}"
        return Change(
            key, time, change_type, target.cluster, subject_title(target), text, target, self.owner, **details
        )


def subject_title(target: Target) -> str:
    """The object in words: "Deployment web"."""
    return f"{target.kind.title} {target.name}"


def subject_of(ref: ClusterRef, kind: Kind, metadata: Metadata) -> Subject:
    """The object with this metadata."""
    return Subject(Target(ref, kind, metadata.name, metadata.namespace, metadata.uid), owning_workload(metadata))


def owning_workload(metadata: Metadata) -> str:
    """The top-level workload: the Deployment of a pod, whose ReplicaSet is named after it and the template's hash.

    kubernetes/pkg/controller/deployment/sync.go, `generateReplicaSetName`.
    """
    owner = next((owner for owner in metadata.owner_references if owner.controller), None)
    if owner is None:
        return ""
    hashed = metadata.labels.get(_HASH, "")
    if owner.built_in == "ReplicaSet" and hashed and owner.name.endswith(f"-{hashed}"):
        return f"Deployment {owner.name.removesuffix(f'-{hashed}')}"
    return f"{owner.kind} {owner.name}"


def workload_by_name(kind: str, name: str) -> str:
    """The Deployment of a pod that no longer exists, inferred from its name; "" otherwise."""
    match = _DEPLOYMENT_POD_NAME.fullmatch(name) if kind == "Pod" else None
    return f"Deployment {match['name']}" if match else ""
