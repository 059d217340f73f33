"""What a machine saves with the real restic is what comes back: with a shadow, and without room for one."""

from __future__ import annotations

import json
import mmap
import os
import random
import shutil
import socket
import stat
import struct
from pathlib import Path

import pytest

from core.agent.backups import shadow
from core.agent.backups.restic import ResticError
from core.agent.backups.service import Postponed
from core.agent.volumes import trees
from tests.unit.agent.saving import Host, change, needs_restic, state_of

pytestmark = needs_restic

MB = 1 << 20
ACL = struct.pack("<I" + "HHi" * 5, 2, 1, 7, -1, 2, 6, 1234, 4, 5, -1, 16, 7, -1, 32, 0, -1)


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    """Files that were written a moment ago count as old, or every one would be read again. Pieces are small."""
    monkeypatch.setattr(trees, "MARGIN", 0)
    monkeypatch.setattr(shadow, "PIECE", MB)
    return Host(tmp_path)


@pytest.fixture(params=["with room", "without room"])
def any_host(host: Host, request: pytest.FixtureRequest) -> Host:
    host.saver.reserve = 0 if request.param == "with room" else 1
    return host


def fill(volume: Path) -> None:
    (volume / "a/deep").mkdir(parents=True)
    for name in ("a.b", "a/deep/x", "a-", "ä ,*[\n", os.fsdecode(b"\xff\xfe"), "long" * 60):
        (volume / name).write_bytes(os.urandom(3000))
    (volume / "empty").touch()
    (volume / "z").hardlink_to(volume / "a/deep/x")
    (volume / "outside").symlink_to("/etc")
    (volume / "dangling").symlink_to(os.fsdecode(b"\xff/" * 90))
    os.mkfifo(volume / "pipe")
    os.mknod(volume / "null", stat.S_IFCHR | 0o600, os.makedev(1, 3))
    with (volume / "holes").open("wb") as file:
        os.pwrite(file.fileno(), b"middle", 9 * MB + 5)
        file.truncate(30 * MB)
    for path, owner, mode in ((volume, 999, 0o2750), (volume / "a.b", 3_000_000_000, 0o4755), (volume / "a", 7, 0o500)):
        os.chown(path, owner, owner + 1)
        path.chmod(mode)
    os.setxattr(volume / "a.b", "user.binary", bytes(range(256)))
    os.setxattr(volume, "user.root", b"yes")
    os.setxattr(volume / "a-", "system.posix_acl_access", ACL)
    os.setxattr(volume / "a/deep", "system.posix_acl_default", ACL)
    os.utime(volume / "empty", ns=(0, 1_234_567_890_999_999_999))


def summary_of(host: Host) -> dict[str, int]:
    return dict(json.loads(host.reader.run("snapshots", "--no-lock"))[-1]["summary"])


def test_a_volume_comes_back_with_all_that_tar_keeps(any_host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(volume := any_host.volume("data"))
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind("socket")
    fill(volume)
    any_host.volume("bare")
    any_host.back_up(1)
    assert state_of(restored := any_host.restored("data")) == state_of(volume)
    assert (restored / "holes").stat().st_blocks * 512 < MB
    assert state_of(any_host.restored("bare")) == state_of(any_host.volume("bare"))


def test_each_backup_follows_random_changes_also_between_its_passes(host: Host) -> None:
    chance, volume = random.Random(os.environ.get("GONDOLIER_TEST_SEED", "0")), host.volume("data")
    states: list[dict[Path, object]] = []

    def meanwhile() -> bool:
        """It is asked before the freeze, and after it."""
        states.append(state_of(volume))
        for _ in range(25):
            change(volume, chance, MB)
        return False

    for time in range(1, 4):
        assert host.save(time, meanwhile).failures == []
        assert state_of(host.restored("data")) == states[-1]
    assert [is_complete for _, is_complete in host.snapshots()] == [True] * 3


def test_only_changed_files_and_pieces_are_read_and_the_shadow_takes_no_space(host: Host) -> None:
    for name, size in (("same", 1), ("other", 1), ("large", 4)):
        (host.volume("data") / name).write_bytes(os.urandom(size * MB))
    host.back_up(1)
    for name in ("other", "large"):
        with (host.volume("data") / name).open("r+b") as file:
            file.write(b"a change in the first piece")
    host.back_up(2)
    assert summary_of(host)["files_unmodified"] == 1 + 3
    assert host.remains() < MB / 10
    assert state_of(host.restored("data")) == state_of(host.volume("data"))


def test_writes_through_a_mapping_are_saved(any_host: Host) -> None:
    """restic alone misses them: the page is dirty already, so the file's times stay."""
    with (any_host.volume("data") / "mapped").open("w+b") as file:
        file.write(bytes(4096))
        file.flush()
        page, words = mmap.mmap(file.fileno(), 4096), iter([b"one", b"two", b"333", b"444", b"555", b"666"] * 3)

    def meanwhile() -> bool:
        written.append(word := next(words))
        page[:3] = word
        return False

    for time in (1, 2):
        written = list[bytes]()
        meanwhile()
        assert any_host.save(time, meanwhile).failures == []
        assert (any_host.restored("data") / "mapped").read_bytes()[:3] == written[-2]


@pytest.mark.parametrize("loss", ["parent", "repository", "index", "time"])
def test_a_hollow_file_is_never_taken_for_data(host: Host, loss: str) -> None:
    (host.volume("data") / "file").write_bytes(os.urandom(MB))
    host.back_up(1)
    if loss == "parent":
        host.forget([host.reader.parts()[0].id], prune=True)
        shutil.rmtree(host.folder / "cache")
    elif loss == "time":
        next(host.folder.glob("shadows/*/data/file")).touch()
    else:
        shutil.rmtree(host.root / ("repository" if loss == "repository" else "repository/index"))
    host.back_up(2)
    assert [part.time for part in host.reader.parts()].count(2) == 1
    assert state_of(host.restored("data")) == state_of(host.volume("data"))


def test_a_damaged_repository_is_an_error_and_never_a_short_archive(host: Host) -> None:
    (host.volume("data") / "file").write_bytes(os.urandom(4 * MB))
    host.back_up(1)
    pack = max((path for path in host.root.glob("repository/data/*/*")), key=lambda path: path.stat().st_size)
    with pack.open("r+b") as file:
        os.pwrite(file.fileno(), bytes(100), 3 * MB)
    with pytest.raises(ResticError, match=r"restic dump|is damaged"):
        host.restored("data")


def test_a_run_that_begins_meanwhile_leaves_no_part_with_the_volume(any_host: Host) -> None:
    (any_host.volume("data") / "file").write_bytes(os.urandom(MB))
    answers = iter([False, True])
    with pytest.raises(Postponed):
        any_host.save(1, lambda: next(answers))
    assert not any(part.volumes for part in any_host.reader.parts())
    assert any_host.remains() < MB / 10


def test_a_volume_that_waits_for_its_restore_fails_alone_and_a_deleted_one_leaves_no_shadow(host: Host) -> None:
    (host.volume("old") / "file").touch()
    host.back_up(1)
    shutil.rmtree(host.volume("old"))
    for name in ("empty", ".empty.incoming", "good"):
        host.volume(name)
    outcome = host.save(2, lambda: False)
    assert (outcome.volumes, outcome.failures) == (["good"], ["volume empty: its restore or move is not finished"])
    assert len(list(host.folder.glob("shadows/*"))) == 1
