"""A node with the kernel's freezer, whose pods keep writing to a volume."""

from __future__ import annotations

import os
import subprocess
import time
import uuid
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from core.agent.volumes.freezing import Freezer, find_consumers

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

    def switch(self, group: Path, *, on: bool) -> None:
        name, states = ("cgroup.freeze", "01") if self.is_v2 else ("freezer.state", ("THAWED", "FROZEN"))
        (group / name).write_text(states[on])

    @contextmanager
    def pod(self, mounted: Path, options: str = "rw", *, idle: bool = False) -> Iterator[Path]:
        """The control group of a pod, whose container appends to a file in its mount."""
        group = self.groups / f"kubepods-pod{str(uuid.uuid4()).replace('-', '_')}.slice"
        (container := group / f"cri-containerd-{uuid.uuid4().hex * 2}.scope").mkdir(parents=True)
        command = [
            "unshare",
            "--mount",
            "sh",
            "-c",
            _LOOP.replace("echo >>inside/rows; " * idle, ""),
            str(container),
            options,
            str(mounted),
            group.name,
        ]
        process = subprocess.Popen(command, cwd=self.folder, stderr=subprocess.DEVNULL)
        try:
            until((self.folder / group.name).exists)
            yield group
        finally:
            self.switch(group, on=False)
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
