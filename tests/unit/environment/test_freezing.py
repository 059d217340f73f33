"""The script that freezes a volume's consumers, with the kernel's freezer and a process that keeps writing."""

from __future__ import annotations

import mmap
import os
import subprocess
import time
import uuid
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from core.environment.backups.volumes.freezing import SCRIPT

HIERARCHIES = {
    "v2": [Path("/sys/fs/cgroup/cgroup.controllers"), Path("/sys/fs/cgroup/unified/cgroup.controllers")],
    "v1": [Path("/sys/fs/cgroup/freezer/tasks")],
}

MACHINE = """
mount --bind "$0" "$1/groups" && mount -t tmpfs none /sys/fs/cgroup && mkdir -p "$2" &&
    mount --bind "$1/groups" "$2" && shift 2 && exec "$@"
"""
"""Shows the script only the test's own control groups, where a machine with this version has them."""


@dataclass
class Writer:
    """A process in the control group of a pod, which appends to a file of a volume."""

    folder: Path
    groups: Path
    version: str
    uid: str

    def size(self) -> int:
        return (self.folder / "data/rows").stat().st_size

    def is_frozen(self) -> bool:
        switch = "cgroup.freeze" if self.version == "v2" else "freezer.state"
        return next(self.groups.glob(f"*/{switch}")).read_text().strip() in ("1", "FROZEN")

    def writes_again(self) -> None:
        size = self.size()
        until(lambda: self.size() > size)

    @contextmanager
    def held(self, *, space: bool, user: str = "", company: str = "alone") -> Iterator[Callable[[], str]]:
        """Run the script, and stop it as a lost connection does; yields a reader of its next line."""
        programs = {"systemctl": "exit 3", "df": f"printf 'header\\ndisk 1000000 0 {900000 if space else 200000}\\n'"}
        for name, text in programs.items():
            (self.folder / name).write_text(f"#!/bin/sh\n{text}\n")
            (self.folder / name).chmod(0o755)
        place = "/sys/fs/cgroup" if self.version == "v2" else "/sys/fs/cgroup/freezer"
        script = ["sh", "-c", SCRIPT, "hold", self.folder / "lease", company, user or self.uid, self.folder / "data"]
        command = ["unshare", "--mount", "sh", "-c", MACHINE, self.groups, self.folder, place, *script]
        environ = os.environ | {"PATH": f"{self.folder}:{os.environ['PATH']}"}
        with subprocess.Popen(list(map(str, command)), stdout=subprocess.PIPE, text=True, env=environ) as process:
            try:
                yield lambda: next(process.stdout or iter(()), "").strip()
            finally:
                process.terminate()


def until(condition: Callable[[], object]) -> None:
    while not condition():
        time.sleep(0.01)


@pytest.fixture(params=HIERARCHIES)
def writer(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Writer]:
    root = next((file.parent for file in HIERARCHIES[request.param] if file.exists()), None)
    if root is None:
        pytest.skip(f"not applicable: this kernel has no control groups {request.param}")
    if not os.access(root, os.W_OK) or subprocess.run(["unshare", "-m", "true"], check=False).returncode:
        pytest.skip("needs root and mount namespaces")
    uid = str(uuid.uuid4())
    pod = root / f"gondolier-test-{uid[:8]}" / f"kubepods-pod{uid.replace('-', '_')}.slice"
    for directory in (pod, tmp_path / "data", tmp_path / "groups"):
        directory.mkdir(parents=True)
    loop = f"echo $$ >{pod}/cgroup.procs; while echo row >>data/rows; do sleep 0.01; done"
    process = subprocess.Popen(["sh", "-c", loop], cwd=tmp_path)
    until((tmp_path / "data/rows").exists)
    yield Writer(tmp_path, pod.parent, request.param, uid)
    thaw(pod)
    process.kill()
    process.wait()
    until(lambda: not (pod / "cgroup.procs").read_text())
    pod.rmdir()
    pod.parent.rmdir()


def thaw(group: Path) -> None:
    for switch, off in ((group / "cgroup.freeze", "0"), (group / "freezer.state", "THAWED")):
        if switch.exists():
            switch.write_text(off)


