"""Worlds do not use each other's addresses, even while they are stopped."""

from __future__ import annotations

from pathlib import Path

import pytest

from core.simulator.addresses import claim_network, last_used, order_by_last_use


@pytest.fixture
def used(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The directory that records the numbers of this user's worlds."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    return tmp_path / "gondolier" / "simulators"


def test_a_new_world_takes_an_unused_or_the_least_recently_used_number() -> None:
    assert order_by_last_use({number: 1000.0 + number for number in range(16, 251) if number != 99})[:3] == [99, 16, 17]


def test_used_numbers_are_recorded_and_reused_by_their_world(used: Path) -> None:
    number, held = claim_network(None)
    held.close()
    assert last_used(used).keys() == {number}
    again, held = claim_network(number)
    held.close()
    assert again == number


def test_a_world_starts_without_a_writable_cache(used: Path) -> None:
    used.parent.mkdir()
    used.touch()
    _, held = claim_network(None)
    held.close()
