"""Connections to the clusters in the user's kubeconfigs."""

from __future__ import annotations

import asyncio
import builtins
from collections.abc import AsyncIterator, Callable, Iterable, Mapping, Sequence
from contextlib import AbstractAsyncContextManager

import msgspec

from core.api.live.contexts import ContextDetails, ContextStatus, LoginEvent
from core.api.objects import ClusterRef
from core.kube.authorization.reviews import AccessReviews
from core.kube.client.api import Cluster
from core.kube.client.contexts import ContextFiles, KubeContext
from core.kube.client.errors import Forbidden
from core.kube.client.login import LOGINS
from core.kube.client.paths import collection
from core.kube.objects.discovery import Kinds
from core.kube.rows import AnyRow
from core.kube.tables.kinds import NAMESPACE
from core.operations.connections import ClusterClient
from core.support.errors import NotFound, Trouble

OwnClusters = Callable[[Iterable[KubeContext]], Mapping[str, ClusterRef]]
"""Finds the contexts that are the same as a cluster of an environment; returns the clusters by context name."""


class _Version(msgspec.Struct, frozen=True, rename="camel"):
    git_version: str = ""


class ContextConnections:
    """Implements `ClusterConnections` for kubeconfigs; a context is connected when it is first used."""

    def __init__(self, files: ContextFiles) -> None:
        self.files = files
        self._clients: dict[str, tuple[KubeContext, ClusterClient]] = {}
        self._opened: dict[str, list[Cluster]] = {}
        """All clients for the present server of each context; what runs with former credentials goes on."""

    async def clusters(self) -> Sequence[ClusterRef]:
        """Every context as a cluster."""
        return [ClusterRef.of_context(name) for name in self.files.read().by_name]

    async def client(self, ref: ClusterRef) -> ClusterClient:
        """The API of a context's cluster; a new one if its kubeconfig has changed.

        What still uses the client of a former server fails, so that no view goes on showing it under this name.
        """
        context = self.context(ref)
        before, client = self._clients.get(context.name, (None, None))
        if client is not None and (before, client.cluster.origin) == (context, context.origin):
            return client
        cluster = Cluster(context, str(ref))
        cluster.namespace = context.namespace or cluster.namespace
        self._clients[context.name] = (
            context,
            (current := ClusterClient(cluster, Kinds(cluster), AccessReviews(cluster))),
        )
        others = self._opened.get(context.name, [])
        self._opened[context.name] = [*(other for other in others if other.origin == cluster.origin), cluster]
        for former in (other for other in others if other.origin != cluster.origin):
            await former.retire(f"the context points to another server or authority now: {context.server}")
        return current

    async def follow_files(self) -> None:
        """Replace the clients of the contexts that point to another server now."""
        contexts = self.files.read().by_name
        for name, (_, client) in list(self._clients.items()):
            if name in contexts and not contexts[name].trouble and contexts[name].origin != client.cluster.origin:
                await self.client(ClusterRef.of_context(name))

    def is_used(self, name: str) -> bool:
        """Whether anything was asked of a context."""
        return name in self._clients

    def context(self, ref: ClusterRef) -> KubeContext:
        """The context of this name.

        Raises:
            Trouble: it does not exist, or is incomplete.
        """
        context = self.files.read().by_name.get(ref.context)
        if context is None:
            raise NotFound(f"context {ref.context} no longer exists in the kubeconfig")
        if context.trouble:
            raise Trouble(context.trouble, fix="correct the kubeconfig")
        return context

    def message(self, name: str) -> str:
        """What the login of a context asks the user to do now, "" if nothing."""
        connected = self._clients.get(name)
        return connected[1].cluster.message if connected is not None else ""

    async def close(self) -> None:
        """Close all connections."""
        opened, self._opened, self._clients = self._opened, {}, {}
        await asyncio.gather(*(cluster.close() for clusters in opened.values() for cluster in clusters))


class UserContexts:
    """Implements `ContextsApi`; a context with the home's own login maps to its environment."""

    def __init__(self, connections: ContextConnections, own_clusters: OwnClusters) -> None:
        self._connections = connections
        self._own_clusters = own_clusters

    async def list(self) -> Sequence[ContextStatus]:
        statuses = await asyncio.to_thread(self._list)
        await self._connections.follow_files()
        return statuses

    def errors(self) -> Sequence[str]:
        return self._connections.files.read().errors

    def logins(self) -> AbstractAsyncContextManager[AsyncIterator[LoginEvent]]:
        return LOGINS.events()

    def retry_logins(self) -> None:
        LOGINS.retry()

    async def details(self, cluster: ClusterRef) -> ContextDetails:
        client = (await self._connections.client(cluster)).cluster
        version = await client.read("/version", _Version)
        try:
            rows = await client.list(collection(NAMESPACE.version, NAMESPACE.resource), AnyRow)
        except Forbidden:
            return ContextDetails(version.git_version if version else "", (client.namespace,), limited=True)
        uids = {row.metadata.name: row.metadata.uid for row in rows}
        return ContextDetails(version.git_version if version else "", tuple(sorted(uids)), uids=uids)

    def _list(self) -> builtins.list[ContextStatus]:
        contexts = self._connections.files.read()
        merged = self._own_clusters(contexts.by_name.values())
        return [
            ContextStatus(
                context.name,
                merged.get(context.name, ClusterRef.of_context(context.name)),
                context.server,
                context.user_name,
                context.namespace,
                str(context.file),
                context.name == contexts.current,
                self._connections.message(context.name),
                context.trouble,
                context.origin,
                self._connections.is_used(context.name),
            )
            for context in contexts.by_name.values()
        ]
