"""One table of cases for every reader of volumes: files, buckets, the copy before a version, and moves."""

import io
import json
import mmap
import os
import random
import subprocess
import sys
import time
from types import SimpleNamespace

import pytest

from core.agent.backups.sources import Source, Volumes
from core.agent.volumes import copier, holding, local_copy, transfer, trees
from core.agent.volumes.trees import Changed
from tests.unit.agent.freezing import node, until
from tests.unit.agent.saving import Host, change, needs_restic, state_of

__all__ = ["node"]

PIECE = 10_000


def to_a_file(node, monkeypatch):
    def report(hold, state):
        (directory,) = json.loads(state.partition(" ")[2] or "null") or hold.directories
        subprocess.run(["cp", "-a", "--sparse=always", directory, node.folder / "read"], check=True)

    monkeypatch.setattr(holding.Hold, "_report", report)
    holding.Hold([str(node.volume)], True, node.freezer, node.folder / "lease", node.folder / "copies", 0).run()
    return node.folder / "read"


def to_a_bucket(node, monkeypatch):
    host = Host(node.folder / "host")
    host.saver.freezer = node.freezer
    outcome = host.saver.save(1, Volumes([Source("volume", "data", str(node.volume))]), lambda: False)
    if outcome.failures:
        raise Changed(outcome.failures[0])
    return host.restored("data")


def before_a_version(node, monkeypatch):
    monkeypatch.setattr(local_copy, "Freezer", lambda: node.freezer)
    for target in ("", str(node.folder / "read")):
        local_copy.main(str(node.volume), str(node.folder / "early"), target)
    return node.folder / "read"


def to_another_machine(node, monkeypatch):
    monkeypatch.setattr(transfer, "PIECE", PIECE)
    (listing := node.folder / "list").touch()
    for target in ("", str(node.folder / "read")):
        sender = transfer.Sender(str(node.volume), listing, stream := io.BytesIO())
        sender.complete(time.time_ns()) if target else sender.catch_up()
        monkeypatch.setattr(sys, "stdin", SimpleNamespace(buffer=io.BytesIO(stream.getvalue())))
        transfer.receive(str(node.folder / "early"), target)
    return node.folder / "read"


FREEZING = [to_a_file, pytest.param(to_a_bucket, marks=needs_restic), before_a_version]
READERS = [*FREEZING, to_another_machine]


def after(monkeypatch, method, action):
    """Act once after a pass, and count the files that are older than the pass as settled."""
    original, actions = getattr(copier.Copier, method), [action]

    def then(self, *arguments):
        original(self, *arguments)
        while actions:
            actions.pop()()

    monkeypatch.setattr(copier.Copier, method, then)
    monkeypatch.setattr(trees, "MARGIN", 10**7)


def fill(volume):
    for number, name in enumerate(("same", "mapped", "rewritten", "-odd \n \udcff", "blue/a", "green/a", "part/file")):
        (volume / name).parent.mkdir(exist_ok=True)
        (volume / name).write_text(f"content {number}")
        os.utime(volume / name, (0, 0))
    (volume / "zebra").hardlink_to(volume / "part/file")
    (volume / "large").write_bytes(random.Random(1).randbytes(3 * PIECE))
    with (volume / "holes").open("wb") as file:
        file.seek(1 << 20)
        file.write(b"end")
    os.mkfifo(volume / "pipe")
    os.chown(volume / "same", 70, 71)
    (volume / "same").chmod(0o4750)
    os.setxattr(volume / "same", "user.kind", b"\xff")
    time.sleep(0.03)


def change_everything(volume, mapped):
    """In ways that leave sizes and times as they were, where that is possible."""
    mapped[:1] = b"!"
    (volume / "rewritten").write_text("REWRITTEN")
    os.utime(volume / "rewritten", (0, 0))
    # The second name of the file in `part` becomes its only one outside, without a new ctime.
    for old, new in (("blue", "swap"), ("green", "blue"), ("swap", "green"), ("part", "zoo")):
        (volume / old).rename(volume / new)
    (volume / "part").symlink_to("blue")
    for size in (0, 3 * PIECE):
        os.truncate(volume / "large", size)
    (volume / "twin").hardlink_to(volume / "same")
    (volume / "empty").mkdir()


@pytest.mark.parametrize("read", READERS)
def test_the_copy_is_the_volume_as_it_is_after_the_early_pass(node, monkeypatch, read):
    fill(node.volume)
    with (
        node.pod(node.volume, idle=True),
        (node.volume / "mapped").open("r+b") as file,
        mmap.mmap(file.fileno(), 0) as mapped,
    ):
        mapped[:1] = b"?"
        time.sleep(0.03)
        after(monkeypatch, "catch_up", lambda: change_everything(node.volume, mapped))
        copy = read(node, monkeypatch)
    assert state_of(copy) == state_of(node.volume)
    assert (copy / "holes").stat().st_blocks * 512 < 1 << 19


@pytest.mark.parametrize("seed", range(5))
@pytest.mark.parametrize("read", [to_a_file, before_a_version, to_another_machine])
def test_random_changes_before_and_between_the_passes(node, monkeypatch, read, seed):
    chance = random.Random(f"{os.environ.get('GONDOLIER_TEST_SEED')} {seed}")

    def change_much():
        for _ in range(60):
            change(node.volume, chance, PIECE)
        time.sleep(0.03)

    change_much()
    after(monkeypatch, "catch_up", change_much)
    with node.pod(node.volume, idle=True):
        assert state_of(read(node, monkeypatch)) == state_of(node.volume)


@pytest.mark.parametrize("read", FREEZING)
def test_a_writer_stands_still_for_the_last_pass_and_then_goes_on(node, monkeypatch, read):
    with node.pod(node.volume) as group:
        until((rows := node.volume / "rows").exists)
        after(monkeypatch, "complete", lambda: seen.append((node.is_frozen(group), rows.read_bytes())))
        seen = []
        copy = read(node, monkeypatch)
        assert seen == [(True, (copy / "rows").read_bytes())] and not node.is_frozen(group)


@pytest.mark.parametrize("read", FREEZING)
def test_a_container_that_somebody_has_paused_stays_so(node, monkeypatch, read):
    with node.pod(node.volume) as group:
        node.switch(group, on=True)
        until(lambda: node.freezer._is_frozen(group))
        read(node, monkeypatch)
        assert node.is_frozen(group)


@pytest.mark.parametrize("read", READERS)
def test_a_writer_that_is_no_container_spoils_the_copy(node, monkeypatch, read):
    def write():
        time.sleep(0.02)
        (node.volume / "rows").write_text("more")

    complete, report = copier.Copier.complete, holding.require_unchanged
    monkeypatch.setattr(copier.Copier, "complete", lambda self, still: (write(), complete(self, still)))
    monkeypatch.setattr(holding, "require_unchanged", lambda *arguments: (write(), report(*arguments)))
    with pytest.raises(Changed, match="by a writer that was not frozen"):
        read(node, monkeypatch)
