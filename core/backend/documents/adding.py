"""Adds a catalogue entry to an environment's document."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from core.catalogue import entries, library
from core.environment.checks.document import find_mistakes
from core.model.catalogue.composition import Addition, AdditionRequest, NotSupported, append_components, build_addition
from core.model.catalogue.entry import Entry
from core.model.document import dump, parse
from core.model.environment import Environment
from core.model.parsing.yaml_writer import to_plain_data, to_yaml
from core.model.schema.declaration import Declaration
from core.model.schema.docker_host import DockerStandaloneHost
from core.support.errors import Refusal, UnknownName
from core.support.spelling import did_you_mean, name_advice


def entry_of(name: str) -> Entry:
    """The entry of this id.

    Raises:
        UnknownName: there is none.
    """
    entry = library().entries.get(name)
    if entry is None or not entry.listed:
        fix = did_you_mean(name, (known.id for known in entries()), "`gondolier catalogue` lists them")
        raise UnknownName(f"the catalogue has no entry {name}", fix=fix)
    return entry


def only_cluster(declaration: Declaration) -> str:
    """The name of the environment's only cluster, "" if the provider is the cluster.

    Raises:
        Refusal: there is none, or more than one.
    """
    if declaration.provider.HAS_CLUSTER:
        return ""
    names = [cluster.name for cluster in declaration.clusters()]
    if len(names) != 1:
        message = f"it has {len(names)} clusters" if names else "it has no cluster"
        raise Refusal(message, where=declaration.environment, fix="name a cluster or a Docker host")
    return names[0]


def document_with(text: str, declared: Environment, request: AdditionRequest) -> str:
    """Like `with_entry`, by default in the environment's only cluster."""
    if request.cluster is None and request.host is None:
        request = replace(request, cluster=only_cluster(declared))
    return with_entry(text, declared, request)


def describe_addition(environment: str, request: AdditionRequest, saved: str) -> str:
    """The message about an addition, with the warnings of the one about its saved draft."""
    added = f"{environment}: {request.name} is in the draft; `gondolier plan {environment}` shows what it changes"
    return "\n".join([added, *saved.splitlines()[1:]])


def with_entry(text: str, environment: Environment, request: AdditionRequest) -> str:
    """The document with the ordered entry; its text is kept where possible, and it is checked again as a whole.

    Raises:
        Refusal: the entry cannot be added there.
        DocumentError: a parameter is missing or wrong, or a name is taken.
    """
    names = [cluster.name for cluster in environment.clusters()]
    if request.cluster and request.cluster not in names and not environment.provider.HAS_CLUSTER:
        fix = name_advice(request.cluster, names, "its clusters")
        raise UnknownName(f"there is no cluster {request.cluster}", where=environment.name, fix=fix)
    try:
        added = build_addition(request, library().entries)
    except NotSupported as error:
        raise Refusal(str(error), where=environment.name) from None
    merged_text = to_yaml(_merged(environment, request, added))
    checked = parse(merged_text, f"{environment.name} with {request.entry.id}", extra_check=find_mistakes)
    appended = append_components(text, added.components) if not added.applications else None
    return appended if appended is not None and _same(appended, checked) else dump(checked)


def _merged(environment: Environment, request: AdditionRequest, added: Addition) -> Mapping[str, Any]:
    document: dict[str, Any] = to_plain_data(environment)
    document["components"] = [*document.get("components", []), *added.components]
    if request.host is not None:
        _host(document, environment, request.host)["applications"] += added.applications
    return document


def _host(document: dict[str, Any], environment: Declaration, name: str) -> dict[str, Any]:
    for component in document["components"]:
        if component["name"] == name and component["kind"] == DockerStandaloneHost.__name__:
            component.setdefault("applications", [])
            host_entry: dict[str, Any] = component
            return host_entry
    fix = name_advice(name, (host.name for host in environment.hosts()), "its Docker hosts")
    raise UnknownName(f"there is no Docker host {name}", where=environment.name, fix=fix)


def _same(text: str, expected: Environment) -> bool:
    return parse(text, extra_check=find_mistakes) == expected
