"""Recognises a rename: a pod or container leaves the document, and a new one writes to its volume. Pure functions."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Set

from core.model.attachments.images import is_own
from core.model.host_data import is_system_path
from core.model.schema.container import Application, HostPathVolume
from core.model.schema.image_names import repository


def own_data(applications: Iterable[Application]) -> set[str]:
    """The titles of the volumes that tell which unit these applications are: those with data that only they write."""
    volumes = (volume for application in applications for volume in application.writable_volumes.values())
    return {
        volume.title
        for volume in volumes
        if not (volume.shared or (isinstance(volume, HostPathVolume) and is_system_path(volume.path)))
    }


def predecessors(arriving: Mapping[str, Set[str]], leaving: Mapping[str, Set[str]]) -> dict[str, str]:
    """The former name of each renamed unit, from the volumes of each; a split or a merger is no rename."""
    pairs = [(new, old) for new, wanted in arriving.items() for old, had in leaving.items() if wanted & had]
    return {new: old for new, old in pairs if sum(new == other[0] or old == other[1] for other in pairs) == 1}


def has_image_of(applications: Iterable[Application], images: Iterable[str]) -> bool:
    """Whether one of the applications is pulled from the repository of one of the images, as after a rename."""
    return not {repository(each.image) for each in applications if not is_own(each.image)}.isdisjoint(
        map(repository, images)
    )
