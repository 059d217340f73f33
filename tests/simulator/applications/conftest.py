"""One simulated cluster and one simulated Docker host for all tests of a file, which build on each other."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator, Mapping
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import pytest

from core.api.status import EndpointStatus
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.providers.simulated.provider import lowest_port
from core.store.store import Store
from core.workloads.docker.engine import Engine, open_engine
from tests.simulator.lab import Lab, deployed


class Applications(Lab):
    """An environment with helpers to inspect its applications."""

    async def deployed_as(self, text: str, *accepted: str) -> None:
        """Deploy a document; this must succeed and leave no changes."""
        outcome = await self.deploy(text, *accepted)
        assert outcome.good, "\n".join([*self.report.texts, outcome.message])
        assert await self.plan() == []

    async def places(self, component: str, application: str = "") -> list[tuple[str, str, int]]:
        """Scope, address and port of the endpoints of a component, or of one application."""
        return [
            (endpoint.scope, endpoint.address, endpoint.port)
            for endpoint in await self.endpoints(component, application)
        ]

    async def endpoints(self, component: str, application: str = "") -> list[EndpointStatus]:
        """The endpoints of a component, or of one application."""
        endpoints = await self.backend.environments.endpoints(self.environment)
        return [
            endpoint
            for endpoint in endpoints
            if endpoint.component == component and application in ("", endpoint.application)
        ]

    async def endpoint(self, component: str, scope: str, application: str = "") -> EndpointStatus:
        """The first endpoint with this scope."""
        return next(endpoint for endpoint in await self.endpoints(component, application) if endpoint.scope == scope)

    @asynccontextmanager
    async def cluster(self) -> AsyncIterator[Cluster]:
        """The cluster's API, opened with the product's code."""
        declared, _, _ = self.backend.records.document_to_deploy(self.environment)
        async with self.backend.records.context(declared) as context:
            await context.observe()
            yield await context.clusters["alpha"].api()

    async def object(self, version: str, resource: str, name: str) -> Object | None:
        """An object in namespace default, or None."""
        async with self.cluster() as cluster:
            return await cluster.get(paths.item(version, resource, "default", name))

    async def uids(self, name: str) -> set[str]:
        """The uids of a pod's replicas, without terminating ones."""
        async with self.cluster() as cluster:
            listed = await cluster.get(paths.pods("default"), [("labelSelector", f"id={name}")])
        pod_metadata = (metadata["metadata"] for metadata in (listed or {})["items"])
        return {metadata["uid"] for metadata in pod_metadata if not metadata.get("deletionTimestamp")}

    @asynccontextmanager
    async def engine(self, host: str = "box") -> AsyncIterator[Engine]:
        """The engine of a Docker host, opened with the product's code."""
        declared, _, _ = self.backend.records.document_to_deploy(self.environment)
        async with self.backend.records.context(declared) as context:
            await context.observe()
            box = context.hosts[host]
            async with open_engine(await box.connect(box.node)) as engine:
                yield engine

    async def container(self, name: str, host: str = "box") -> Mapping[str, Any]:
        """A container of a Docker host, as returned by its engine."""
        async with self.engine(host) as engine:
            container = await engine.find_container(name)
        assert container is not None, f"there is no container {name}"
        return container


def first_free(wanted: int, *taken: int) -> int:
    """The port allocated to an application that requests this one: low ports are available only to root."""
    if wanted >= lowest_port() and wanted not in taken:
        return wanted
    return next(number for number in range(1025, 65536) if number not in taken)


@pytest.fixture(scope="module")
def home(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """A home directory in which the file's DOCUMENT is deployed."""
    home = tmp_path_factory.mktemp("lab")
    with deployed(home, request.module.DOCUMENT):
        yield home


@pytest.fixture
async def lab(home: Path) -> AsyncIterator[Applications]:
    """The environment in the state that the previous test left."""
    with Store(home) as store:
        yield Applications(home, store)
