"""One environment for all tests of a file, deployed from the file's DOCUMENT."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from core.store.store import Store
from tests.simulator.applications.conftest import home
from tests.simulator.lab import Lab

__all__ = ["home"]


@pytest.fixture
async def lab(home: Path) -> AsyncIterator[Lab]:
    """The environment in the state that the previous test left."""
    with Store(home) as store:
        yield Lab(home, store)
