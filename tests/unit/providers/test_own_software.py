"""Which of a machine's own packages and Docker settings stop a deployment."""

from __future__ import annotations

import pytest

from core.providers.own_software import check_engine_settings, check_packages
from core.support.errors import Refusal
from tests.unit.providers.host_facts import host


def refused_packages(packages: str, *, is_node: bool) -> str:
    try:
        check_packages("one", host(container_packages=frozenset(packages.split())), is_node=is_node)
    except Refusal as refusal:
        return refusal.what.removeprefix("it has ").partition(", which")[0]
    return ""


@pytest.mark.parametrize(
    ("packages", "on_a_host", "on_a_node"),
    [
        ("docker.io docker-cli containerd docker-compose", "", ""),
        ("docker-ce containerd.io", "", "containerd.io, docker-ce"),
        ("containerd.io", "containerd.io", "containerd.io"),
        ("podman-docker", "podman-docker", "podman-docker"),
        ("docker-ce snap:docker", "snap:docker", "docker-ce, snap:docker"),
    ],
)
def test_packages_are_used_or_refused(packages: str, on_a_host: str, on_a_node: str) -> None:
    assert refused_packages(packages, is_node=False) == on_a_host
    assert refused_packages(packages, is_node=True) == on_a_node


@pytest.mark.parametrize(
    "content", [b"", b"[]", b"\xff", b'{"data-root": "/var/lib/docker", "storage-driver": "overlay2", "mtu": 1400}']
)
def test_settings_that_leave_the_data_where_it_is_are_replaced(content: bytes) -> None:
    check_engine_settings("one", host(docker_settings=content))


@pytest.mark.parametrize(
    ("content", "key"),
    [
        (b'{"data-root": "/srv/docker"}', "data-root"),
        (b'{"data-root": "/srv/docker",}', "data-root"),
        (b'{"storage-driver": "zfs"}', "storage-driver"),
        (b'{"userns-remap": "default"}', "userns-remap"),
        (b'{"features": {"containerd-snapshotter": true}}', "containerd-snapshotter"),
    ],
)
def test_settings_that_locate_the_data_are_refused(content: bytes, key: str) -> None:
    with pytest.raises(Refusal, match=f"daemon.json sets {key};"):
        check_engine_settings("one", host(docker_settings=content))
