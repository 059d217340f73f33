"""A slow machine is not taken for a silent one, which would be removed whoever owns it."""

from __future__ import annotations

import asyncio
from unittest.mock import AsyncMock, Mock

import pytest

from core.providers import ownership
from tests.unit.skipping_loop import ending


def test_an_owner_counts_that_is_named_after_most_of_a_minute(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ownership, "gather_host", lambda _: asyncio.sleep(50))
    monkeypatch.setattr(ownership, "describe_owner", Mock(return_value="another home"))

    async def ask() -> None:
        check = ownership.Ownership(Mock(), Mock(), AsyncMock())
        assert await check.current_owner(AsyncMock(), "alpha", "kube-1") == "another home"

    assert ending(ask) == ("done", 50)
