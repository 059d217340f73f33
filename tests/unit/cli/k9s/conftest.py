"""A configuration of k9s and the settings beside it, both empty at first."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from core.cli.main import main
from core.store.settings import read_settings
from tui.themes.preferences import Preferences, read_preferences


@dataclass(frozen=True)
class Setup:
    """`root` stands for the user's home directory."""

    root: Path

    @property
    def settings(self) -> Path:
        return self.root / "config/gondolier/config.toml"

    def put(self, name: str, content: str | bytes) -> Path:
        """Write a file below the configuration of k9s."""
        file = (self.root / "config/k9s" / name).resolve()
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content.encode() if isinstance(content, str) else content)
        return file

    def run(self, *words: str, status: int = 0) -> Result:
        done = CliRunner().invoke(main, ["k9s", *words], catch_exceptions=False)
        assert done.exit_code == status, done.output
        return done

    def imported(self) -> Preferences:
        """What the console reads after `--write`; the backend must accept the file, too."""
        self.run("--write")
        read_settings(self.settings)
        preferences = read_preferences(self.settings)
        assert preferences.error == ""
        return preferences


@pytest.fixture
def setup(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Setup:
    for name, folder in (("XDG_CONFIG_HOME", "config"), ("XDG_DATA_HOME", "data"), ("XDG_DATA_DIRS", "shared")):
        monkeypatch.setenv(name, str(tmp_path / folder))
    for name in ("K9S_CONFIG_DIR", "K9S_SKIN"):
        monkeypatch.delenv(name, raising=False)
    prepared = Setup(tmp_path)
    prepared.settings.parent.mkdir(parents=True)
    monkeypatch.setenv("GONDOLIER_CONFIG", str(prepared.settings))
    return prepared
