"""Kernel settings of the host are raised if they are too low, and never lowered."""

from __future__ import annotations

from pathlib import Path

import pytest

from core.providers.nspawn.sysctls import MINIMUM_VALUES, raise_settings
from core.support.errors import Trouble


@pytest.fixture
def root(tmp_path: Path) -> Path:
    for name in MINIMUM_VALUES:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text("0\n")
    return tmp_path


def test_low_settings_are_raised(root: Path) -> None:
    raise_settings(root)
    assert {name: int((root / name).read_text()) for name in MINIMUM_VALUES} == MINIMUM_VALUES


def test_sufficient_settings_are_kept(root: Path) -> None:
    (root / "fs/inotify/max_user_instances").write_text("1000000\n")
    raise_settings(root)
    assert (root / "fs/inotify/max_user_instances").read_text() == "1000000\n"


def test_an_unwritable_setting_is_reported_with_its_command(root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(path: Path, text: str, encoding: str) -> int:
        raise PermissionError(1, "Operation not permitted", str(path))

    monkeypatch.setattr(Path, "write_text", refuse)
    with pytest.raises(Trouble, match=r"ip_forward cannot be raised.*sysctl -w net.ipv4.ip_forward=1"):
        raise_settings(root)
