"""Expands applications from the catalogue to complete applications. Pure and deterministic."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any, TypeVar

from pydantic import ValidationError

from core.model.base import CUSTOM_ERROR, Path, suggestion
from core.model.catalogue.applications import with_application
from core.model.catalogue.entry import Entry, EntryFailed, Parameter
from core.model.catalogue.template import Values, host_values
from core.model.contradiction import Contradiction
from core.model.ports.connections import ApplicationHost, find_dependencies, find_target, required_scope
from core.model.schema.components import Component
from core.model.schema.container import Application, ParameterValue
from core.model.schema.declaration import Declaration
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.env_values import ConnectionValue
from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Scope
from core.model.schema.secret import SecretReference

LISTING = "`gondolier catalogue` lists them"
"""The hint on where to find the catalogue's entries. A server, which has its own catalogue, replaces it."""

_MERGED = ("env", "volumes")

AnyDeclaration = TypeVar("AnyDeclaration", bound=Declaration)
Host = TypeVar("Host", KubernetesPod, DockerStandaloneHost)


def expand(declaration: AnyDeclaration, entries: Mapping[str, Entry]) -> AnyDeclaration:
    """Return the declaration with all applications from the catalogue expanded.

    Raises:
        ValueError: `expansion_contradictions` finds a contradiction.
    """
    expanded = _expand_components(declaration, entries)
    widened = declaration
    for component, application in _externally_used(declaration, expanded, entries):
        parameters = application.parameters | {"scope": str(Scope.CLOUD)}
        widened = with_application(widened, component.name, application.model_copy(update={"parameters": parameters}))
    return expanded if widened is declaration else _expand_components(widened, entries)


def _expand_components(declaration: AnyDeclaration, entries: Mapping[str, Entry]) -> AnyDeclaration:
    components = tuple(_expand_component(component, entries) for component in declaration.components)
    return declaration.model_copy(update={"components": components})


def _externally_used(
    declaration: Declaration, expanded: Declaration, entries: Mapping[str, Entry]
) -> Iterator[tuple[ApplicationHost, Application]]:
    """Internal applications without a given scope, to which another cluster or host connects."""
    for dependency in find_dependencies(expanded):
        target = find_target(declaration, dependency.component, dependency.value)
        if target is None or not isinstance(dependency.value, ConnectionValue):
            continue
        owner, application = target
        entry = entries.get(application.catalogue or "")
        by_default = entry and entry.is_internal and "scope" in entry.parameters.keys() - application.parameters
        if by_default and required_scope(dependency.component, owner) is Scope.CLOUD:
            yield target


def _expand_component(component: Component, entries: Mapping[str, Entry]) -> Component:
    if not isinstance(component, KubernetesPod | DockerStandaloneHost):
        return component
    return (
        expand_pod(component, entries)
        if isinstance(component, KubernetesPod)
        else _expand_applications(component, entries)
    )


def expand_pod(pod: KubernetesPod, entries: Mapping[str, Entry]) -> KubernetesPod:
    """The pod with complete applications and its number of replicas; raises as `expand_application` does."""
    return _expand_applications(pod, entries).with_default_replicas()


def _expand_applications(component: Host, entries: Mapping[str, Entry]) -> Host:
    applications = tuple(
        expand_application(application, entries, component.name) for application in component.applications
    )
    return component.model_copy(update={"applications": applications})


def expansion_contradictions(declaration: Declaration, entries: Mapping[str, Entry]) -> Iterator[Contradiction]:
    """Find unknown entries, and missing, unknown or invalid parameters."""
    for path, component, application in declaration.applications():
        yield from _check_application(application, entries, component.name, path)


def expand_application(application: Application, entries: Mapping[str, Entry], component: str) -> Application:
    """Fill in an application from its catalogue entry; the application's own fields take precedence.

    In addition to the entry's parameters, `${name}` and `${component}` are the names of the application and of its
    component.

    Raises:
        ValueError: the entry is unknown, or a parameter is missing or invalid.
        EntryFailed: the entry failed to describe its container.
    """
    if application.catalogue is None:
        return application
    entry = entries.get(application.catalogue)
    if entry is None:
        raise ValueError(f"the catalogue has no entry {application.catalogue}")
    values = _parameter_values(application, entry) | {"name": application.name, "component": component}
    if entry.takes_host:
        own_hosts = (host for port in application.ports for host in port.hosts if "*" not in host)
        values = host_values(next(own_hosts, values["host"]), values["scheme"]) | values
    template = entry.template(values)
    overrides = {name: getattr(application, name) for name in application.model_fields_set}
    merged = {name: {**template.get(name, {}), **overrides.get(name, {})} for name in _MERGED}
    fields = {"image": entry.image, **template, **overrides, **merged}
    if application.build or application.load:
        del fields["image"]
    return Application.model_validate(fields)


