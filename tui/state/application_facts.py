"""Relates an application's profile to the status of its environment, for its page and for its keys."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import PurePosixPath
from typing import TYPE_CHECKING

from core.api.status import ComponentStatus, DataStatus, EnvironmentStatus

if TYPE_CHECKING:
    from core.api.home.applications import ApplicationProfile, JobProfile

_DIGEST_LENGTH = len("sha256:") + 12


def data_of(
    environment: EnvironmentStatus, component: ComponentStatus, applications: Sequence[ApplicationProfile]
) -> list[DataStatus]:
    """The claims, volumes and host paths of these applications; a pod's are listed by its cluster, if that is ours."""
    claims = {claim for application in applications for claim in application.claims}
    claims |= {f"{component.namespace}/{claim}" for claim in claims}
    paths = [PurePosixPath(path) for application in applications for path in application.host_paths]

    def is_used(data: DataStatus) -> bool:
        if data.kind != "host-path":
            return data.name in claims
        return any(path.is_relative_to(data.name.removeprefix(f"{data.machine}:")) for path in paths)

    holders = (part for part in environment.components if part.name in (component.name, component.cluster))
    return [data for holder in holders for data in holder.data if is_used(data)]


def name_in_backups(component: ComponentStatus, data: DataStatus) -> str:
    """The name by which losses and restores know a volume."""
    name = f"{data.machine}:{data.name}" if data.name.startswith("/") else data.name
    return f"{component.cluster or component.name}/{name}"


def job_timing(job: JobProfile) -> str:
    """When a job runs by itself."""
    timings = ["before each version"] * job.before_version + [f"at {job.schedule}"] * bool(job.schedule)
    return ", ".join(timings) or "only by hand"


def short_image(image: str) -> str:
    """An image with only the beginning of its digest."""
    name, at, digest = image.partition("@")
    return name + at + digest[:_DIGEST_LENGTH]
