"""A disk is nearly full a little before its kubelet would evict pods, and no earlier."""

from __future__ import annotations

from typing import Any

import pytest

from core.agent.common.disk_space import NODE_PATHS, Disk, disk_problem
from core.cluster.daemons.reserved_resources import disk_thresholds
from core.cluster.spec.blueprint import Quirks
from core.cluster.volumes.local import ROOTS

GIB = 2**30
SHARED = disk_thresholds(Quirks(shared_disk=True))
OWN = {"evictionHard": {"nodefs.available": "20%"}}


@pytest.mark.parametrize(
    ("paths", "size", "kubelet", "limit"),
    [
        (NODE_PATHS, 40, {}, 8),
        (("/var/lib/kubelet",), 40, {}, 6),
        (NODE_PATHS, 800, SHARED, 3),
        (NODE_PATHS, 100, OWN, 25),
        (NODE_PATHS, 100, OWN | {"evictionSoft": {"imagefs.available": "30Gi"}}, 35),
        (("/var/lib/containerd",), 100, OWN, 5),
        (("/var/lib/containerd",), 100, OWN | {"mergeDefaultEvictionSettings": True}, 20),
        (NODE_PATHS, 100, {"evictionHard": {"nodefs.available": "100%"}}, 5),
        (("/var/lib/etcd",), 20, {}, 2),
        (("/", "/var/lib/docker"), 800, None, 5),
    ],
)
def test_the_limit_follows_the_kubelet(
    paths: tuple[str, ...], size: int, kubelet: dict[str, Any] | None, limit: int
) -> None:
    problems = [disk_problem(Disk(paths, size * GIB, limit * GIB + more, 0, 0), kubelet) for more in (-4096, 4096)]
    assert [bool(problem) for problem in problems] == [True, False]


def test_the_message_has_the_figures() -> None:
    text = disk_problem(Disk(NODE_PATHS, 40 * GIB, 7 * GIB, 1000, 900), {})
    assert text == "the disk of / has 7Gi of 40Gi left, and the kubelet evicts pods below 6Gi"


def test_inodes_run_out_too() -> None:
    texts = [disk_problem(Disk(NODE_PATHS, GIB, GIB, 1000, free), {}) for free in (99, 100)]
    assert texts == ["the disk of / has 99 of 1000 inodes left, and the kubelet evicts pods below 50", ""]


def test_the_disks_of_volumes_are_watched() -> None:
    assert set(ROOTS) <= set(NODE_PATHS)
