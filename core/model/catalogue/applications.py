"""Adds and removes applications in a declaration. Pure functions."""

from __future__ import annotations

from typing import TypeVar

from core.model.ports.connections import ApplicationHost, application_hosts
from core.model.schema.container import Application
from core.model.schema.declaration import Declaration

Declared = TypeVar("Declared", bound=Declaration)


def with_application(declaration: Declared, component: str, application: Application) -> Declared:
    """Return the declaration with an application added to a component, replacing one with the same name.

    Raises:
        KeyError: there is no pod or Docker host with this name.
    """
    old = application_hosts(declaration)[component]
    names = [item.name for item in old.applications]
    kept = tuple(application if item.name == application.name else item for item in old.applications)
    return _changed(declaration, old, kept if application.name in names else (*kept, application))


def without_application(declaration: Declared, component: str, name: str) -> Declared:
    """Return the declaration without an application of a component.

    Raises:
        KeyError: there is no pod or Docker host with this name.
    """
    old = application_hosts(declaration)[component]
    return _changed(declaration, old, tuple(item for item in old.applications if item.name != name))


def _changed(declaration: Declared, old: ApplicationHost, applications: tuple[Application, ...]) -> Declared:
    new = old.model_copy(update={"applications": applications})
    parts = tuple(new if part.name == old.name else part for part in declaration.components)
    return declaration.model_copy(update={"components": parts})
