"""Whatever happens to a tree after its early copy, the finished copy is its equal, and little is sent again."""

from __future__ import annotations

import os
import random
import shutil
from collections.abc import Callable
from pathlib import Path

import pytest

from core.agent.volumes.transfer import PIECE as BLOCK
from core.machines.copying import Transfer, early_directory
from core.machines.directory_trees import Tree, find_trees, tree_digest
from core.machines.ssh.connection import Connection
from tests.simulator.machines.local_trees import HERE, LocalShell, needs_root, source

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


@pytest.fixture
def tree(source: Path) -> Path:
    (source / "large\n -file").write_bytes(random.Random(1).randbytes(2 * BLOCK + 100))
    return source


@pytest.mark.parametrize("change", CHANGES)
async def test_the_real_agent_catches_up(tree: Path, tmp_path: Path, change: str) -> None:
    target = str(tmp_path / "there" / tree.name)
    await (copy := Transfer(HERE, str(tree), HERE, target)).begin()
    CHANGES[change](tree)
    assert await copy.finish("7 uid") == ""
    assert await tree_digest(HERE, target) == await tree_digest(HERE, str(tree))
    assert await find_trees(HERE, [target, early_directory(target)]) == {target: Tree(False, 0o700, "7 uid")}


async def test_the_simulator_agrees_as_target_and_as_source(tree: Path, link: Connection) -> None:
    expected = await tree_digest(HERE, str(tree))
    await (copy := Transfer(HERE, str(tree), link, str(tree))).begin()
    for change in ("a block", "longer", "kinds"):
        CHANGES[change](tree)
    await copy.finish("1")
    assert expected != (expected := await tree_digest(HERE, str(tree))) == await tree_digest(link, str(tree))
    shutil.rmtree(tree)
    await (copy := Transfer(link, str(tree), HERE, str(tree))).begin()
    await copy.finish("2")
    assert await tree_digest(HERE, str(tree)) == expected


async def test_only_the_pieces_that_differ_are_sent_again(tree: Path, tmp_path: Path) -> None:
    sizes = []

    class Counting(LocalShell):
        async def receive(self, command):
            async for chunk in super().receive(command):
                sizes.append(len(chunk))
                yield chunk

    await (copy := Transfer(Counting(), str(tree), HERE, str(tmp_path / "there/data"))).begin()
    CHANGES["a block"](tree)
    await copy.finish("1")
    assert sizes[0] > 2 * BLOCK and BLOCK < sizes[1] < BLOCK + 10_000