def test_with_space_the_user_runs_again_while_a_copy_is_read(writer: Writer) -> None:
    with writer.held(space=True) as line:
        assert line() == "copied"
        writer.writes_again()
        assert 0 < (writer.folder / ".data.copy/rows").stat().st_size < writer.size()
        (writer.folder / "lease").unlink()
        assert (line(), line()) == ("released", "")
    assert not (writer.folder / ".data.copy").exists()


def contents(folder: Path) -> dict[str, object]:
    def content(path: Path) -> object:
        return path.readlink() if path.is_symlink() else path.is_file() and (path.read_bytes(), path.stat().st_nlink)

    entries = ((path, path.lstat()) for path in (folder, *folder.rglob("*")))
    return {str(path.relative_to(folder)): (it.st_mode, it.st_mtime_ns, content(path)) for path, it in entries}


def change_everything(data: Path, mapped: mmap.mmap) -> None:
    """In ways that leave sizes and times as they were, where that is possible."""
    mapped[:1] = b"!"
    (data / "rewritten").write_text("REWRITTEN")
    os.utime(data / "rewritten", (0, 0))
    for old, new in (("blue", "swap"), ("green", "blue"), ("swap", "green")):
        (data / old).rename(data / new)
    (data / "-odd \n name").unlink()
    (data / "folder/file").unlink()
    (data / "folder").rmdir()
    (data / "folder").symlink_to("blue")
    (data / "private").chmod(0o600)
    (data / "twin").hardlink_to(data / "linked")
    (data / "empty").mkdir()


def test_an_early_copy_is_completed_while_other_machines_stand_still_too(writer: Writer) -> None:
    data, copy = writer.folder / "data", writer.folder / ".data.copy"
    if subprocess.check_output(["stat", "-fc", "%T", data], text=True).strip() not in ("ext2/ext3", "xfs", "btrfs"):
        pytest.skip("not applicable: the temporary folder's file system gets no early copy")
    names = ("same", "mapped", "rewritten", "-odd \n name", "private", "linked", "folder/file", "blue/a", "green/a")
    for number, name in enumerate(names):
        (data / name).parent.mkdir(exist_ok=True)
        (data / name).write_text(f"content {number}")
        os.utime(data / name, (0, 0))
    with (data / "mapped").open("r+b") as file, mmap.mmap(file.fileno(), 0) as mapped:
        mapped[:1] = b"?"
        # Only older files count as settled.
        time.sleep(3)
        with writer.held(space=True, company="together") as line:
            assert (line(), writer.is_frozen()) == ("ready", False)
            copied_early = (copy / "same").stat().st_ctime_ns
            change_everything(data, mapped)
            (writer.folder / "lease").unlink()
            assert (line(), writer.is_frozen()) == ("held", True)
            assert contents(copy) == contents(data)
            assert (copy / "same").stat().st_ctime_ns == copied_early
            (writer.folder / "lease").unlink()
            assert (line(), writer.is_frozen()) == ("copied", False)
    assert list(writer.folder.glob(".data*")) == []


def test_without_space_the_user_is_frozen_until_the_connection_ends(writer: Writer) -> None:
    with writer.held(space=False) as line:
        assert (line(), writer.is_frozen()) == ("frozen", True)
    writer.writes_again()


def test_the_user_runs_again_when_the_backup_falls_silent(writer: Writer) -> None:
    with writer.held(space=False) as line:
        assert line() == "frozen"
        os.utime(writer.folder / "lease", (0, 0))
        assert "made no progress" in line()
        writer.writes_again()


def test_a_user_that_ran_meanwhile_spoils_the_copy(writer: Writer) -> None:
    with writer.held(space=False) as line:
        assert line() == "frozen"
        thaw(next(writer.groups.glob("kubepods-*")))
        (writer.folder / "lease").unlink()
        assert line() == "a user of the volume ran while it was read"


def test_a_user_that_cannot_be_found_is_not_taken_for_frozen(writer: Writer) -> None:
    with writer.held(space=True, user="another") as line:
        assert line() == "another uses the volume, but has no control group to freeze"