def _parameter_values(application: Application, entry: Entry) -> Values:
    return {
        name: _parameter_value(parameter, application.parameters.get(name))
        for name, parameter in entry.parameters.items()
    }


def _parameter_value(parameter: Parameter, argument: ParameterValue | None) -> Any:
    effective = parameter.default if argument is None else argument
    if parameter.kind == "secret":
        return {"kind": "generated"} if effective is None else {"kind": "secret", **_secret_location(effective)}
    if isinstance(effective, bool):
        return str(effective).lower()
    return effective


def _secret_location(reference: Any) -> dict[str, str]:
    if not isinstance(reference, SecretReference):
        raise ValueError("a secret must be given as `{file: PATH}` or `{env: VARIABLE}`")
    return reference.model_dump(exclude_none=True)


def _check_application(
    application: Application, entries: Mapping[str, Entry], component: str, base_path: Path
) -> Iterator[Contradiction]:
    if application.catalogue is None:
        return
    entry = entries.get(application.catalogue)
    if entry is None or entry.pods:
        entry_ids = [name for name, candidate in entries.items() if not candidate.pods]
        hint = suggestion(application.catalogue, entry_ids)
        allowed = f"an entry of the catalogue ({LISTING}){hint}"
        yield Contradiction((*base_path, "catalogue"), f'"{application.catalogue}"', allowed)
        return
    mistakes = list(_check_parameters(application, entry, (*base_path, "parameters")))
    yield from mistakes or _check_result(application, entries, component, base_path)


def _check_parameters(application: Application, entry: Entry, base_path: Path) -> Iterator[Contradiction]:
    for name in application.parameters.keys() - entry.parameters.keys():
        allowed = f"a parameter of {entry.id}: {', '.join(entry.parameters)}{suggestion(name, entry.parameters)}"
        yield Contradiction((*base_path, name), f"the unknown parameter `{name}`", allowed)
    for name, parameter in entry.parameters.items():
        argument = application.parameters.get(name)
        if argument is None and parameter.required:
            yield Contradiction((*base_path, name), "nothing", f"{parameter.title}: {describe_allowed(parameter)}")
        elif argument is not None and not accepts(parameter, argument):
            # Do not repeat a secret that was written into the document.
            actual = "a value (not shown)" if parameter.kind == "secret" else f'"{argument}"'
            yield Contradiction((*base_path, name), actual, describe_allowed(parameter))


def accepts(parameter: Parameter, argument: ParameterValue) -> bool:
    """Whether the parameter accepts a value."""
    match parameter.kind:
        case "flag":
            return isinstance(argument, bool)
        case "number":
            return (
                isinstance(argument, int)
                and not isinstance(argument, bool)
                and parameter.least <= argument <= parameter.most
            )
        case "secret":
            return isinstance(argument, SecretReference)
        case "choice":
            return argument in parameter.choices
    return isinstance(argument, str) and (
        parameter.pattern is None or re.fullmatch(parameter.pattern, argument) is not None
    )


def describe_allowed(parameter: Parameter) -> str:
    """Describe the allowed values of a parameter."""
    match parameter.kind:
        case "flag":
            return "true or false"
        case "number":
            return f"a whole number from {parameter.least} to {parameter.most}"
        case "secret":
            return "a reference to the secret, `{file: PATH}` or `{env: VARIABLE}`; generated if not set"
        case "choice":
            return f"one of {', '.join(parameter.choices)}"
        case "application":
            return "another application, as NAME or COMPONENT/NAME"
    return parameter.help


def _check_result(
    application: Application, entries: Mapping[str, Entry], component: str, base_path: Path
) -> Iterator[Contradiction]:
    """Find parameters that are valid one by one, but result in an invalid application."""
    try:
        expand_application(application, entries, component)
    except EntryFailed as error:
        actual = f"{application.catalogue}, which fails: {error}"
        yield Contradiction((*base_path, "catalogue"), actual, "an entry that can describe its container")
    except ValidationError as error:
        first = error.errors(include_url=False, include_input=False)[0]
        allowed = str(first["ctx"]["allowed"]) if first["type"] == CUSTOM_ERROR else first["msg"]
        where = ".".join(str(part) for part in first["loc"])
        yield Contradiction((*base_path, "parameters"), f"parameters that result in an invalid {where}", allowed)
