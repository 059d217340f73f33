"""Puts a pod's or container's applications back as an earlier document has them. Pure functions."""

from __future__ import annotations

from core.model.attachments.paths import named_paths
from core.model.catalogue.applications import with_applications
from core.model.environment import Environment
from core.model.ports.connections import Unit, application_hosts, deployment_unit
from core.model.schema.container import Application


def applications_of(document: Environment, unit: Unit) -> list[Application]:
    """The applications of a unit; none if the document does not have it."""
    return [each for _, host, each in document.applications() if deployment_unit(host, each) == unit]


def with_version(document: Environment, earlier: Environment, unit: Unit) -> Environment:
    """The document with the unit's applications of the earlier one, and with the content that their paths had."""
    host, restored = application_hosts(document)[unit[0]], _restored(document, earlier, unit)
    applications = (
        [restored[0] if each.name == unit[1] else each for each in host.applications] if unit[1] else restored
    )
    changed = with_applications(document, host, tuple(applications))
    digests = document.attachments | files_of(earlier, unit)
    return changed.model_copy(update={"attachments": {each.path: digests[each.path] for each in named_paths(changed)}})


def with_names(earlier: Environment, former: Unit, present: Environment, unit: Unit) -> Environment:
    """The earlier document, in which the unit `former` has the names of the present one that has succeeded it."""
    old, new = ([each.name for each in applications_of(*place)] for place in ((earlier, former), (present, unit)))
    gone, come = [name for name in old if name not in new], [name for name in new if name not in old]
    names = dict(zip(gone, come, strict=True)) if len(gone) == len(come) else {}
    if (host := application_hosts(earlier).get(former[0])) is None:
        return earlier
    others = (each for each in host.applications if each.name in old or each.name not in new)
    applications = tuple(each.model_copy(update={"name": names.get(each.name, each.name)}) for each in others)
    renamed = host.model_copy(update={"name": unit[0], "applications": applications})
    components = (
        renamed if each is host else each for each in earlier.components if each is host or each.name != unit[0]
    )
    return earlier.model_copy(update={"components": tuple(components)})


def sharing_changes(before: Environment, after: Environment) -> dict[Unit | None, str]:
    """The units that name a path whose content differs, each with such a path; None stands for all else."""
    units = {path: deployment_unit(host, each) for path, host, each in after.applications()}
    changed = {path for path, digest in after.attachments.items() if before.attachments.get(path, digest) != digest}
    return {units.get(each.field[:4]): each.path for each in named_paths(after) if each.path in changed}


def is_same_version(document: Environment, earlier: Environment, unit: Unit) -> bool:
    """Whether going back would change no replica or container."""
    present, restored = applications_of(document, unit), _restored(document, earlier, unit)
    same_fields = [*map(_running, present)] == [*map(_running, restored)]
    return same_fields and files_of(document, unit) == files_of(earlier, unit)


def _running(application: Application) -> object:
    return application.model_dump(exclude={"jobs"})


def _restored(document: Environment, earlier: Environment, unit: Unit) -> list[Application]:
    present = {application.name: application for application in applications_of(document, unit)}
    return [_as_published(old, present.get(old.name, old)) for old in applications_of(earlier, unit)]


def _as_published(old: Application, present: Application) -> Application:
    """The old application with what is no part of a version: how its ports are published, and how it is deployed."""
    published = {(port.port, port.protocol): port for port in present.ports}
    ports = tuple(published.get((port.port, port.protocol), port) for port in old.ports)
    if old.catalogue and old.catalogue == present.catalogue and not old.ports:
        ports = present.ports
    fields = {"ports": ports, "watch": present.watch, "after": present.after}
    return old.model_copy(update={name: value for name, value in fields.items() if value != getattr(old, name)})


def _places(document: Environment, unit: Unit) -> set[tuple[str | int, ...]]:
    return {path for path, host, each in document.applications() if deployment_unit(host, each) == unit}


def files_of(document: Environment, unit: Unit) -> dict[str, str]:
    """The digests of the paths and own images that a unit's applications name."""
    places = _places(document, unit)
    return {each.path: document.attachments[each.path] for each in named_paths(document) if each.field[:4] in places}
