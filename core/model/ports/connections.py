"""Connections between applications, and checks whether they are possible. Pure functions."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from graphlib import CycleError, TopologicalSorter

from core.model.base import Path, suggestion
from core.model.contradiction import Contradiction
from core.model.ports.endpoint import closest_scope
from core.model.schema.container import Application
from core.model.schema.declaration import Declaration
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.env_values import ApplicationReference, ConnectionValue, SharedValue
from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Scope

ApplicationHost = KubernetesPod | DockerStandaloneHost
"""A component that contains applications."""

Unit = tuple[str, str]
"""A unit of deployment: the component's name and, on a Docker host, the application's name."""


@dataclass(frozen=True, slots=True)
class Dependency:
    """A variable of an application that refers to another application; `path` is its path in the document."""

    holder: ApplicationHost
    application: Application
    variable: str
    value: ConnectionValue | SharedValue
    path: Path


def application_hosts(declaration: Declaration) -> dict[str, ApplicationHost]:
    """The components that contain applications, by name."""
    return {
        part.name: part for part in declaration.components if isinstance(part, KubernetesPod | DockerStandaloneHost)
    }


def find_dependencies(declaration: Declaration) -> Iterator[Dependency]:
    """Find all variables that refer to another application, in the document's order."""
    for index, part in enumerate(declaration.components):
        if isinstance(part, KubernetesPod | DockerStandaloneHost):
            for place, application in enumerate(part.applications):
                here: Path = ("components", index, "applications", place, "env")
                for name, value in application.env.items():
                    if isinstance(value, ConnectionValue | SharedValue):
                        yield Dependency(part, application, name, value, (*here, name))


def find_target(
    declaration: Declaration, holder: ApplicationHost, reference: ApplicationReference
) -> tuple[ApplicationHost, Application] | None:
    """The component and application that a reference points to, or None."""
    known = application_hosts(declaration)
    owner = known.get(reference.component) if reference.component else known.get(holder.name)
    applications = owner.applications if owner else ()
    found = next((application for application in applications if application.name == reference.application), None)
    return (owner, found) if owner and found else None


def required_scope(holder: ApplicationHost, target: ApplicationHost) -> Scope:
    """The narrowest scope in which the applications of one component can reach those of another.

    On a Docker host, host scope means the containers' addresses on its bridge, because they do not share a loopback
    interface.
    """
    same_host = holder.name == target.name
    return closest_scope(same_pod=same_host, same_cluster=scope_id(holder) == scope_id(target))


def scope_id(holder: ApplicationHost) -> str:
    """An id shared by all components whose applications reach each other in scope `internal`: the name of the cluster
    or of the Docker host.

    Component names are unique, so a host never has the name of a cluster.
    """
    return holder.cluster if isinstance(holder, KubernetesPod) else holder.name


def deployment_unit(holder: ApplicationHost, application: Application) -> Unit:
    """The unit of deployment with an application: its whole pod, or on a Docker host the application itself."""
    return (holder.name, "" if isinstance(holder, KubernetesPod) else application.name)


def required_units(declaration: Declaration) -> dict[Unit, frozenset[Unit]]:
    """For each unit, the other units that must be reachable before it can run."""
    found: dict[Unit, set[Unit]] = {
        deployment_unit(holder, application): set()
        for holder in application_hosts(declaration).values()
        for application in holder.applications
    }
    for need in find_dependencies(declaration):
        target = find_target(declaration, need.holder, need.value)
        own = deployment_unit(need.holder, need.application)
        if target and isinstance(need.value, ConnectionValue) and deployment_unit(*target) != own:
            found[own].add(deployment_unit(*target))
    return {unit: frozenset(others) for unit, others in found.items()}


def connection_contradictions(declaration: Declaration) -> Iterator[Contradiction]:
    """Find impossible connections and circular dependencies."""
    for need in find_dependencies(declaration):
        target = find_target(declaration, need.holder, need.value)
        if target is None:
            yield _unknown(declaration, need)
        elif isinstance(need.value, SharedValue):
            yield from _shared(need, need.value, *target)
        else:
            yield from _reachable(need, need.value, *target)
    yield from _circular_dependencies(declaration)


def _unknown(declaration: Declaration, need: Dependency) -> Contradiction:
    owner = application_hosts(declaration).get(need.value.component or need.holder.name)
    if owner is None:
        names = list(application_hosts(declaration))
        wanted = need.value.component or ""
        allowed = f"a component with applications: {', '.join(names)}{suggestion(wanted, names)}"
        return Contradiction((*need.path, "component"), f'"{wanted}"', allowed)
    names = [application.name for application in owner.applications]
    wanted = need.value.application
    allowed = f"an application of {owner.name}: {', '.join(names)}{suggestion(wanted, names)}"
    return Contradiction((*need.path, "application"), f'"{wanted}"', allowed)


def _shared(
    need: Dependency, value: SharedValue, owner: ApplicationHost, target: Application
) -> Iterator[Contradiction]:
    found = target.env.get(value.variable)
    if found is None:
        allowed = f"a variable of {owner.name}/{target.name}: {', '.join(target.env) or 'it has none'}"
        yield Contradiction((*need.path, "variable"), f'"{value.variable}"', allowed)
    elif isinstance(found, ConnectionValue | SharedValue):
        allowed = "a variable that contains a text or a secret"
        yield Contradiction(
            (*need.path, "variable"), f"{value.variable}, which itself refers to another application", allowed
        )


def _reachable(
    need: Dependency, value: ConnectionValue, owner: ApplicationHost, target: Application
) -> Iterator[Contradiction]:
    ports = {(port.port, port.protocol): port for port in target.ports}
    port = ports.get((value.port, value.protocol))
    if port is None:
        listed = ", ".join(f"{port.port}/{port.protocol}" for port in target.ports) or "it has none"
        allowed = f"a port of {owner.name}/{target.name}: {listed}"
        yield Contradiction((*need.path, "port"), f"{value.port}/{value.protocol}", allowed)
        return
    wanted = required_scope(need.holder, owner)
    if not port.scope.includes(wanted):
        found = f"port {port.port}/{port.protocol} of {owner.name}/{target.name}, which has scope {port.scope}"
        allowed = f"a port of scope {wanted} or wider, so that {need.holder.name} can reach it"
        yield Contradiction((*need.path, "port"), found, allowed)


def _circular_dependencies(declaration: Declaration) -> Iterator[Contradiction]:
    circle = _find_circle(required_units(declaration))
    if circle:
        first = next(index for index, part in enumerate(declaration.components) if part.name == circle[0][0])
        names = " → ".join("/".join(part for part in unit if part) for unit in circle)
        yield Contradiction(("components", first), f"a circular dependency: {names}", "connections without a circle")


def _find_circle(graph: Mapping[Unit, frozenset[Unit]]) -> list[Unit]:
    try:
        TopologicalSorter(graph).prepare()
    except CycleError as error:
        # graphlib lists the dependency before the dependent node, and repeats the first node at the end.
        return list(reversed(error.args[1]))
    return []
