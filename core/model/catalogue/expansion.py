"""Expands applications from the catalogue to complete applications. Pure and deterministic."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any, TypeVar

from pydantic import ValidationError

from core.model.base import CUSTOM_ERROR, Path, suggestion
from core.model.catalogue.applications import with_application
from core.model.catalogue.entry import Entry, EntryFailed, Parameter
from core.model.catalogue.template import Values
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

_MERGED = ("env", "volumes")

Declared = TypeVar("Declared", bound=Declaration)
Holder = TypeVar("Holder", KubernetesPod, DockerStandaloneHost)


def expand(declaration: Declared, entries: Mapping[str, Entry]) -> Declared:
    """Return the declaration with all applications from the catalogue expanded.

    Raises:
        ValueError: `expansion_contradictions` finds a contradiction.
    """
    expanded = _expand_components(declaration, entries)
    widened = declaration
    for holder, application in _needed_from_outside(declaration, expanded, entries):
        parameters = application.parameters | {"scope": str(Scope.CLOUD)}
        widened = with_application(widened, holder.name, application.model_copy(update={"parameters": parameters}))
    return expanded if widened is declaration else _expand_components(widened, entries)


def _expand_components(declaration: Declared, entries: Mapping[str, Entry]) -> Declared:
    components = tuple(_expand_component(part, entries) for part in declaration.components)
    return declaration.model_copy(update={"components": components})


def _needed_from_outside(
    declaration: Declaration, expanded: Declaration, entries: Mapping[str, Entry]
) -> Iterator[tuple[ApplicationHost, Application]]:
    """Applications without a login and without a given scope, to which another cluster or host connects."""
    for need in find_dependencies(expanded):
        target = find_target(declaration, need.holder, need.value)
        if target is None or not isinstance(need.value, ConnectionValue):
            continue
        owner, application = target
        entry = entries.get(application.catalogue or "")
        by_default = entry and entry.without_login and "scope" in entry.parameters.keys() - application.parameters
        if by_default and required_scope(need.holder, owner) is Scope.CLOUD:
            yield target


def _expand_component(part: Component, entries: Mapping[str, Entry]) -> Component:
    if not isinstance(part, KubernetesPod | DockerStandaloneHost):
        return part
    return expand_pod(part, entries) if isinstance(part, KubernetesPod) else _expand_applications(part, entries)


def expand_pod(pod: KubernetesPod, entries: Mapping[str, Entry]) -> KubernetesPod:
    """The pod with complete applications and its number of replicas; raises as `expand_application` does."""
    return _expand_applications(pod, entries).with_default_replicas()


def _expand_applications(holder: Holder, entries: Mapping[str, Entry]) -> Holder:
    applications = tuple(expand_application(application, entries, holder.name) for application in holder.applications)
    return holder.model_copy(update={"applications": applications})


def expansion_contradictions(declaration: Declaration, entries: Mapping[str, Entry]) -> Iterator[Contradiction]:
    """Find unknown entries, and missing, unknown or invalid parameters."""
    for index, part in enumerate(declaration.components):
        if isinstance(part, KubernetesPod | DockerStandaloneHost):
            for place, application in enumerate(part.applications):
                here: Path = ("components", index, "applications", place)
                yield from _application(application, entries, part.name, here)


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
    values = _values(application, entry) | {"name": application.name, "component": component}
    template = entry.template(values)
    said = {name: getattr(application, name) for name in application.model_fields_set}
    merged = {name: {**template.get(name, {}), **said.get(name, {})} for name in _MERGED}
    data = {"image": entry.image, **template, **said, **merged}
    return Application.model_validate(data)


def _values(application: Application, entry: Entry) -> Values:
    return {name: _value(parameter, application.parameters.get(name)) for name, parameter in entry.parameters.items()}


def _value(parameter: Parameter, given: ParameterValue | None) -> Any:
    chosen = parameter.default if given is None else given
    if parameter.kind == "secret":
        return {"kind": "generated"} if chosen is None else {"kind": "secret", **_secret_location(chosen)}
    if isinstance(chosen, bool):
        return str(chosen).lower()
    return chosen


def _secret_location(reference: Any) -> dict[str, str]:
    if not isinstance(reference, SecretReference):
        raise ValueError("a secret must be given as `{file: PATH}` or `{env: VARIABLE}`")
    return reference.model_dump(exclude_none=True)


def _application(
    application: Application, entries: Mapping[str, Entry], component: str, here: Path
) -> Iterator[Contradiction]:
    if application.catalogue is None:
        return
    entry = entries.get(application.catalogue)
    if entry is None or entry.pods:
        known = [name for name, candidate in entries.items() if not candidate.pods]
        close = suggestion(application.catalogue, known)
        allowed = f"an entry of the catalogue (`gondolier catalogue` lists them){close}"
        yield Contradiction((*here, "catalogue"), f'"{application.catalogue}"', allowed)
        return
    found = list(_parameters(application, entry, (*here, "parameters")))
    yield from found or _check_result(application, entries, component, here)


def _parameters(application: Application, entry: Entry, here: Path) -> Iterator[Contradiction]:
    for name in application.parameters.keys() - entry.parameters.keys():
        allowed = f"a parameter of {entry.id}: {', '.join(entry.parameters)}{suggestion(name, entry.parameters)}"
        yield Contradiction((*here, name), f"the unknown parameter `{name}`", allowed)
    for name, parameter in entry.parameters.items():
        given = application.parameters.get(name)
        if given is None and parameter.required:
            yield Contradiction((*here, name), "nothing", f"{parameter.title}: {describe_allowed(parameter)}")
        elif given is not None and not accepts(parameter, given):
            # Do not repeat a secret that was written into the document.
            found = "a value (not shown)" if parameter.kind == "secret" else f'"{given}"'
            yield Contradiction((*here, name), found, describe_allowed(parameter))


def accepts(parameter: Parameter, given: ParameterValue) -> bool:
    """Whether the parameter accepts a value."""
    match parameter.kind:
        case "flag":
            return isinstance(given, bool)
        case "number":
            return isinstance(given, int) and not isinstance(given, bool) and parameter.least <= given <= parameter.most
        case "secret":
            return isinstance(given, SecretReference)
        case "choice":
            return given in parameter.choices
    return isinstance(given, str) and (parameter.pattern is None or re.fullmatch(parameter.pattern, given) is not None)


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
    application: Application, entries: Mapping[str, Entry], component: str, here: Path
) -> Iterator[Contradiction]:
    """Find parameters that are valid one by one, but result in an invalid application."""
    try:
        expand_application(application, entries, component)
    except EntryFailed as error:
        found = f"{application.catalogue}, which fails: {error}"
        yield Contradiction((*here, "catalogue"), found, "an entry that can describe its container")
    except ValidationError as error:
        first = error.errors(include_url=False, include_input=False)[0]
        allowed = str(first["ctx"]["allowed"]) if first["type"] == CUSTOM_ERROR else first["msg"]
        where = ".".join(str(part) for part in first["loc"])
        yield Contradiction((*here, "parameters"), f"parameters that result in an invalid {where}", allowed)
