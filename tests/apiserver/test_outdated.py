"""A real API server's `managedFields` say when each key of a ConfigMap was written."""

from __future__ import annotations

import asyncio
from datetime import datetime

from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.diagnosis.configuration import changed_at, read_config_maps

NAME = "changing-settings"
PATH = paths.item("v1", "configmaps", "default", NAME)


def settings(**data: str) -> Object:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": NAME, "namespace": "default"}, "data": data}


async def times(cluster: Cluster) -> dict[str, datetime | None]:
    """When each key, and any, has changed; it returns in a later second, because times have no fractions."""
    config_map = (await read_config_maps(cluster, "default"))["default", NAME]
    await asyncio.sleep(1.1)
    return {key: changed_at(config_map, key) for key in ("MODE", "SIZE", "")}


async def test_only_a_change_of_the_data_moves_the_times(cluster: Cluster) -> None:
    await cluster.apply(settings(MODE="a", SIZE="1"))
    created = await times(cluster)
    await cluster.apply(settings(MODE="a", SIZE="1"))
    await cluster.patch(PATH, {"metadata": {"labels": {"team": "shop"}}})
    assert await times(cluster) == created
    await cluster.patch(PATH, {"data": {"MODE": "b"}})
    patched = await times(cluster)
    assert [key for key in created if patched[key] != created[key]] == ["MODE", ""]
    await cluster.apply(settings(MODE="b", SIZE="2"))
    assert (await times(cluster))["SIZE"] != created["SIZE"]
