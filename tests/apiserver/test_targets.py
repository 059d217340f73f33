"""An action hits what was shown: the preconditions and dependents of a real API server."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator
from pathlib import Path
from typing import Any

import pytest

from core.backend import Backend
from core.kube.client.api import Cluster
from core.operations.service import Live
from core.store.store import Store
from tests.apiserver.servers import running
from tests.simulator.live.targeting import TestBinding, TestRemovals, guarding
from tests.simulator.live.world import SingleConnection

__all__ = ["TestBinding", "TestRemovals"]

guard = pytest.fixture(guarding, name="guard")


@pytest.fixture(scope="module")
def config(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, Any]]:
    """A server of its own, because these tests leave nodes, kinds and releases behind."""
    with running(tmp_path_factory.mktemp("targets")) as config:
        yield config


@pytest.fixture
async def live(cluster: Cluster, tmp_path: Path) -> AsyncIterator[Live]:
    with Store(tmp_path / "home") as store:
        store.environments.create("lab")
        live = Backend(store, connections=SingleConnection(cluster)).live
        yield live
        await live.close()
