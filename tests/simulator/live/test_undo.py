"""Undo, edits of Secrets and applied manifests, on a simulated cluster."""

from __future__ import annotations

import pytest

from core.backend import Backend
from core.kube.client.api import Cluster
from tests.simulator.live.applying import TestApply
from tests.simulator.live.targeting import guarding
from tests.simulator.live.undoing import TestSecrets, TestUndo
from tests.simulator.live.world import World

__all__ = ["TestApply", "TestSecrets", "TestUndo"]

guard = pytest.fixture(guarding, name="guard")


@pytest.fixture
def backend(alpha: World) -> Backend:
    return alpha.backend


@pytest.fixture
def cluster(alpha: World) -> Cluster:
    return alpha.cluster
