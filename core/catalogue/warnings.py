"""Warnings about settings that are valid but risky."""

from __future__ import annotations

from core.catalogue.library import library
from core.model.checks.writers import SHARING, replica_conflict
from core.model.ports.connections import ApplicationHost, application_hosts
from core.model.schema.container import Application
from core.model.schema.declaration import Declaration
from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Scope


def find_warnings(expanded: Declaration) -> list[str]:
    """The warnings about a document whose applications are expanded."""
    return [warning for component in application_hosts(expanded).values() for warning in component_warnings(component)]


def component_warnings(component: ApplicationHost) -> list[str]:
    """The warnings about a pod or a Docker host."""
    writers = _writer_warnings(component) if isinstance(component, KubernetesPod) else []
    return writers + [
        warning for application in component.applications for warning in _missing_login_warnings(component, application)
    ]


def _writer_warnings(pod: KubernetesPod) -> list[str]:
    """Only a stored document can have such a pod."""
    conflict = replica_conflict(pod)
    return [f"pod {pod.name}: {conflict} – set `replicas: 1`, or give the volume {SHARING}"] if conflict else []


def _missing_login_warnings(component: ApplicationHost, application: Application) -> list[str]:
    entry = library().entries.get(application.catalogue) if application.catalogue else None
    scope = max((port.scope for port in application.ports), default=Scope.HOST)
    if entry is None or not entry.without_login or scope < Scope.PUBLIC:
        return []
    return [
        f"{component.name}/{application.name} is public, and {entry.title} has no login: "
        "everybody who can reach it can read and delete its data – set its `scope` to `internal`"
    ]
