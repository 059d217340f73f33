"""Work directories go away: at the end of their block, or with the next one if their process was killed."""

from __future__ import annotations

import errno
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from core.store.keys import open_private_file
from core.support.scratch import scratch_directory

_KILLED = """
import os, signal, sys
from pathlib import Path
from core.store.keys import open_private_file
with open_private_file(Path(sys.argv[1])) as file:
    file.write(b"half")
    os.kill(os.getpid(), signal.SIGKILL)
"""


def test_what_a_killed_process_left_goes_with_the_next_file(tmp_path: Path) -> None:
    (tmp_path / ".gondolier-work-mine").mkdir()
    killed = subprocess.run([sys.executable, "-c", _KILLED, str(tmp_path / "first")], check=False)
    assert killed.returncode == -signal.SIGKILL
    assert len(list(tmp_path.iterdir())) == 2
    with open_private_file(tmp_path / "second") as file:
        file.write(b"whole")
    assert {path.name for path in tmp_path.iterdir()} == {".gondolier-work-mine", "second"}


def test_a_directory_in_use_stays(tmp_path: Path) -> None:
    with scratch_directory(tmp_path) as first:
        (first / "part").write_text("kept")
        with scratch_directory(tmp_path) as second:
            assert not list(second.iterdir())
        assert (first / "part").read_text() == "kept"
    assert not list(tmp_path.iterdir())


def test_a_file_system_without_locks(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*_: int) -> None:
        raise OSError(errno.ENOLCK, "No locks available")

    monkeypatch.setattr("fcntl.flock", refuse)
    with scratch_directory(tmp_path) as first, scratch_directory(tmp_path):
        assert first.is_dir()
    assert not list(tmp_path.iterdir())
