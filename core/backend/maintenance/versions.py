"""Lists the known and installed software versions, and accepts newer version tables."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

from core.api.home.versions import ClusterVersions, KnownVersions, NewerVersion
from core.backend.records import Records
from core.cluster.spec.versions import newest_versions, recorded_versions
from core.machines.artifacts import VersionTable, effective_table, version_table
from core.machines.artifacts.download import Downloads
from core.machines.artifacts.updates import accept_update, list_newer
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.versions import VERSIONS, minor_of, version_order
from core.store.home import expand_path
from core.store.store import Store
from core.support.errors import Trouble


class Versions:
    """Implements `VersionsApi`."""

    def __init__(self, records: Records) -> None:
        self._records = records
        self._home = records.store.home

    async def known(self, environment: str = "") -> KnownVersions:
        table = effective_table(self._home)
        clusters = tuple(self._clusters(table, environment))
        return KnownVersions(table.minors, table.minors != version_table().minors, clusters)

    def _clusters(self, table: VersionTable, name: str) -> Iterator[ClusterVersions]:
        store = self._records.store
        for record in store.environments.list():
            if name and record.name != name:
                continue
            try:
                environment = self._records.current_document(record)
            except Trouble:
                # `gondolier environments` says what is wrong with this document.
                continue
            for cluster in environment.clusters() if environment else ():
                yield _cluster_versions(record.name, cluster, table, store)

    async def read(self, source: str) -> tuple[bytes, list[NewerVersion]]:
        """A version table from a file or URL, and what it would bring; changes nothing.

        Raises:
            Refusal: it is damaged, or older than the known one.
        """
        content = await _content(source)
        return content, list_newer(effective_table(self._home), content)

    async def accept(self, content: bytes, digest: str) -> None:
        """Use a table from now on. Raises `Refusal` if it does not have this SHA-256."""
        accept_update(self._home, content, digest)


def _cluster_versions(
    environment: str, cluster: KubernetesCluster, table: VersionTable, store: Store
) -> ClusterVersions:
    stored = store.values.all(environment, cluster.name)
    installed = recorded_versions(stored)
    present = minor_of(installed.get("kubernetes", cluster.version))
    later = version_order(present)[1] + 1
    return ClusterVersions(
        environment=environment,
        cluster=cluster.name,
        version=cluster.version,
        installed=installed,
        next=newest_versions(table.versions(cluster.version), installed),
        minors=tuple(minor for minor in VERSIONS if installed and version_order(minor)[1] == later),
    )


async def _content(source: str) -> bytes:
    """The bytes of a file or URL."""
    url = source if "://" in source else expand_path(source).as_uri()
    downloads = Downloads()
    try:
        with TemporaryDirectory() as folder:
            await downloads.file(url, Path(folder) / "table")
            return await asyncio.to_thread((Path(folder) / "table").read_bytes)
    finally:
        await downloads.close()
