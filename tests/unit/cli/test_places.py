"""How commands split a place into its cluster and the rest."""

from __future__ import annotations

from collections.abc import AsyncIterator

import pytest

from core.api.objects import ClusterRef
from core.backend import Backend
from core.cli.clusters.places import locate
from core.store.store import Store
from core.support.errors import NotFound
from tests.simulator.home import Home
from tests.unit.cli.conftest import EKS


@pytest.fixture
async def backend(home: Home, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Backend]:
    monkeypatch.setenv("KUBECONFIG", home.environ["KUBECONFIG"])
    with Store(home.path) as store:
        opened = Backend(store)
        yield opened
        await opened.close()


async def test_the_longest_name_of_a_context_counts(backend: Backend) -> None:
    shorter = EKS.rpartition("/")[0]
    assert await locate(backend, f"@{EKS}/shop/pod/web-1") == ((ClusterRef.of_context(EKS),), ["shop", "pod", "web-1"])
    assert await locate(backend, f"@{shorter}/shop/") == ((ClusterRef.of_context(shorter),), ["shop"])


async def test_an_environment_stands_for_its_clusters(backend: Backend) -> None:
    assert await locate(backend, "lab") == ((ClusterRef("lab", "alpha"),), [])
    assert await locate(backend, "lab/alpha/node/kube-1") == ((ClusterRef("lab", "alpha"),), ["node", "kube-1"])


async def test_an_unknown_cluster_is_told_with_the_known_ones(backend: Backend) -> None:
    with pytest.raises(NotFound, match="its deployed clusters: alpha"):
        await locate(backend, "lab/other/shop/pod/web-1")
