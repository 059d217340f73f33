"""A shadow follows any changes of its volume, and has the content of exactly the files that restic will read."""

from __future__ import annotations

import io
import os
import random
import subprocess
import sys
import tarfile
import time
from pathlib import Path

import pytest

from core.agent.backups import shadow as shadows
from core.agent.backups.shadow import Shadow
from core.agent.volumes import copier, trees
from core.agent.volumes.listing import archive_of
from tests.unit.agent.saving import change, state_of

pytestmark = pytest.mark.skipif(sys.platform != "linux" or os.geteuid() != 0, reason="needs root on Linux")

PIECE = 10_000
Snapshot = dict[Path, tuple[tuple[int, int], bytes]]


def snapshot_of(shadow: Shadow, parent: Snapshot) -> Snapshot:
    """As restic, it takes a file with the same size and time from the parent."""
    files = {path: (path.stat().st_size, path.stat().st_mtime_ns) for path in shadow.data.rglob("*") if path.is_file()}
    same = {path: parent[path] for path, marks in files.items() if path in parent and parent[path][0] == marks}
    assert (len(files), len(same)) == (shadow.totals.files, shadow.totals.hollow)
    return {path: same.get(path) or (marks, path.read_bytes()) for path, marks in sorted(files.items())}


def unpack(shadow: Shadow, snapshot: Snapshot, target: Path) -> Path:
    with tarfile.open(fileobj=(dump := io.BytesIO()), mode="w") as archive:
        for path, (_, content) in snapshot.items():
            (member := tarfile.TarInfo(str(path.relative_to(shadow.data)))).size = len(content)
            archive.addfile(member, io.BytesIO(content))
    chunks = archive_of(shadow.listing.read_bytes().splitlines(), io.BytesIO(dump.getvalue()))
    target.mkdir()
    subprocess.run(["tar", "-xpC", target], input=b"".join(chunks) + bytes(1024), check=True)
    return target


@pytest.mark.parametrize("seed", range(4))
def test_random_changes_before_and_between_the_passes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, seed: int
) -> None:
    monkeypatch.setattr(shadows, "PIECE", PIECE)
    monkeypatch.setattr(copier, "write_back", lambda _: time.time_ns() - trees.MARGIN // 100)
    chance = random.Random(f"{os.environ.get('GONDOLIER_TEST_SEED')} {seed}")
    snapshot: Snapshot = {}
    for folder in (volume := tmp_path / "volume", tmp_path / "shadows"):
        folder.mkdir()
    for number in range(12):
        (shadow := Shadow(tmp_path / "shadows", str(volume), 0)).open(str(number - 1))
        for step in (Shadow.catch_up, Shadow.catch_up, lambda it: it.complete(time.time_ns())):
            for _ in range(chance.randrange(12)):
                change(volume, chance, PIECE)
            time.sleep(chance.choice([0, 0.025]))
            step(shadow)
        snapshot = snapshot_of(shadow, snapshot)
        shadow.rest(str(number))
        assert state_of(unpack(shadow, snapshot, tmp_path / str(number))) == state_of(volume)
