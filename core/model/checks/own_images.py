"""Checks the applications whose image comes from the user's computer."""

from __future__ import annotations

from collections.abc import Iterator

from core.model.base import Path
from core.model.contradiction import Contradiction
from core.model.schema.declaration import Declaration
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.pod import KubernetesPod


def own_image_contradictions(declaration: Declaration) -> Iterator[Contradiction]:
    """Find applications with two sources of their image, and own images that could not reach their pods."""
    for path, component, application in declaration.applications():
        fields = [name for name in ("image", "build", "load") if getattr(application, name)]
        if application.platform and not application.load:
            yield Contradiction((*path, "platform"), application.platform, "one only with `load`; `build` has its own")
        if fields[1:]:
            about = tuple((*path, name) for name in fields[:-1])
            yield Contradiction((*path, fields[-1]), " and ".join(fields), "only one of image, build and load", about)
        elif application.build or application.load:
            yield from _check_place(declaration, component, (*path, fields[0]))


def _check_place(
    declaration: Declaration, component: KubernetesPod | DockerStandaloneHost, path: Path
) -> Iterator[Contradiction]:
    cluster = component.cluster if isinstance(component, KubernetesPod) else ""
    if declaration.provider.HAS_CLUSTER:
        reason = f"own images travel over SSH, and the provider {declaration.provider.kind} has no machines"
        yield Contradiction(path, "an own image", f"`image` from a registry: {reason}", (("provider", "kind"),))
    elif any("AlwaysPullImages" in each.api.admission for each in declaration.clusters() if each.name == cluster):
        yield Contradiction(path, "an own image", f"`image` from a registry: {cluster} has AlwaysPullImages")
