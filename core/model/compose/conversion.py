"""Converts all services of a project."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from itertools import combinations
from typing import Any

from pydantic import ValidationError

from core.model.compose import process
from core.model.compose.filling import fillers
from core.model.compose.leftovers import report_leftovers
from core.model.compose.lifetime import is_restarted, runs_once
from core.model.compose.mounts import Mounts, drop_stored_secrets
from core.model.compose.names import choose_names
from core.model.compose.order import order_services
from core.model.compose.owners import settle_writers
from core.model.compose.ports import convert_ports
from core.model.compose.project import Data, Note, Project, Service, Target
from core.model.compose.secrets import Secrets
from core.model.schema.container import Application
from core.support.errors import Refusal

MAX_SERVICES = 100
ALL = "all services"
"""The subject of the notes that are about no single service."""

_FIRST = ("name", "image", "build", "after", "entrypoint", "command", "env", "ports", "volumes", "files")


@dataclass(frozen=True, slots=True)
class Conversion:
    """The applications as a document has them, their `replicas` by name, and the `secrets` by their files' names.

    Of the `undecided` services nothing tells whether they run once; the conversion is not to be used while it has any.
    """

    applications: tuple[Data, ...]
    replicas: dict[str, int]
    secrets: dict[str, str]
    notes: tuple[Note, ...]
    undecided: tuple[str, ...]


def convert(project: Project, target: Target, reserved: Collection[str] = ()) -> Conversion:
    """Convert a project; no application gets a `reserved` name.

    Raises:
        Refusal: it has no service to run, too many, or a value that no document can have.
    """
    services = _services(project, target)
    running = [service for service in services if service.replicas]
    mounts = Mounts(services, project, target)
    for service in running:
        mounts.convert(service)
    choose_names(running, reserved, target)
    for service in running:
        service.runs_once = runs_once(service, running)
    convert_ports(running, project, target)
    remaining = order_services(running)
    for service in remaining:
        mounts.cover_image(service)
    secrets = _finish(remaining, target)
    for service in running:
        report_leftovers(service, project.data, target)
    applications = [*remaining, *(() if target.docker else fillers(remaining, project, reserved))]
    for filler in applications[len(remaining) :]:
        mounts.cover_image(filler)
    settle_writers(applications, target)
    notes = [*(note for service in services for note in service.notes), *_general_notes(remaining, target)]
    replicas = {service.name: service.replicas for service in applications}
    undecided = tuple(service.key for service in running if service.runs_once is None)
    return Conversion(tuple(map(_application, applications)), replicas, secrets, tuple(dict.fromkeys(notes)), undecided)


def unescaped(data: Any) -> Any:
    """`docker compose config` doubles each `$` of its output (docker/compose, cmd/compose/config.go, `runConfig`)."""
    if isinstance(data, dict):
        return {unescaped(key): unescaped(value) for key, value in data.items()}
    if isinstance(data, list):
        return list(map(unescaped, data))
    return data.replace("$$", "$") if isinstance(data, str) else data


def _services(project: Project, target: Target) -> list[Service]:
    services = [Service(key, spec) for key, spec in (project.data.get("services") or {}).items()]
    if not 0 < len(services) <= MAX_SERVICES:
        raise Refusal(f"the file has {len(services)} services", fix=f"convert one that has 1 to {MAX_SERVICES}")
    for service in services:
        service.take("profiles")
        process.convert_image(service, project, target)
        process.convert_program(service)
        process.convert_variables(service)
        process.convert_rights(service, target)
        process.convert_health(service)
        process.convert_limits(service, target)
        process.report_references(service)
        if not service.replicas:
            service.notes[:] = [Note(service.key, "changed", "it has 0 replicas, and is no application")]
    return services


def _finish(services: Sequence[Service], target: Target) -> dict[str, str]:
    """Move the secrets out; returns them."""
    secrets = Secrets(services, target)
    for service in services:
        secrets.move(service)
        if target.docker:
            drop_stored_secrets(service)
    return secrets.files


def _application(service: Service) -> Data:
    fields = {"name": service.name} | service.fields
    application = {name: fields[name] for name in dict.fromkeys((*_FIRST, *fields)) if fields.get(name)}
    try:
        Application.model_validate(application)
    except ValidationError as error:
        first = error.errors()[0]
        field = ".".join(str(part) for part in first["loc"] if not str(part).startswith("<"))
        raise Refusal(f"its `{field}` cannot be used", where=service.key, fix=first["msg"]) from None
    return application


def _general_notes(services: Sequence[Service], target: Target) -> Iterator[Note]:
    volumes = [volume for service in services for volume in service.fields["volumes"].values()]
    if any(volume["kind"] == "claim" for volume in volumes):
        empty = "" if target.docker else ", also of an image's files at their paths, unless a job copies them"
        yield Note(ALL, "changed", f"claims start empty{empty}; no data is copied")
    if others := [service.key for service in services if not (service.runs_once or is_restarted(service))]:
        yield Note(ALL, "changed", f"restarted whenever they end, which Compose would not do: {', '.join(others)}")
    if any("probe" in service.fields for service in services):
        yield Note(ALL, "changed", "a `healthcheck` is a probe: it runs at least every 10 s, and must pass")
    if any("check" in port for service in services for port in service.fields["ports"]):
        yield Note(ALL, "changed", "a port with `check: false` need not answer")
    if len(services) > 1 and not target.docker:
        yield Note(ALL, "changed", "siblings reach only the declared ports")
    networks = [set(service.spec["networks"]) for service in services if service.spec.get("networks")]
    if any(first.isdisjoint(second) for first, second in combinations(networks, 2)):
        yield Note(ALL, "less strict", "they share one network: the file kept some of them apart")
    if not any(port.get("scope") for service in services for port in service.fields["ports"]):
        yield Note(ALL, "to do", "nothing is published: give a port `scope: public`")
