"""A backup with the volumes of two Docker hosts is restored while both run."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest
from click.testing import CliRunner

from core.cli.main import main
from core.store import sealed
from core.store.store import Store
from tests.consent import accepting
from tests.simulator.applications.documents import application, document, host
from tests.simulator.lab import Lab
from tests.simulator.volumes.backed_up_data import DATA
from tests.simulator.volumes.container_shell import in_container

HOSTS = ("blue", "red")
DOCUMENT = document(*(host(application("store", volumes=DATA)) | {"name": name} for name in HOSTS))


def run(home: Path, *words: str | Path) -> None:
    environ = {"GONDOLIER_HOME": str(home), "GONDOLIER_PASSPHRASE": "open sesame"}
    done = CliRunner().invoke(main, list(map(str, words)), env=environ, catch_exceptions=False)
    assert done.exit_code == 0, done.output


def on_both(home: Path, script: str) -> list[str]:
    with Store(home) as store:
        return [asyncio.run(in_container(Lab(home, store), "store", script.format(name), name)) for name in HOSTS]


def test_each_host_gets_its_data_back(home: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sealed, "_WORK", 2)
    on_both(home, "echo saved on {} > /data/f")
    run(home, "backup", "lab", tmp_path / "lab.backup", "--volumes")
    on_both(home, "echo later > /data/f")
    accepting(run, home, "restore", tmp_path / "lab.backup", "--yes")
    assert on_both(home, "cat /data/f") == ["saved on blue\n", "saved on red\n"]
