"""Files are written completely or not at all, and failures have the messages of a real machine."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from core.machines.ssh.connection import Connection
from core.machines.ssh.file_operations import encode_copy, encode_directory, encode_file, encode_removal, missing_copies
from core.machines.state import Directory, File
from core.simulator.machine.machine import Machine
from core.simulator.world import World
from core.support.errors import Trouble


async def test_files_arrive_with_content_mode_and_parents(link: Connection, machine: Machine) -> None:
    odd = bytes(range(256)) * 40
    await link.put(
        File("/new/deep/a b.conf", odd, 0o640), File("/key", b"s3cret", 0o400, "app:app", True), File("/empty", b"")
    )
    assert machine.files.read("/new/deep/a b.conf") == odd
    entries = [machine.files.entry(path) for path in ("/new/deep", "/new/deep/a b.conf", "/key", "/empty")]
    assert [entry and entry.mode for entry in entries] == [0o755, 0o640, 0o400, 0o644]
    assert entries[2] is not None
    assert (entries[2].owner, entries[2].group) == ("app", "app")
    assert await link.read("/new/deep/a b.conf") == odd
    assert await link.read("/nothing") is None


async def test_a_file_with_a_wrong_checksum_is_not_written(link: Connection, machine: Machine) -> None:
    header, content = encode_file(File("/unit", b"[Unit]\n"))
    with pytest.raises(Trouble, match=r"m1: cannot change /unit: checksum differs"):
        await link.run_file_operations([header, content.swapcase()])
    with pytest.raises(Trouble, match="checksum differs"):
        await link.run_file_operations([header, content[:3]])
    assert not machine.files.exists("/unit")


async def test_operations_stop_at_the_first_failure(link: Connection, machine: Machine) -> None:
    header, content = encode_file(File("/two", b"two"))
    pieces = [*encode_file(File("/one", b"one")), header, content.upper(), *encode_file(File("/three", b"three"))]
    with pytest.raises(Trouble, match="/two"):
        await link.run_file_operations(pieces)
    assert [machine.files.exists(path) for path in ("/one", "/two", "/three")] == [True, False, False]


async def test_a_large_upload_is_stored_as_a_checksum(link: Connection, machine: Machine, tmp_path: Path) -> None:
    local = tmp_path / "program"
    local.write_bytes(os.urandom(3_000_000))
    await link.upload(local, "/usr/local/bin/program", 0o755)
    entry = machine.files.entry("/usr/local/bin/program")
    assert entry is not None
    assert (entry.size, entry.mode, entry.content) == (3_000_000, 0o755, None)
    with pytest.raises(Trouble, match="checksum differs"):
        await link.upload(local, "/usr/local/bin/other", sha256="0" * 64)
    assert not machine.files.exists("/usr/local/bin/other")


async def test_a_file_is_copied_only_if_its_checksum_matches(link: Connection, machine: Machine) -> None:
    machine.files.write("/var/cache/gondolier/cached", b"program")
    good = next(iter(encode_file(File("/x/y", b"program")))).split()[1].decode()
    sources = {"same": ("/var/cache/gondolier/cached", good), "other": ("/var/cache/gondolier/cached", "0" * 64)}
    sources["none"] = ("/no", good)
    pieces = [piece for name, source in sources.items() for piece in encode_copy(f"/opt/{name}", *source)]
    assert missing_copies(await link.run_file_operations(pieces)) == {"/opt/other", "/opt/none"}
    assert machine.files.read("/opt/same") == b"program"
    assert not machine.files.exists("/opt/other")


async def test_directories_get_their_permissions_and_are_removed_with_their_contents(
    link: Connection, machine: Machine
) -> None:
    machine.files.write("/var/data/member/file", b"x")
    await link.run_file_operations(
        [*encode_directory(Directory("/var/data", 0o700, "etcd")), *encode_removal("/var/data/member")]
    )
    assert [path for path, _ in machine.files.tree("/var/data")] == ["/var/data"]
    entry = machine.files.entry("/var/data")
    assert entry is not None
    assert (entry.mode, entry.owner) == (0o700, "etcd")
    machine.files.write("/var/file", b"x")
    with pytest.raises(Trouble, match=r"cannot change /var/file/under: .*Not a directory"):
        await link.run_file_operations(encode_directory(Directory("/var/file/under")))


async def test_a_full_disk_is_reported_with_its_usage_and_existing_files_are_kept(
    link: Connection, machine: Machine, world: World
) -> None:
    machine.files.write("/etc/x", b"before")
    world.faults.inject("disk-full", "env", "m1")
    with pytest.raises(Trouble, match=r"/etc/x cannot be written: no space left on the device \(100% of 40G used"):
        await link.put(File("/etc/x", b"after"))
    assert machine.files.read("/etc/x") == b"before"
    world.faults.clear()
    await link.put(File("/etc/x", b"after"))
    assert machine.files.read("/etc/x") == b"after"
