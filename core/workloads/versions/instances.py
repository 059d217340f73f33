"""What a replacement needs of the place where a version runs."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Protocol

from core.engine.step import Report
from core.workloads.versions.copies import Volume


@dataclass(frozen=True, slots=True)
class Installed:
    """A version as a cluster or Docker host has it; `images` are by application."""

    digest: str
    images: Mapping[str, str]


class Instances(Protocol):
    """The replicas of a pod, or the container of an application on a Docker host; all waits have deadlines."""

    @property
    def title(self) -> str:
        """For example "pod web"."""
        ...

    @property
    def where(self) -> str: ...

    @property
    def may_have_served(self) -> bool:
        """Whether clients may have reached the version that `start` has installed."""
        ...

    async def volumes(self) -> Sequence[Volume]:
        """The declared claims that have data, and to which only this unit writes."""
        ...

    async def installed(self) -> Installed | None:
        """The version that runs or should, if any."""
        ...

    async def digests(self) -> Mapping[str, str]:
        """The digests of the images that the instances run, by image, as far as they are known."""
        ...

    async def previous(self) -> Installed | None:
        """The version that is kept to go back to, if any."""
        ...

    async def serves(self) -> bool:
        """Whether an instance is ready."""
        ...

    async def has_passed(self) -> bool:
        """Whether the installed version has come through its watch, though no run has seen that."""
        ...

    async def keep(self) -> None:
        """Keep the installed version as the previous one; it goes on running."""
        ...

    async def try_out(self, report: Report) -> None:
        """Check what can be checked of the new version before anything stops. Raises `BadVersion`."""
        ...

    async def stop(self, report: Report) -> None:
        """End all instances, and wait until they have ended."""
        ...

    async def is_stopped(self) -> bool: ...

    async def start(self, report: Report) -> None:
        """Install the new version, and watch it. Raises `BadVersion`."""
        ...

    async def bring_back(self, report: Report) -> None:
        """Install the previous version again."""
        ...

    async def wait_for_previous(self) -> str:
        """Wait until the version that was brought back is ready; returns why it is not, or ""."""
        ...

    async def forget_previous(self) -> None: ...
