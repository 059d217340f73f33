"""One table of a custom kind that two clusters serve in different versions, and a third one not at all."""

from __future__ import annotations

import asyncio
from contextlib import aclosing

from core.api.objects import ClusterRef, Kind
from core.api.tables import TableQuery
from core.kube.client.api import Cluster
from core.kube.listings.listing import Listing
from core.simulator.kubernetes.objects import Objects
from tests.simulator.live.several_clusters import ONE, TWO, Clusters, clusters

__all__ = ["clusters"]

THREE = ClusterRef.of_context("three")


def _define(objects: Objects, version: str, *columns: str) -> None:
    """Serve widgets in this version, and a widget with a value for each column."""
    shown = [{"name": name, "type": "string", "jsonPath": f".spec.{name.lower()}"} for name in columns]
    names = {"plural": "widgets", "singular": "widget", "kind": "Widget"}
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    served = {"name": version, "served": True, "storage": True, "schema": schema, "additionalPrinterColumns": shown}
    spec = {"group": "example.org", "scope": "Namespaced", "names": names, "versions": [served]}
    objects.create(
        "customresourcedefinitions.apiextensions.k8s.io", {"metadata": {"name": "widgets.example.org"}, "spec": spec}
    )
    values = {name.lower(): f"{name} {version}" for name in columns}
    objects.create("widgets.example.org", {"metadata": {"name": version, "namespace": "shop"}, "spec": values})


async def test_each_cluster_is_read_in_its_version_with_its_columns(clusters: Clusters) -> None:
    _define(clusters.objects[ONE], "v1", "Size", "Colour")
    _define(clusters.objects[TWO], "v2", "Colour", "Weight")
    clusters.clients[THREE] = clusters.clients[ONE]

    async def opened(ref: ClusterRef) -> Cluster:
        return (await clusters.client(ref)).cluster

    async def kind_of(ref: ClusterRef) -> Kind:
        return await (await clusters.client(ref)).kinds.find("gadgets" if ref == THREE else "widgets")

    query = TableQuery((ONE, TWO, THREE), "widgets")
    listing = Listing(query, await kind_of(ONE), opened, kind_of=kind_of)
    async with asyncio.timeout(30), listing.running(), aclosing(listing.changes()) as changes:
        async for _ in changes:
            if all(source.synced for source in listing.sources):
                break
    assert "no kind gadgets" in listing.sources[2].trouble
    columns = {column.title: column for column in listing.shape.columns}
    cells = {
        row.name: (row.kind.version, *(columns[title].text(row, 0) for title in ("SIZE", "COLOUR", "WEIGHT")))
        for row in listing.rows.values()
    }
    assert cells == {
        "v1": ("example.org/v1", "Size v1", "Colour v1", ""),
        "v2": ("example.org/v2", "", "Colour v2", "Weight v2"),
    }
