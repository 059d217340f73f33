"""The API of a cluster with what is cached for it, and where it comes from."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING, Protocol

from core.api.objects import ClusterRef, Target
from core.kube.authorization.reviews import AccessReviews
from core.kube.client.api import Cluster
from core.kube.objects.discovery import Kinds
from core.support.errors import Refusal

if TYPE_CHECKING:
    from core.machines.ssh.access import Access
    from core.machines.ssh.connection import Connection


@dataclass(frozen=True, slots=True)
class ClusterClient:
    """The API of a cluster, with its cached kinds and access reviews."""

    cluster: Cluster
    kinds: Kinds
    reviews: AccessReviews


class ClusterConnections(Protocol):
    """Connections to clusters and machines; every method raises `Trouble` if there is none."""

    def clusters(self) -> Sequence[ClusterRef]: ...

    async def client(self, ref: ClusterRef) -> ClusterClient: ...

    async def machine(self, ref: ClusterRef, name: str) -> Connection: ...

    async def voter(self, ref: ClusterRef) -> Connection: ...

    async def access(self, ref: ClusterRef, name: str) -> Access: ...

    async def close(self) -> None: ...


async def client_of(connections: ClusterConnections, target: Target) -> ClusterClient:
    """The API of the cluster that a target was read from.

    Raises:
        Refusal: its context leads to another cluster now.
    """
    client = await connections.client(target.cluster)
    if target.origin not in ("", client.cluster.origin):
        what = f"the context leads to another server or authority than when {target} was shown"
        raise Refusal(what, where=str(target.cluster), fix="select the object again")
    return client


class Connections:
    """All connections of the user: those of the environments, and those of the kubeconfigs' contexts."""

    def __init__(self, stored: Callable[[], ClusterConnections], contexts: ClusterConnections) -> None:
        """`stored` opens those of the environments, which need more modules."""
        self._open = stored
        self._contexts = contexts

    @cached_property
    def _stored(self) -> ClusterConnections:
        return self._open()

    def clusters(self) -> Sequence[ClusterRef]:
        return [*self._stored.clusters(), *self._contexts.clusters()]

    async def client(self, ref: ClusterRef) -> ClusterClient:
        return await self._of(ref).client(ref)

    async def machine(self, ref: ClusterRef, name: str) -> Connection:
        return await self._of(ref).machine(ref, name)

    async def voter(self, ref: ClusterRef) -> Connection:
        return await self._of(ref).voter(ref)

    async def access(self, ref: ClusterRef, name: str) -> Access:
        return await self._of(ref).access(ref, name)

    async def close(self) -> None:
        if "_stored" in vars(self):
            await self._stored.close()
        await self._contexts.close()

    def _of(self, ref: ClusterRef) -> ClusterConnections:
        return self._contexts if ref.context else self._stored
