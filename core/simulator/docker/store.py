"""Storage of an engine's records in /var/lib/docker on its machine, so that they are deleted with the machine."""

from __future__ import annotations

import msgspec

from core.simulator.docker.records import DockerContainer, DockerResources
from core.simulator.filesystem import Files

ROOT = "/var/lib/docker"
_CONTAINERS = f"{ROOT}/containers"
_RESOURCES = f"{ROOT}/simulated.json"


class Store:
    """Stores records as files of a machine."""

    def __init__(self, files: Files) -> None:
        self._files = files

    def containers(self) -> list[DockerContainer]:
        """The stored containers."""
        contents = (self._files.read(_path(id)) for id in self._files.listing(_CONTAINERS))
        return [msgspec.json.decode(content, type=DockerContainer) for content in contents if content]

    def save(self, container: DockerContainer) -> None:
        """Store a container."""
        self._files.write(_path(container.id), msgspec.json.encode(container), 0o600)

    def forget(self, container: DockerContainer) -> None:
        """Delete a container's record and files."""
        self._files.remove(f"{_CONTAINERS}/{container.id}")
        self._files.remove(f"{ROOT}/overlay2/{container.id}")

    def layer(self, container: DockerContainer) -> str:
        """The directory of the files that were added to a container."""
        return f"{ROOT}/overlay2/{container.id}/diff"

    def resources(self) -> DockerResources:
        """The stored images, networks and volumes."""
        content = self._files.read(_RESOURCES)
        return msgspec.json.decode(content, type=DockerResources) if content else DockerResources()

    def save_resources(self, resources: DockerResources) -> None:
        """Store the images, networks and volumes."""
        self._files.write(_RESOURCES, msgspec.json.encode(resources), 0o600)

    def create_volume(self, name: str) -> None:
        """Create a volume's directory."""
        self._files.mkdir(volume_directory(name))

    def remove_volume(self, name: str) -> None:
        """Delete a volume and its content."""
        self._files.remove(f"{ROOT}/volumes/{name}")


def volume_directory(name: str) -> str:
    """The directory with a volume's content."""
    return f"{ROOT}/volumes/{name}/_data"


def _path(id: str) -> str:
    return f"{_CONTAINERS}/{id}/config.v2.json"
