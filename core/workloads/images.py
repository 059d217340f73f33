"""What pods and containers need to know of their images, and the refusal of a version that would lose its data."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Protocol

from core.engine.step import Report
from core.model.images.coverage import claim_line, temporary_line, uncovered_volumes
from core.model.images.facts import ImageFacts
from core.model.schema.container import Application
from core.model.schema.pod import KubernetesPod
from core.support.errors import Refusal

IMAGE_FIX = "correct the image's name, push the image, or set the registry's credentials, then deploy again"

Facts = Mapping[str, ImageFacts]
"""By application; one whose image could not be read is left out."""


class PodImages(Protocol):
    """Reads the images of a cluster's pods."""

    async def known(self, pod: KubernetesPod) -> Facts:
        """The facts that can be had without changing anything, for a plan."""
        ...

    async def read(self, pod: KubernetesPod, report: Report) -> Facts:
        """The facts, for which a node may pull the images. Raises `ImageUnavailable`."""
        ...


class ImageUnavailable(Refusal):
    """An image that must be read before it runs cannot be pulled; the lines after the first say why."""

    @property
    def details(self) -> list[str]:
        return self.what.splitlines()[1:]


class UncoveredVolume(Refusal):
    """An image declares a volume whose data nothing would keep."""


def refuse_uncovered(component: str, applications: Sequence[Application], facts: Facts) -> None:
    """Raise `UncoveredVolume` with the lines that the applications' `volumes` lack."""
    lines = [
        line
        for application in applications
        if application.name in facts
        for line in _missing_lines(component, application, facts[application.name])
    ]
    if lines:
        raise UncoveredVolume("\n".join([*lines, "Nothing was stopped"]), where=component, fix="deploy again with that")


def _missing_lines(component: str, application: Application, facts: ImageFacts) -> list[str]:
    if not (paths := uncovered_volumes(application, facts)):
        return []
    return [
        f"the image of {application.name} keeps data in {' and '.join(paths)}, which a new container would lose.",
        f"To keep it, add this to the `volumes` of {application.name}:",
        *(f"  {claim_line(component, application, path, facts.user)}" for path in paths),
        "If it may be lost, add this instead:",
        *(f"  {temporary_line(path)}" for path in paths),
    ]
