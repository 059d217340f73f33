"""Obstacles on the host are reported with a fix."""

from __future__ import annotations

from ipaddress import IPv4Network
from pathlib import Path

import pytest

from core.providers.nspawn import NspawnCloud, preflight
from core.support.errors import Refusal


async def test_a_non_root_user_gets_an_obstacle_and_nothing_is_tried(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(preflight, "is_root", lambda: False)
    obstacles = await NspawnCloud("lab", tmp_path, "10.77.0.0/24").preflight([])
    assert [obstacle.what for obstacle in obstacles] == ["machines on this host can be created only by root"]
    assert list(tmp_path.iterdir()) == []


async def test_missing_programs_are_named_with_their_debian_packages(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(preflight, "is_root", lambda: True)
    monkeypatch.setenv("PATH", str(tmp_path))
    obstacles = await NspawnCloud("lab", tmp_path, "10.77.0.0/24", cache=tmp_path / "cache").preflight([])
    assert [obstacle.fix for obstacle in obstacles] == [
        "apt-get install systemd-container iproute2 iptables util-linux mount debootstrap apt"
    ]
    assert "systemd-nspawn" in obstacles[0].what


def test_debootstrap_is_not_asked_for_where_no_image_is_to_be_made(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    assert "debootstrap" in preflight.missing_programs(builds=True)
    assert "debootstrap" not in preflight.missing_programs(builds=False)


def test_an_overlapping_subnet_is_reported_with_the_other_network() -> None:
    in_use = {
        "the route 10.77.0.0/16 on eth0": IPv4Network("10.77.0.0/16"),
        "environment prod": IPv4Network("10.78.0.0/24"),
    }
    obstacles = preflight.overlap_obstacles(IPv4Network("10.77.3.0/24"), in_use)
    assert [obstacle.what for obstacle in obstacles] == [
        "the subnet 10.77.3.0/24 overlaps with the route 10.77.0.0/16 on eth0"
    ]


def test_disk_space_is_counted_per_machine(tmp_path: Path) -> None:
    assert preflight.space_obstacle(tmp_path / "not" / "yet", 0, builds=False) is None
    obstacle = preflight.space_obstacle(tmp_path / "not" / "yet", 1_000_000, builds=False)
    assert obstacle is not None
    assert "1000000 machines need 2000000 GiB" in obstacle.what


@pytest.mark.parametrize("subnet", ["10.77.0.1/24", "nonsense", "10.77.0.0/30", "fd00::/64"])
def test_a_subnet_that_cannot_hold_machines_is_refused(tmp_path: Path, subnet: str) -> None:
    with pytest.raises(Refusal, match=r"is not an IPv4 network|is too small for machines"):
        NspawnCloud("lab", tmp_path, subnet)
