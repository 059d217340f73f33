"""Delays between checks."""

from __future__ import annotations

import asyncio

import pytest

from core.support.backoff import INITIAL_DELAY, MAX_DELAY, Backoff


async def test_pauses_grow_to_the_longest_and_stay_there(monkeypatch: pytest.MonkeyPatch) -> None:
    slept: list[float] = []

    async def sleep(seconds: float) -> None:
        slept.append(seconds)

    monkeypatch.setattr(asyncio, "sleep", sleep)
    pauses = Backoff()
    for _ in range(10):
        await pauses.wait()
    assert slept[0] == INITIAL_DELAY
    assert slept == sorted(slept)
    assert slept[-2:] == [MAX_DELAY, MAX_DELAY]
    assert slept[0] < slept[1] < MAX_DELAY
