"""Finds the phase of a step that a journal or a stored plan describes, and so its stage and its name there."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection
from dataclasses import dataclass

from core.model.phases import Phase, Stage

OTHER = "other steps"
"""The stage of steps that only a later version knows."""

STAGES = (*(stage.value for stage in Stage), OTHER)

_ONLY_IN_CLUSTERS = frozenset(
    phase.stored for phase in (Phase.AUTHORITIES, Phase.RBAC, Phase.KUBELET, Phase.NODE_UPDATE)
)

_IN_CLUSTERS = (Phase.POD_NETWORK, Phase.NODE_READY, Phase.GATEWAY_ADDRESSES)
"""Their stored names mean something else in a pod or on a Docker host."""

_BY_STORED: dict[str, list[Phase]] = defaultdict(list)
for _phase in Phase:
    _BY_STORED[_phase.stored].append(_phase)


@dataclass(frozen=True, slots=True)
class StepKind:
    """A kind of step: its stage, and its name there."""

    stage: str
    name: str


def is_cluster(stored: Collection[str]) -> bool:
    """Whether a component whose steps in a run have these stored phases is a cluster."""
    return not _ONLY_IN_CLUSTERS.isdisjoint(stored)


def phase_of(step_id: str, stored: str, *, in_cluster: bool) -> Phase | None:
    """The phase with this stored name; the step's id tells those apart that share it. None for a later version's."""

    def fit(phase: Phase) -> tuple[int, bool, bool]:
        matching = len(phase.key) if step_id.endswith(f"/{phase.key}") else 0
        return matching, phase.key == stored, (phase in _IN_CLUSTERS) == in_cluster

    return max(_BY_STORED.get(stored, ()), key=fit, default=None)


def kind_of(step_id: str, stored: str, *, in_cluster: bool) -> StepKind:
    """The stage and name of a step."""
    phase = phase_of(step_id, stored, in_cluster=in_cluster)
    return StepKind(phase.stage.value, phase.title) if phase else StepKind(OTHER, stored or step_id)


def subject_of(step_id: str, component: str, target: str, phase: str) -> str:
    """What a step is about: its machine or component, or on a Docker host its application."""
    parts = step_id.split("/")
    is_of_part = len(parts) == 3 and (parts[0], parts[2]) == (component, phase) and parts[1] != target
    return f"{component}/{parts[1]}" if is_of_part else target
