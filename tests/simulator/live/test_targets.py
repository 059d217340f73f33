"""An action hits what was shown, on a simulated cluster."""

from __future__ import annotations

import pytest

from core.kube.client.api import Cluster
from core.operations.service import Live
from tests.simulator.live.targeting import TestBinding, TestRemovals, guarding
from tests.simulator.live.world import World

__all__ = ["TestBinding", "TestRemovals"]

guard = pytest.fixture(guarding, name="guard")


@pytest.fixture
def live(alpha: World) -> Live:
    return alpha.live


@pytest.fixture
def cluster(alpha: World) -> Cluster:
    return alpha.cluster
