"""Derives further state from a status and the previous one, and provides the labels for components' states."""

from __future__ import annotations

from dataclasses import replace

from core.api.health import with_health
from core.api.status import ComponentStatus, ConditionStatus, EnvironmentStatus
from tui.widgets.health import component_state

BEING_CREATED = ConditionStatus("Created", "False", "BeingCreated", "being created")

_LABELS = {
    "BeingCreated": "being created",
    "NotDeployed": "does not exist",
    "NotLooked": "not checked yet",
    "Unreachable": "unreachable",
    "GatewaysFailing": "may be unreachable",
}
"""The labels for condition reasons that say more than a state does, the most informative first."""


def with_inferences(status: EnvironmentStatus, before: EnvironmentStatus) -> EnvironmentStatus:
    """The status, with its health, and a condition for each component that is being created."""
    status = with_health(status)
    existing = {part.name for part in before.components if before.deployed and not is_absent(part)}

    def completed(component: ComponentStatus) -> ComponentStatus:
        is_new = status.status == "deploying" and (component.name not in existing or is_absent(component))
        added = (BEING_CREATED,) if is_new and component_state(status, component) != "ready" else ()
        return replace(component, conditions=(*component.conditions, *added))

    return replace(status, components=tuple(map(completed, status.components)))


def is_absent(component: ComponentStatus) -> bool:
    """Whether a component does not exist, or not completely yet."""
    return any(condition.reason in ("NotDeployed", BEING_CREATED.reason) for condition in component.conditions)


def component_label(environment: EnvironmentStatus, component: ComponentStatus) -> str:
    """A component's state in a few words."""
    state, reasons = component_state(environment, component), {condition.reason for condition in component.conditions}
    if state == "planned" or environment.status == "new":
        return "not created yet"
    silence = "partly unknown" if component.seen is None else "no answer"
    usual = {"working": environment.status, "stale": silence}.get(state, state)
    return next((label for reason, label in _LABELS.items() if reason in reasons), usual)
