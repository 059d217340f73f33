"""The service finds a volume's writer by its mounts, and freezes it with the kernel's freezer."""

from __future__ import annotations

import fcntl
import os
import subprocess
import time
import uuid
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from core.cluster.agent.gondolier_backup.freezing import Freezer, find_consumers
from core.cluster.agent.gondolier_backup.shadow import Shadow
from core.cluster.agent.gondolier_backup.trees import Changed

HIERARCHIES = {"v2": ("", "unified"), "v1": ("freezer",)}
_LOOP = (
    'echo $$ >$0/cgroup.procs; mount --bind -o $1 "$2" inside; : >$3; while :; do echo >>inside/rows; sleep .01; done'
)


def until(condition: Callable[[], object]) -> None:
    while not condition():
        time.sleep(0.01)


@dataclass
class Node:
    folder: Path
    groups: Path
    is_v2: bool

    @property
    def volume(self) -> Path:
        return self.folder / "a volume"

    @property
    def freezer(self) -> Freezer:
        return Freezer(self.folder, self.groups if self.is_v2 else self.groups.parent.parent)

    def consumers(self) -> frozenset[str]:
        return find_consumers([str(self.volume)])[str(self.volume)]

    def is_frozen(self, group: Path) -> bool:
        return (group / ("cgroup.freeze" if self.is_v2 else "freezer.state")).read_text().strip() in ("1", "FROZEN")

    @contextmanager
    def pod(self, mounted: Path, options: str = "rw") -> Iterator[Path]:
        """The control group of a pod, whose container appends to a file in its mount."""
        group = self.groups / f"kubepods-pod{str(uuid.uuid4()).replace('-', '_')}.slice"
        (container := group / f"cri-containerd-{uuid.uuid4().hex * 2}.scope").mkdir(parents=True)
        command = ["unshare", "--mount", "sh", "-c", _LOOP, str(container), options, str(mounted), group.name]
        process = subprocess.Popen(command, cwd=self.folder, stderr=subprocess.DEVNULL)
        try:
            until((self.folder / group.name).exists)
            yield group
        finally:
            (group / ("cgroup.freeze" if self.is_v2 else "freezer.state")).write_text("0" if self.is_v2 else "THAWED")
            process.kill()
            process.wait()
            until(lambda: not (container / "cgroup.procs").read_text())
            container.rmdir()
            group.rmdir()


@pytest.fixture(params=HIERARCHIES)
def node(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Node]:
    roots = (Path("/sys/fs/cgroup", name) for name in HIERARCHIES[request.param])
    if not (root := next((root for root in roots if (root / "cgroup.procs").exists()), None)):
        pytest.skip(f"not applicable: this kernel has no control groups {request.param}")
    if not os.access(root, os.W_OK) or subprocess.run(["unshare", "-m", "true"], check=False).returncode:
        pytest.skip("needs root and mount namespaces")
    node = Node(tmp_path, root / f"gondolier-test-{uuid.uuid4().hex[:8]}", request.param == "v2")
    for folder in (node.groups, node.volume / "part", tmp_path / "inside", tmp_path / "a volume too"):
        folder.mkdir(parents=True)
    yield node
    node.groups.rmdir()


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


def test_a_consumer_that_is_thawed_or_new_spoils_the_copy(node: Node) -> None:
    with node.pod(node.volume) as group, ExitStack() as later:
        with pytest.raises(Changed, match="ran while it was read"), node.freezer.holding(node.consumers):
            node.freezer.thaw()
        with pytest.raises(Changed, match="new user"), node.freezer.holding(node.consumers):
            later.enter_context(node.pod(node.volume))
        assert not node.is_frozen(group)


def test_so_does_a_writer_that_is_no_container(tmp_path: Path) -> None:
    (volume := tmp_path / "volume").mkdir()
    (shadow := Shadow(tmp_path, str(volume), 0)).open("")
    (file := volume / "rows").touch()
    with pytest.raises(Changed, match="changed while it was read"):
        shadow.complete(file.stat().st_ctime_ns - 1)
