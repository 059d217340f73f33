"""The tables of Helm releases and of their objects."""

from __future__ import annotations

from core.api.live.releases import RELEASE
from core.api.objects import ClusterRef
from core.api.tables import TableQuery
from core.kube.client.api import Cluster
from core.kube.gitops.managed_objects import applied_listing, release_objects_listing
from core.kube.helm.listing import ReleaseListing
from core.kube.listings.listing import Listing
from core.operations.connections import ClusterConnections


async def release_listing(query: TableQuery, connections: ClusterConnections) -> Listing:
    """The releases, or the objects of one of them."""

    async def opened(ref: ClusterRef) -> Cluster:
        return (await connections.client(ref)).cluster

    if query.resource in RELEASE.names:
        return ReleaseListing(query, opened)
    client = await connections.client(query.clusters[0])
    read = release_objects_listing if query.fields.startswith("metadata.name=") else applied_listing
    return await read(query, client.cluster, client.kinds, opened)
