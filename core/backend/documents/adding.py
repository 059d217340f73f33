"""Adds a catalogue entry to an environment's document."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from core.catalogue import library
from core.environment.checks.document import find_mistakes
from core.model.catalogue.composition import Addition, AdditionRequest, NotSupported, append_components, build_addition
from core.model.catalogue.entry import Entry
from core.model.document import dump, parse
from core.model.environment import Environment
from core.model.parsing.yaml_writer import to_plain_data, to_yaml
from core.model.schema.declaration import Declaration
from core.model.schema.docker_host import DockerStandaloneHost
from core.support.errors import Refusal


def entry_of(name: str) -> Entry:
    """The entry of this id.

    Raises:
        Refusal: there is none.
    """
    found = library().entries.get(name)
    if found is None or not found.listed:
        raise Refusal(f"the catalogue has no entry {name}", fix="`gondolier catalogue` lists them")
    return found


def only_cluster(declaration: Declaration) -> str:
    """The name of the environment's only cluster, "" if the provider is the cluster.

    Raises:
        Refusal: there is none, or more than one.
    """
    if declaration.provider.HAS_CLUSTER:
        return ""
    known = [cluster.name for cluster in declaration.clusters()]
    if len(known) != 1:
        what = f"it has {len(known)} clusters" if known else "it has no cluster"
        raise Refusal(what, where=declaration.environment, fix="name a cluster or a Docker host")
    return known[0]


def with_entry(text: str, environment: Environment, request: AdditionRequest) -> str:
    """The document with the ordered entry; its text is kept where possible, and it is checked again as a whole.

    Raises:
        Refusal: the entry does not go there.
        DocumentError: a parameter is missing or wrong, or a name is taken.
    """
    try:
        added = build_addition(request, library().entries)
    except NotSupported as error:
        raise Refusal(str(error), where=environment.name) from None
    wanted = to_yaml(_merged(environment, request, added))
    checked = parse(wanted, f"{environment.name} with {request.entry.id}", extra_check=find_mistakes)
    kept = append_components(text, added.components) if not added.applications else None
    return kept if kept is not None and _same(kept, checked) else dump(checked)


def _merged(environment: Environment, request: AdditionRequest, added: Addition) -> Mapping[str, Any]:
    said: dict[str, Any] = to_plain_data(environment)
    said["components"] = [*said.get("components", []), *added.components]
    if request.host is not None:
        _host(said, environment, request.host)["applications"] += added.applications
    return said


def _host(said: dict[str, Any], environment: Declaration, name: str) -> dict[str, Any]:
    for component in said["components"]:
        if component["name"] == name and component["kind"] == DockerStandaloneHost.__name__:
            component.setdefault("applications", [])
            found: dict[str, Any] = component
            return found
    known = ", ".join(host.name for host in environment.hosts()) or "it has none"
    raise Refusal(f"there is no Docker host {name}", where=environment.name, fix=f"its Docker hosts: {known}")


def _same(text: str, wanted: Environment) -> bool:
    return parse(text, extra_check=find_mistakes) == wanted
