"""Files on a machine: written atomically, with the right mode, and never visible in the process list."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from asyncssh.constants import MSG_CHANNEL_DATA, MSG_IGNORE
from asyncssh.packet import SSHPacketLogger

from core.machines.ssh.connections import Connections
from core.machines.ssh.file_operations import (
    FILE_OPERATIONS_SCRIPT,
    encode_copy,
    encode_directory,
    encode_file,
    encode_removal,
    file_operation_error,
    missing_copies,
)
from core.machines.state import Directory, File
from core.support.errors import Trouble
from core.support.programs import Completed


async def test_files_arrive_with_content_mode_and_parents(connections: Connections, tmp_path: Path) -> None:
    machine = await connections.get("m1")
    odd = bytes(range(256)) * 40
    plain = File(f"{tmp_path}/new/deep/a b.conf", odd, mode=0o640)
    secret = File(f"{tmp_path}/key", b"s3cret", mode=0o400, secret=True)
    await machine.put(plain, secret, File(f"{tmp_path}/empty", b""))
    assert Path(plain.path).read_bytes() == odd
    assert Path(plain.path).stat().st_mode & 0o777 == 0o640
    assert (tmp_path / "new/deep").stat().st_mode & 0o777 == 0o755
    assert Path(secret.path).stat().st_mode & 0o777 == 0o400
    assert (tmp_path / "empty").read_bytes() == b""
    assert sorted(path.name for path in tmp_path.glob(".*")) == []


async def test_a_path_that_is_named_twice_gets_the_last_content(connections: Connections, tmp_path: Path) -> None:
    await (await connections.get("m1")).put(File(f"{tmp_path}/ca.crt", b"first"), File(f"{tmp_path}/ca.crt", b"last"))
    assert (tmp_path / "ca.crt").read_text() == "last"


async def test_a_file_is_replaced_not_written_into(connections: Connections, tmp_path: Path) -> None:
    target = tmp_path / "config"
    target.write_text("old")
    before = target.open()
    await (await connections.get("m1")).put(File(str(target), b"new"))
    assert (before.read(), target.read_text()) == ("old", "new")
    before.close()


async def test_content_that_changed_in_transit_is_not_written(connections: Connections, tmp_path: Path) -> None:
    machine = await connections.get("m1")
    header, content = encode_file(File(f"{tmp_path}/unit", b"[Unit]\n"))
    with pytest.raises(Trouble, match=r"m1: cannot change .*unit: checksum differs"):
        await machine.run_file_operations([header, content.swapcase()])
    assert _names(tmp_path) == ["sshd0"]


async def test_a_truncated_file_is_not_written(connections: Connections, tmp_path: Path) -> None:
    machine = await connections.get("m1")
    header, content = encode_file(File(f"{tmp_path}/unit", b"[Unit]\n"))
    with pytest.raises(Trouble, match=r"m1: cannot change .*unit"):
        await machine.run_file_operations([header, content[:3]])
    assert not (tmp_path / "unit").exists()


async def test_leftovers_of_a_killed_run_are_removed(connections: Connections, tmp_path: Path) -> None:
    (tmp_path / ".unit.gondolier.999").write_text("half")
    await (await connections.get("m1")).put(File(f"{tmp_path}/unit", b"whole"))
    assert _names(tmp_path) == ["sshd0", "unit"]


async def test_file_contents_never_appear_in_arguments() -> None:
    secret = File("/etc/key", b"s3cret", secret=True)
    assert "s3cret" not in FILE_OPERATIONS_SCRIPT
    assert [piece for piece in encode_file(secret) if b"s3cret" in piece] == [b"s3cret"]


async def test_reading_gives_bytes_or_none(connections: Connections, tmp_path: Path) -> None:
    (tmp_path / "blob").write_bytes(b"\0\xff")
    machine = await connections.get("m1")
    assert await machine.read(f"{tmp_path}/blob") == b"\0\xff"
    assert await machine.read(f"{tmp_path}/nothing") is None


async def test_an_upload_is_complete_and_executable(connections: Connections, tmp_path: Path) -> None:
    local = tmp_path / "program"
    local.write_bytes(os.urandom(3_000_000))
    await (await connections.get("m1")).upload(local, f"{tmp_path}/bin/program", 0o755)
    assert (tmp_path / "bin/program").read_bytes() == local.read_bytes()
    assert (tmp_path / "bin/program").stat().st_mode & 0o777 == 0o755


async def test_an_upload_with_a_wrong_checksum_is_refused(connections: Connections, tmp_path: Path) -> None:
    local = tmp_path / "program"
    local.write_bytes(b"changed behind our back")
    with pytest.raises(Trouble, match="checksum differs"):
        await (await connections.get("m1")).upload(local, f"{tmp_path}/there", sha256="0" * 64)
    assert not (tmp_path / "there").exists()


async def test_only_a_file_with_the_right_checksum_is_copied(connections: Connections, tmp_path: Path) -> None:
    machine = await connections.get("m1")
    (tmp_path / "cached").write_bytes(b"program")
    good = next(iter(encode_file(File("/x/y", b"program")))).split()[1].decode()
    states = {"same": (f"{tmp_path}/cached", good), "other": (f"{tmp_path}/cached", "0" * 64), "none": ("/no", good)}
    pieces = [p for name, desired_state in states.items() for p in encode_copy(f"{tmp_path}/{name}", *desired_state)]
    assert missing_copies(await machine.run_file_operations(pieces)) == {f"{tmp_path}/other", f"{tmp_path}/none"}
    assert (tmp_path / "same").read_bytes() == b"program"
    assert not (tmp_path / "other").exists()


async def test_a_path_is_removed_recursively(connections: Connections, tmp_path: Path) -> None:
    (tmp_path / "data/member").mkdir(parents=True)
    await (await connections.get("m1")).run_file_operations(encode_removal(f"{tmp_path}/data"))
    assert not (tmp_path / "data").exists()


@pytest.mark.parametrize("path", ["/", "/etc", "/usr"])
def test_top_level_directories_are_never_removed(path: str) -> None:
    with pytest.raises(Trouble, match="refused to remove"):
        list(encode_removal(path))


@pytest.mark.parametrize("path", ["relative", "/with\nline", "/tail ", "/with\ttab"])
def test_paths_that_the_script_could_misread_are_refused(path: str) -> None:
    with pytest.raises(Trouble, match="is not a valid path"):
        list(encode_file(File(path, b"")))


def test_invalid_owners_are_refused() -> None:
    with pytest.raises(Trouble, match="is not a valid owner for"):
        list(encode_file(File("/etc/x", b"", owner="root /etc/passwd")))


def test_a_full_disk_is_reported_with_path_and_usage() -> None:
    stderr = (
        "head: error writing 'standard output': No space left on device\n"
        "failed\t/var/lib/x\nusage\t/dev/vda1 9.8G 9.8G 0 100% /var\n"
    )
    trouble = file_operation_error("kube-1", Completed(1, "", stderr))
    assert str(trouble) == (
        "kube-1: /var/lib/x cannot be written: no space left on the device "
        "(100% of 9.8G used on /var, 0 free) – free up disk space"
    )


@pytest.fixture
def small_disk(tmp_path: Path) -> Iterator[Path]:
    """A file system of 64 KiB for at most ten files and directories."""
    folder = tmp_path / "small"
    folder.mkdir()
    mount = ["mount", "-t", "tmpfs", "-o", "size=64k,nr_inodes=10", "tmpfs", str(folder)]
    if subprocess.run(mount, check=False, capture_output=True).returncode:
        pytest.skip("needs the right to mount")
    yield folder
    subprocess.run(["umount", folder], check=True)


async def test_a_real_full_disk_is_reported_and_keeps_the_old_file(connections: Connections, small_disk: Path) -> None:
    machine = await connections.get("m1")
    (small_disk / "x").write_text("before")
    with pytest.raises(Trouble, match=r"small/x cannot be written: no space left on the device \(\d+% of 64K used"):
        await machine.put(File(f"{small_disk}/x", b"x" * 100_000))
    assert (small_disk / "x").read_text() == "before"
    assert _names(small_disk) == ["x"]


async def test_a_full_disk_is_reported_for_directories(connections: Connections, small_disk: Path) -> None:
    folder = f"{small_disk}{'/a' * 20}"
    with pytest.raises(Trouble, match=r"/a/a cannot be written: no space left on the device \(\d+% of 64K used"):
        await (await connections.get("m1")).run_file_operations(encode_directory(Directory(folder)))


async def test_a_directory_gets_its_mode_even_where_it_exists(connections: Connections, tmp_path: Path) -> None:
    (tmp_path / "pki").mkdir(mode=0o755)
    await (await connections.get("m1")).run_file_operations(encode_directory(Directory(f"{tmp_path}/pki", 0o700)))
    assert (tmp_path / "pki").stat().st_mode & 0o777 == 0o700


def _names(folder: Path) -> list[str]:
    return sorted(path.name for path in folder.iterdir())


async def test_no_empty_packet_precedes_those_of_a_file(
    connections: Connections, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    machine, sent = await connections.get("m1"), list[int]()
    await machine.run("true")
    monkeypatch.setattr(SSHPacketLogger, "log_sent_packet", lambda _, kind, *__: sent.append(kind))
    await machine.put(File(f"{tmp_path}/large", bytes(1 << 20)))
    assert MSG_CHANNEL_DATA in sent and MSG_IGNORE not in sent
