"""Which image a service runs, and what is known of it from its registry or Dockerfile."""

from __future__ import annotations

from collections.abc import Iterator

from core.model.compose.dockerfile import built_facts, dockerfile, final_stage
from core.model.compose.project import Data, Project, Service
from core.model.images.coverage import enclosing
from core.model.images.facts import ImageFacts


def named_images(project: Project) -> Iterator[str]:
    """The images that the services may run, or build on."""
    for spec in (project.data.get("services") or {}).values():
        base = final_stage(spec["build"], project)[0] if spec.get("build") else ""
        yield from filter(None, (base, spec.get("image")))


def needed_images(project: Project) -> Iterator[str]:
    """Those of them that they do run, or build on."""
    for spec in (project.data.get("services") or {}).values():
        if image := base_image(spec, chosen_build(spec, project), project):
            yield image


def declared_build(spec: Data, project: Project) -> Data | None:
    """A service without `build` may use the image that another one builds."""
    builders = (other for other in project.data["services"].values() if _has_same_image(spec, other))
    return next((other["build"] for other in (spec, *builders) if other.get("build")), None)


def chosen_build(spec: Data, project: Project) -> Data | None:
    """The build of its image, unless that is pulled.

    With both, Compose builds only what it cannot pull (compose-spec, build.md, "Using build and image").
    """
    build, image = declared_build(spec, project), spec.get("image")
    if not (build and image):
        return build
    policies = {other.get("pull_policy") for other in project.data["services"].values() if _has_same_image(spec, other)}
    is_pulled = image in project.images and policies.isdisjoint({"build", "never"})
    return None if is_pulled or not is_buildable(build, project) else build


def _has_same_image(spec: Data, other: Data) -> bool:
    return bool(spec.get("image")) and spec["image"] == other.get("image")


def is_buildable(build: Data, project: Project) -> bool:
    return "dockerfile_inline" in build or dockerfile(build, project) is not None


def base_image(spec: Data, build: Data | None, project: Project) -> str:
    """The image that it runs or builds on; "" if that is not known."""
    return final_stage(build, project)[0] if build else spec.get("image") or ""


def image_facts(spec: Data, project: Project) -> ImageFacts:
    """What its image declares, as far as that is known."""
    build = chosen_build(spec, project)
    base = base_image(spec, build, project)
    facts = (project.facts(base) if base else None) or ImageFacts()
    return built_facts(build, project, facts) if build else facts


def uncovered_paths(service: Service) -> list[str]:
    """The volumes of its image that none of its writable volumes contains; Compose hands those on to new containers."""
    volumes = service.fields["volumes"]
    return [
        path
        for path in service.facts.volumes
        if path not in (*volumes, *service.fields.get("files", ()))
        if volumes.get(enclosing(path, volumes), {"read_only": True}).get("read_only")
    ]
