"""A real API server reports which deprecated APIs are used, and its objects by which client."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from core.kube.client.api import Cluster
from core.kube.objects.deprecated_apis import describe_users, requested_apis
from tests.apiserver.servers import running

OLD = "networking.k8s.io/v1beta1"
"""Kubernetes 1.36 still serves it if it is enabled; 1.37 does not."""


@pytest.fixture
def old(tmp_path: Path) -> Iterator[dict[str, Any]]:
    """A kubeconfig for a server with such an API."""
    with running(tmp_path, flags=[f"--runtime-config={OLD}=true"]) as config:
        yield config


async def test_an_api_removed_in_the_next_minor_is_reported_with_its_client(old: dict[str, Any]) -> None:
    async with Cluster(old, "real") as cluster:
        spec = {"cidrs": ["10.33.0.0/24"]}
        await cluster.apply({"apiVersion": OLD, "kind": "ServiceCIDR", "metadata": {"name": "more"}, "spec": spec})
        (metrics,) = await cluster.fetch_from_all("/metrics")
        (api,) = [requested for requested in requested_apis(metrics.decode()) if requested.is_removed_in("1.37")]
        assert (api.api_version, api.resource, api.removed) == (OLD, "servicecidrs", "1.37")
        assert "more by gondolier" in await describe_users(cluster, api)
