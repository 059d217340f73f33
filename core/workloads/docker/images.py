"""Pulls the image of an application, or loads it from a bundle, if the host does not have it."""

from __future__ import annotations

from collections.abc import AsyncIterator, Mapping, Sequence
from typing import Any

from core.engine.step import Change, Report
from core.machines.bundle.archive import Bundle, image_member
from core.model.attachments.images import is_own
from core.model.images.coverage import uncovered_volumes
from core.model.images.facts import ImageFacts
from core.model.schema.container import Application
from core.model.schema.image_names import HUB, full_name, in_mirror, with_registry
from core.model.schema.registry import Registry
from core.store.secrets import read_secret
from core.support.deadlines import Records, moved
from core.support.errors import Trouble
from core.workloads.docker.applications import ContainerStep
from core.workloads.docker.context import DockerHostContext
from core.workloads.docker.image_volumes import image_facts
from core.workloads.docker.pull_progress import PullProgress
from core.workloads.images import refuse_uncovered


class ImageStep:
    """Probe and apply of one application's image. An image is not pulled again if its tag moves.

    Raises (probe):
        Refusal: a new version would lose the data of its image.
    """

    def __init__(self, context: DockerHostContext, application: Application) -> None:
        self._context = context
        self._application = application

    @property
    def _image(self) -> str:
        return self._context.pins_of(self._application).pinned(self._application.image)

    async def probe(self) -> Sequence[Change]:
        if facts := await self._facts():
            await self._check(facts)
        # The machine's step for own images brings those.
        if facts or is_own(self._image):
            return []
        return [
            Change(
                "create",
                f"image {self._image}",
                after="from the bundle" if self._context.bundle else self._mirror_note(),
            )
        ]

    async def _facts(self) -> ImageFacts | None:
        if is_own(self._image) or not self._context.exists():
            return self._context.own_facts(self._image)
        async with self._context.engine() as engine:
            return await image_facts(engine, self._image)

    async def _check(self, facts: ImageFacts) -> None:
        context, application = self._context, self._application
        is_at_risk = context.ships and uncovered_volumes(application, facts)
        if is_at_risk and await ContainerStep(context, application).is_new_version():
            refuse_uncovered(context.host.name, [application], {application.name: facts})

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        if self._context.bundle:
            await self._load(self._context.bundle, report)
        elif not (self._mirrored_name() and await self._pull_from_mirror(report)):
            await self._pull(report)

    async def _pull_from_mirror(self, report: Report) -> bool:
        """Pull the image from the mirror and tag it with its own name; False if that fails."""
        name, login = self._mirrored_name(), self._context.host.registry.mirror_login
        auth = {"username": login.username, "password": read_secret(login.password)} if login else None
        async with self._context.engine() as engine:
            try:
                await report_progress(self._image, engine.pull(name, auth), report)
            except Trouble as trouble:
                report(f"cannot pull {self._image} from the mirror, trying its own registry: {trouble.what}", "warning")
                return False
            await engine.tag(name, self._image)
        report(f"image {self._image} pulled from the mirror")
        return True

    def _mirrored_name(self) -> str:
        """The image's name in the mirror; empty if Docker uses the mirror itself, or a digest rules out tagging."""
        registry = self._context.host.registry
        by_name = registry.mirror_needs_names and "@" not in self._image
        return in_mirror(self._image, registry.mirror) if registry.mirror and by_name else ""

    async def _load(self, bundle: Bundle, report: Report) -> None:
        async with self._context.engine() as engine:
            await engine.load(self._image, bundle.chunks(image_member("docker", full_name(self._image))))
        report(f"image {self._image} loaded from the bundle")

    async def _pull(self, report: Report) -> None:
        if note := self._mirror_note():
            report(f"image {self._image}: {note}")
        auth = authentication(self._image, self._context.host.registry)
        async with self._context.engine() as engine:
            try:
                await report_progress(self._image, engine.pull(self._image, auth), report)
            except Trouble as trouble:
                fix = "check the image's name, and that the host can reach the registry"
                raise type(trouble)(trouble.what, where=trouble.where, fix=trouble.fix or fix) from trouble
        report(f"image {self._image} pulled")

    def _mirror_note(self) -> str:
        """Why the mirror is not used for the image (docs.docker.com/docker-hub/image-library/mirror), else empty."""
        registry = with_registry(self._image).partition("/")[0]
        if self._context.host.registry.mirror_needs_names:
            return (
                "" if self._mirrored_name() else f"pulled directly from {registry}, because it is named by its digest"
            )
        if registry == HUB or not self._context.host.registry.mirror:
            return ""
        return f"pulled directly from {registry}, because Docker uses mirrors only for images from Docker Hub"


def authentication(image: str, registry: Registry) -> dict[str, str] | None:
    """The credentials for an image's registry, with the password read now; None for images from another registry.

    Raises:
        Refusal: the password is not where the document says.
    """
    if (credentials := registry.login_for(image)) is None:
        return None
    return {"username": credentials.username, "password": read_secret(credentials.password)}


async def report_progress(image: str, progress: AsyncIterator[Mapping[str, Any]], report: Report) -> None:
    """Follow a pull to its end; its step's deadline does not run while bytes arrive."""
    pull, records = PullProgress(image), Records()
    async for message in progress:
        layer = f"{message.get('id')} {message.get('status')}"
        # A countdown to the next attempt has no bytes, and a repeated download no new record.
        if records.are_broken_by({layer: (message.get("progressDetail") or {}).get("current", 0)}):
            moved()
        if line := pull.update(message):
            report(line)
