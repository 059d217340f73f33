"""The requirements of a pod's claims for its node.

Rules: kubernetes/pkg/scheduler/framework/plugins/volumebinding.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from core.simulator.kubernetes.objects import Objects
from core.simulator.kubernetes.storage import (
    CLAIMS,
    CLASSES,
    SELECTED_NODE,
    VOLUMES,
    annotation,
    claims_of,
    node_terms,
    phase,
)
from core.simulator.kubernetes.unstructured import Object, is_terminating


@dataclass(slots=True)
class VolumeNeeds:
    """`problem` keeps the pod off every node; `unprovisioned` are its claims that wait for their first consumer."""

    problem: str = ""
    affinities: list[list[Object]] = field(default_factory=list)
    unprovisioned: list[Object] = field(default_factory=list)


def volume_needs(pod: Object, objects: Objects) -> VolumeNeeds:
    """The needs of all claims of a pod."""
    needs = VolumeNeeds()
    for name in claims_of(pod["spec"]):
        claim = objects.get(CLAIMS, pod["metadata"]["namespace"], name)
        if claim is None or is_terminating(claim):
            return VolumeNeeds(f'persistentvolumeclaim "{name}" {"is being deleted" if claim else "not found"}')
        if problem := _add_claim(needs, claim, objects):
            return VolumeNeeds(problem)
    return needs


def _add_claim(needs: VolumeNeeds, claim: Object, objects: Objects) -> str:
    name, volume_name = claim["metadata"]["name"], claim["spec"].get("volumeName", "")
    if phase(claim) in ("Bound", "Lost"):
        volume = objects.get(VOLUMES, "", volume_name)
        if volume is None or phase(claim) == "Lost":
            return f'persistentvolumeclaim "{name}" bound to non-existent persistentvolume "{volume_name}"'
        needs.affinities.append(node_terms(volume))
        return ""
    storage_class = objects.get(CLASSES, "", claim["spec"].get("storageClassName", "")) or {}
    if volume_name or storage_class.get("volumeBindingMode") != "WaitForFirstConsumer":
        return "pod has unbound immediate PersistentVolumeClaims"
    needs.unprovisioned.append(claim)
    if node := annotation(claim, SELECTED_NODE):
        needs.affinities.append([{"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}])
    return ""
