"""Builds the components for a catalogue entry and the entries that it requires. Pure functions."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from core.model.catalogue.entry import Entry
from core.model.catalogue.template import fill_template
from core.model.parsing.yaml_writer import to_yaml

Component = dict[str, Any]
Values = Mapping[str, Any]

_COMPONENTS = re.compile(r"^components:", re.MULTILINE)
_ITEM = re.compile(r"^( *)- ", re.MULTILINE)


class NotSupported(ValueError):
    """An entry cannot be added in this way; the message contains the reason."""


@dataclass(frozen=True, slots=True)
class AdditionRequest:
    """An entry to be added as `name`: in a new pod of `cluster`, or on the Docker host `host`.

    `cluster` is "" if the provider is the cluster.
    """

    entry: Entry
    name: str
    cluster: str | None = None
    host: str | None = None
    replicas: int = 1
    parameters: Values = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Addition:
    """The additions to a document: new components, and applications for an existing Docker host."""

    components: tuple[Component, ...] = ()
    applications: tuple[Component, ...] = ()


def build_addition(request: AdditionRequest, entries: Mapping[str, Entry]) -> Addition:
    """Build the additions for a request.

    Raises:
        NotSupported: an entry with several pods cannot run on a Docker host.
    """
    if request.host is not None:
        if request.entry.pods:
            raise NotSupported(f"{request.entry.id} consists of {len(request.entry.pods)} pods, which need a cluster")
        return Addition(applications=tuple(_host_applications(request, entries)))
    if request.entry.pods:
        return Addition(components=tuple(_bundled_pods(request)))
    return Addition(components=tuple(_pods(request, entries)))


def _pods(request: AdditionRequest, entries: Mapping[str, Entry]) -> Iterator[Component]:
    parameters = dict(request.parameters)
    for parameter, entry in _required_applications(request):
        companion = f"{request.name}-{parameter}"
        companion_request = AdditionRequest(
            entries[entry], companion, cluster=request.cluster, parameters=_companion_parameters(entries[entry])
        )
        yield from _pods(companion_request, entries)
        parameters[parameter] = f"{companion}/{companion}"
    yield _pod(request.name, request, _application(request.entry.id, request.name, parameters))


def _host_applications(request: AdditionRequest, entries: Mapping[str, Entry]) -> Iterator[Component]:
    parameters = dict(request.parameters)
    for parameter, entry in _required_applications(request):
        companion = f"{request.name}-{parameter}"
        companion_request = AdditionRequest(
            entries[entry], companion, host=request.host, parameters=_companion_parameters(entries[entry])
        )
        yield from _host_applications(companion_request, entries)
        parameters[parameter] = companion
    yield _application(request.entry.id, request.name, parameters)


def _required_applications(request: AdditionRequest) -> list[tuple[str, str]]:
    """The unset parameters that refer to another application, with the entries that they require."""
    return [(name, entry) for name, entry in request.entry.required_entries.items() if name not in request.parameters]


def _companion_parameters(entry: Entry) -> dict[str, str]:
    """The parameters of a required application: it is only visible inside the cluster."""
    return {"scope": "internal"} if "scope" in entry.parameters else {}


def _bundled_pods(request: AdditionRequest) -> Iterator[Component]:
    defaults = {name: parameter.default for name, parameter in request.entry.parameters.items()}
    siblings = {pod.name: f"{request.name}-{pod.name}/{pod.name}" for pod in request.entry.pods}
    values = {**defaults, **request.parameters, **siblings}
    for pod in request.entry.pods:
        parameters = {name: fill_template(value, values) for name, value in pod.parameters.items()}
        component = _pod(f"{request.name}-{pod.name}", request, _application(pod.entry, pod.name, parameters))
        yield component | {"replicas": pod.replicas} | ({"labels": pod.labels} if pod.labels else {})


def _pod(name: str, request: AdditionRequest, application: Component) -> Component:
    return {
        "kind": "KubernetesPod",
        "name": name,
        **({"cluster": request.cluster} if request.cluster else {}),
        "replicas": request.replicas,
        "applications": [application],
    }


def _application(entry: str, name: str, parameters: Values) -> Component:
    return {"name": name, "catalogue": entry} | ({"parameters": dict(parameters)} if parameters else {})


def append_components(text: str, components: tuple[Component, ...]) -> str | None:
    """Append components to a document's text without changing the existing text.

    Returns None if `components` is not a block-style list at the end of the document.
    """
    start = _COMPONENTS.search(text)
    item = _ITEM.search(text, start.end()) if start else None
    if start is None or item is None or re.search(r"^[^\s#-]", text[start.end() :], re.MULTILINE):
        return None
    added = to_yaml(list(components)).splitlines()
    return "\n".join([text.rstrip(), *(f"{item[1]}{line}" for line in added)]) + "\n"
