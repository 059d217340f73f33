"""The fixture with a simulated cluster."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from tests.simulator.live.world import World, world


@pytest.fixture
async def alpha(tmp_path: Path) -> AsyncIterator[World]:
    async with world(tmp_path) as simulated:
        yield simulated
