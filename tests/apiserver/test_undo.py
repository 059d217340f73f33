"""Undo, edits of Secrets and applied manifests, with a real API server and its controllers."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator
from pathlib import Path
from typing import Any

import pytest

from core.backend import Backend
from core.kube.client.api import Cluster
from core.store.store import Store
from tests.apiserver.servers import running
from tests.simulator.live.applying import TestApply
from tests.simulator.live.targeting import guarding
from tests.simulator.live.undoing import TestSecrets, TestUndo
from tests.simulator.live.world import SingleConnection

__all__ = ["TestApply", "TestSecrets", "TestUndo"]

_WITHOUT_ROUTE = ("--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none")
"""Otherwise the server does not start where loopback is the only network."""

guard = pytest.fixture(guarding, name="guard")


@pytest.fixture(scope="module")
def config(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, Any]]:
    """A server of its own, because these tests leave nodes, volumes and kinds behind."""
    with running(tmp_path_factory.mktemp("undo"), flags=_WITHOUT_ROUTE) as config:
        yield config


@pytest.fixture
async def backend(cluster: Cluster, tmp_path: Path) -> AsyncIterator[Backend]:
    with Store(tmp_path / "home") as store:
        store.environments.create("lab")
        backend = Backend(store, connections=SingleConnection(cluster))
        yield backend
        await backend.live.close()
