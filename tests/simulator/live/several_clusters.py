"""Two simulated clusters and one that does not answer, and their fixture."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any

import pytest

from core.api.objects import ClusterRef
from core.kube.authorization.reviews import AccessReviews
from core.kube.objects.discovery import Kinds
from core.operations.connections import ClusterClient
from core.simulator.kubernetes.objects import Objects
from core.support.errors import Unreachable
from tests.simulator.kubernetes.builders import template
from tests.simulator.kubernetes.serving import serving
from tests.simulator.live.world import SingleConnection

ONE, TWO, AWAY = ClusterRef("lab", "one"), ClusterRef.of_context("two"), ClusterRef.of_context("away")


class Clusters(SingleConnection):
    """Two clusters, and a third one that does not answer."""

    def __init__(self) -> None:
        self.clients: dict[ClusterRef, ClusterClient] = {}
        self.objects: dict[ClusterRef, Objects] = {}

    async def client(self, ref: ClusterRef) -> ClusterClient:
        if ref not in self.clients:
            raise Unreachable("the API server does not answer", where=str(ref))
        return self.clients[ref]

    def make(self, ref: ClusterRef, resource: str, name: str, **fields: Any) -> None:
        """Create an object in the namespace "shop"."""
        self.objects[ref].create(resource, {"metadata": {"name": name, "namespace": "shop"}, **fields})

    def deploy(self, ref: ClusterRef, name: str, image: str, replicas: int = 1) -> None:
        """Create a Deployment."""
        body = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}}
        self.make(ref, "deployments.apps", name, spec=body | {"template": template(image=image, labels={"app": name})})


@pytest.fixture
async def clusters(tmp_path: Path) -> AsyncIterator[Clusters]:
    connections = Clusters()
    async with AsyncExitStack() as stack:
        for ref in (ONE, TWO):
            served = await stack.enter_async_context(serving(tmp_path / str(ref).replace("/", "-")))
            cluster = await stack.enter_async_context(served.cluster())
            connections.clients[ref] = ClusterClient(cluster, Kinds(cluster), AccessReviews(cluster))
            connections.objects[ref] = served.objects
            served.objects.create("namespaces", {"metadata": {"name": "shop"}})
        yield connections
