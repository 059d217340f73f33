"""A home whose simulator ends with the test."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from pathlib import Path

import pytest

from core.simulator.client import Client
from core.store import sealed


@pytest.fixture
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    monkeypatch.setattr(sealed, "_WORK", 2)
    yield tmp_path
    asyncio.run(Client(tmp_path).stop())
