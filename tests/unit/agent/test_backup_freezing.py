"""The service finds a volume's writer by its mounts, and freezes it with the kernel's freezer."""

from __future__ import annotations

import fcntl
import os
from contextlib import ExitStack
from pathlib import Path

import pytest

from core.agent.backups.shadow import Shadow
from core.agent.volumes.freezing import find_consumers
from core.agent.volumes.trees import Changed
from tests.unit.agent.freezing import Node, node, until

__all__ = ["node"]


def test_consumers_are_the_pods_that_can_write_to_the_volume_or_a_part_of_it(node: Node) -> None:
    with node.pod(node.volume) as whole, node.pod(node.volume / "part") as part:
        with node.pod(node.volume, "ro"), node.pod(node.folder / "a volume too"), node.pod(node.folder):
            assert node.consumers() == {whole.name, part.name}
        nested = find_consumers([str(node.volume), str(node.volume / "part")])
        assert nested[str(node.volume / "part")] == {whole.name, part.name}


def test_a_writer_stands_still_under_the_lock_of_other_backups_and_then_goes_on(node: Node) -> None:
    rows = node.volume / "rows"
    with node.pod(node.volume) as group:
        until(rows.exists)
        with node.freezer.holding(node.consumers), (node.folder / "gondolier-hold.lock").open() as lock:
            assert node.is_frozen(group)
            size = rows.stat().st_size
            with pytest.raises(BlockingIOError):
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        until(lambda: rows.stat().st_size > size)


def test_another_process_thaws_what_a_killed_one_has_frozen(node: Node) -> None:
    with node.pod(node.volume) as group:
        if not (child := os.fork()):
            try:
                with node.freezer.holding(node.consumers):
                    os._exit(0)
            finally:
                os._exit(1)
        assert os.waitpid(child, 0)[1] == 0
        assert node.is_frozen(group)
        node.freezer.thaw()
        assert not node.is_frozen(group)


def test_no_process_thaws_what_a_living_one_holds(node: Node) -> None:
    with node.pod(node.volume) as group, node.freezer.holding(node.consumers):
        node.freezer.thaw()
        assert node.is_frozen(group)


def test_a_consumer_that_is_thawed_or_new_spoils_the_copy(node: Node) -> None:
    with node.pod(node.volume) as group, ExitStack() as later:
        with pytest.raises(Changed, match="ran while it was read"), node.freezer.holding(node.consumers):
            node.switch(group, on=False)
        with pytest.raises(Changed, match="new user"), node.freezer.holding(node.consumers):
            later.enter_context(node.pod(node.volume))
        assert not node.is_frozen(group)


def test_so_does_a_writer_that_is_no_container(tmp_path: Path) -> None:
    (volume := tmp_path / "volume").mkdir()
    (shadow := Shadow(tmp_path, str(volume), 0)).open("")
    (file := volume / "rows").touch()
    with pytest.raises(Changed, match="changed while it was read"):
        shadow.complete(file.stat().st_ctime_ns - 1)
