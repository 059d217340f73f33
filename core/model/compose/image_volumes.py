"""Gives each volume that a service's image declares a place, as Compose hands those on from container to container."""

from __future__ import annotations

from collections.abc import Iterator

from core.model.compose.dockerfile import final_stage
from core.model.compose.project import Project, Service
from core.model.images.coverage import enclosing
from core.model.images.facts import ImageFacts, volume_paths


def named_images(project: Project) -> Iterator[str]:
    """The images that the services run, or build on."""
    specs = (project.data.get("services") or {}).values()
    built = {spec.get("image") for spec in specs if spec.get("build")}
    for spec in specs:
        base = final_stage(spec["build"], project)[0] if spec.get("build") else ""
        if image := base or (spec.get("image") not in built and spec.get("image")):
            yield image


def uncovered_paths(service: Service, project: Project) -> list[str]:
    """The volumes of its image that none of its writable volumes contains."""
    base, added = final_stage(service.build, project) if service.build else (service.fields["image"], [])
    facts = (project.facts(base) if base else None) or ImageFacts()
    volumes = service.fields["volumes"]
    return [
        path
        for path in volume_paths((*facts.volumes, *added))
        if path not in (*volumes, *service.fields.get("files", ()))
        if volumes.get(enclosing(path, volumes), {"read_only": True}).get("read_only")
    ]
