"""Versions that tests set."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from core.api.home.versions import ClusterVersions, KnownVersions, NewerVersion
from core.support.errors import Refusal


@dataclass
class FakeVersions:
    """Implements `VersionsApi`; it has no newer version table."""

    kubernetes: dict[str, dict[str, str]] = field(default_factory=dict)
    clusters: list[ClusterVersions] = field(default_factory=list)

    async def known(self, environment: str = "") -> KnownVersions:
        clusters = tuple(cluster for cluster in self.clusters if environment in ("", cluster.environment))
        return KnownVersions(self.kubernetes, False, clusters)

    async def read(self, source: str) -> tuple[bytes, Sequence[NewerVersion]]:
        raise Refusal("there is no version table", where=source)

    async def accept(self, content: bytes, digest: str) -> None:
        raise Refusal("the version table has another digest")
