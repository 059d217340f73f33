"""Whatever happens to a tree after its early copy, the finished copy is its equal, and little is sent again."""

from __future__ import annotations

import os
import random
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from core.machines.directory_trees import Tree, find_trees, tree_digest
from core.machines.early_copy import EarlyCopy, early_directory
from core.machines.ssh.connection import Connection
from core.machines.tree_listing import BLOCK, Entry, difference
from tests.simulator.machines.local_trees import HERE, needs_root, source

__all__ = ["source"]

pytestmark = needs_root


def overwrite(file: Path, offset: int) -> None:
    """Size and time stay, as with a write through a mapping."""
    before = file.stat()
    with file.open("r+b") as content:
        content.seek(offset)
        content.write(b"new")
    os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))


def swap_kinds(root: Path) -> None:
    shutil.rmtree(root / "base dir")
    (root / "base dir").symlink_to("/etc")
    (root / "link").unlink()
    (root / "link/below").mkdir(parents=True)


def change_access(root: Path) -> None:
    os.chown(root / "large\n -file", 5, 6)
    (root / "base dir").chmod(0o711)


CHANGES: dict[str, Callable[[Path], object]] = {
    "nothing": lambda root: None,
    "a small file": lambda root: overwrite(root / "base", 0),
    "a block": lambda root: overwrite(root / "large\n -file", BLOCK + 5),
    "shorter": lambda root: os.truncate(root / "large\n -file", 2 * BLOCK),
    "longer": lambda root: os.truncate(root / "large\n -file", 5 * BLOCK + 1),
    "renamed": lambda root: (root / "base dir").rename(root / "other"),
    "kinds": swap_kinds,
    "access": change_access,
    "a second name": lambda root: os.link(root / "large\n -file", root / "again"),
}


class Moved:
    """This computer as the target of a move, on which the directory has the same path."""

    name = "there"

    def __init__(self, parent: Path, other: Path) -> None:
        self._paths = str(parent), str(other)

    def feed(self, command: str, *rest: Any, **options: Any) -> object:
        return HERE.feed(command.replace(*self._paths), *rest, **options)

    def receive(self, command: str) -> object:
        return HERE.receive(command.replace(*self._paths))


@pytest.fixture
def tree(source: Path) -> Path:
    (source / "large\n -file").write_bytes(random.Random(1).randbytes(2 * BLOCK + 100))
    return source


@pytest.mark.parametrize("change", CHANGES)
async def test_the_real_script_catches_up(tree: Path, tmp_path: Path, change: str) -> None:
    there = Moved(tmp_path, tmp_path / "there")
    copy = await EarlyCopy.begin(HERE, there, str(tree))
    CHANGES[change](tree)
    assert await copy.finish("7 uid") == ""
    target = str(tmp_path / "there" / tree.name)
    assert await tree_digest(HERE, target) == await tree_digest(HERE, str(tree))
    assert await find_trees(HERE, [target, early_directory(target)]) == {target: Tree(False, 0o700, "7 uid")}


async def test_the_simulator_agrees_as_target_and_as_source(tree: Path, link: Connection) -> None:
    expected = await tree_digest(HERE, str(tree))
    copy = await EarlyCopy.begin(HERE, link, str(tree))
    for change in ("a block", "longer", "kinds"):
        CHANGES[change](tree)
    await copy.finish("1")
    assert expected != (expected := await tree_digest(HERE, str(tree))) == await tree_digest(link, str(tree))
    shutil.rmtree(tree)
    await (await EarlyCopy.begin(link, HERE, str(tree))).finish("2")
    assert await tree_digest(HERE, str(tree)) == expected


def test_only_the_blocks_that_differ_are_sent() -> None:
    def file(*sums: str) -> Entry:
        return Entry(b"f", (b"600", b"0", b"0"), len(sums) * BLOCK, b"1", b"", sums)

    copy = {b"./same": file("a"), b"./table": file("a", "b", "c"), b"./gone": file("a")}
    changes = difference({b"./same": file("a"), b"./table": file("a", "x", "c"), b"./new": file("a")}, copy, since=1)
    assert (changes.drop, changes.whole, changes.blocks) == ([b"./gone"], [b"./new"], [(b"./table", 1)])
