"""Trees are copied whole or not at all: by the real script on this computer, and by the simulator in the same way."""

from __future__ import annotations

import contextlib
import os
import socket
from pathlib import Path

import pytest

from core.environment.applications.disks import MachineDisks
from core.machines import directory_trees
from core.machines.ssh.connection import Connection
from core.support.errors import Trouble
from core.workloads.versions.copies import Volume
from core.workloads.versions.records import Copy
from tests.simulator.machines.local_trees import HERE, LocalShell, copy_tree, needs_root, source

__all__ = ["source"]

pytestmark = needs_root


async def test_a_copy_keeps_owners_links_and_holes(source: Path, tmp_path: Path) -> None:
    os.link(source / "base", source / "second name")
    os.mkfifo(source / "pipe")
    with (source / "holes").open("wb") as holes:
        holes.truncate(8 << 20)
    with socket.socket(socket.AF_UNIX) as listener, contextlib.chdir(source):
        listener.bind("server.sock")
    target = tmp_path / "volumes/copy"
    assert await copy_tree(HERE, str(source), HERE, str(target), "7 uid") == ""
    assert (target.stat().st_uid, target.stat().st_gid, target.parent.stat().st_mode & 0o777) == (70, 71, 0o700)
    assert (target / "base").samefile(target / "second name")
    assert (target / "holes").stat().st_blocks == 0
    assert await directory_trees.find_trees(HERE, [str(target), f"{target}2"]) == {
        str(target): directory_trees.Tree(False, 0o700, "7 uid")
    }


async def test_a_copy_keeps_extended_attributes(source: Path, tmp_path: Path) -> None:
    try:
        os.setxattr(source / "base", "user.kind", b"table")
    except OSError:
        pytest.skip("this file system has no extended attributes")
    await copy_tree(HERE, str(source), HERE, str(tmp_path / "copy"), "")
    assert os.getxattr(tmp_path / "copy/base", "user.kind") == b"table"


async def test_the_simulator_agrees_with_the_real_script(source: Path, link: Connection, tmp_path: Path) -> None:
    await copy_tree(HERE, str(source), link, "/var/lib/volumes/data", "1")
    await copy_tree(link, "/var/lib/volumes/data", HERE, str(tmp_path / "back"), "2")
    assert await directory_trees.tree_digest(HERE, str(tmp_path / "back")) == await directory_trees.tree_digest(
        HERE, str(source)
    )


class Damaging(LocalShell):
    def __init__(self, damage):
        self._damage = damage

    async def receive(self, command):
        async for chunk in super().receive(command):
            yield self._damage(chunk)


@pytest.mark.parametrize("simulated", [False, True])
async def test_a_directory_is_never_overwritten(source: Path, link: Connection, simulated: bool) -> None:
    machine, target = link if simulated else HERE, f"{source.parent}/volumes/data"
    await directory_trees.create_tree(machine, target, "0")
    assert await copy_tree(HERE, str(source), machine, target, "1") == ""
    digest = await directory_trees.tree_digest(HERE, str(source))
    for damage in (lambda stream: stream[:10240], lambda stream: stream.replace(b"rowsrows", b"rowsRows", 1)):
        with pytest.raises(Trouble, match=r"differs|has not arrived whole"):
            await copy_tree(Damaging(damage), str(source), machine, target, "2")
    assert await directory_trees.find_trees(machine, [target]) == {target: directory_trees.Tree(False, 0o700, "1")}
    aside = await copy_tree(HERE, str(source), machine, target, "2")
    assert await directory_trees.tree_digest(machine, aside) == digest
    assert await directory_trees.used_bytes(machine, target) > 1_000_000
    assert await directory_trees.free_bytes(machine, f"{target}/not/there") > 0
    await directory_trees.remove_tree(machine, target)
    assert await directory_trees.find_trees(machine, [target]) == {}


@pytest.mark.parametrize("simulated", [False, True])
async def test_a_copy_for_a_roll_back_is_given_back_whole(source: Path, link: Connection, simulated: bool) -> None:
    machine, volumes = link if simulated else HERE, f"{source.parent}/volumes"

    async def connect(_: str) -> Connection:
        return machine

    disks, copy = MachineDisks(connect), Copy({}, ("data",), 1, 7.0)
    volume, deleted = (Volume("claim", name, name, "here", f"{volumes}/{name}") for name in ("it's data", "deleted"))
    for each in (deleted, volume):
        await copy_tree(HERE, str(source), machine, each.directory, "1")
        await disks.begin([each], copy.place)
        await disks.write([each], copy)
        assert await disks.has(each, copy) and await disks.size(each, each.place(1)) > 1_000_000
        assert (await disks.has(each, Copy({}, ("data",), 1, 8.0)), await disks.size(each, each.place(0))) == (False, 0)
        await directory_trees.set_aside(machine, each.directory)
    assert not await disks.has(deleted, copy)
    await directory_trees.create_tree(machine, volume.directory, "2")
    await directory_trees.create_tree(machine, f"{volume.directory}/migrated", "3")
    for _ in range(2):
        await disks.give_back(volume, copy)
    assert await directory_trees.tree_digest(machine, volume.directory) == await directory_trees.tree_digest(
        HERE, str(source)
    )
    await disks.begin([volume], copy.place)
    await disks.write([volume], copy)
    await directory_trees.remove_tree(machine, volume.directory)
    assert not await disks.has(volume, copy)
    assert simulated or not [*Path(volumes).glob(".*copy*")]
