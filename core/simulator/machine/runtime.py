"""The containers of a node's kubelet, as its container runtime sees them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Protocol


@dataclass(frozen=True, slots=True)
class Container:
    """A running container. `labels` are set by the kubelet, for example "io.kubernetes.pod.uid"."""

    id: str
    labels: Mapping[str, str]
    mounts: Mapping[str, str]
    """The directories of the node that its pod mounts, by their paths in the container."""
    image_volumes: Mapping[str, str]
    """The same for the anonymous volumes of its image."""
    image: str


class Runtime(Protocol):
    """The containers of one node. The kubelet restarts a container that is stopped here."""

    def containers(self) -> Sequence[Container]: ...

    def stop(self, identity: str) -> bool:
        """Stop a container; returns False if it does not exist."""
        ...
