"""Versions of software: what this program knows, and what clusters have."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Protocol


@dataclass(frozen=True, slots=True)
class ClusterVersions:
    """A cluster's versions by component, as of its last deployment; empty if there was none.

    `version` is what its document says, `next` are the versions that the next deployment of it would install, and
    `minors` the minor versions that its document could name instead.
    """

    environment: str
    cluster: str
    version: str
    installed: Mapping[str, str]
    next: Mapping[str, str]
    minors: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class KnownVersions:
    """The component versions of each supported Kubernetes minor, newest first, and those of the clusters.

    `updated` says whether some come from a newer version table than the built-in one.
    """

    kubernetes: Mapping[str, Mapping[str, str]]
    updated: bool
    clusters: tuple[ClusterVersions, ...]


@dataclass(frozen=True, slots=True)
class NewerVersion:
    """What a newer version table brings for a component of a Kubernetes minor version."""

    minor: str
    component: str
    before: str
    after: str


class VersionsApi(Protocol):
    """The version table, and the clusters that it applies to."""

    async def known(self, environment: str = "") -> KnownVersions:
        """The known versions and those of an environment's clusters, or of all, from the database alone."""
        ...

    async def read(self, source: str) -> tuple[bytes, Sequence[NewerVersion]]:
        """A version table from a file or URL, and what is newer in it; changes nothing.

        Raises:
            Refusal: it is damaged, or older than the known one.
        """
        ...

    async def accept(self, content: bytes, digest: str) -> None:
        """Use a table from now on. Raises `Refusal` if it does not have this SHA-256."""
        ...
