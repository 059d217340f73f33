"""Real sshds, and a user's home with an empty ~/.ssh."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.unit.machines.conftest import agent, new_sshd, nothing_of_this_box, sshd

__all__ = ["agent", "new_sshd", "nothing_of_this_box", "sshd"]


@pytest.fixture(autouse=True)
def dot_ssh(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv("SUDO_PASSWORD", raising=False)
    (tmp_path / ".ssh").mkdir(mode=0o700)
    return tmp_path / ".ssh"
