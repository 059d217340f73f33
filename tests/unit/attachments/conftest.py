"""A user's folder and an empty home."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from core.store.store import Store
from tests.unit.attachments.project import Project


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Project]:
    monkeypatch.setenv("GONDOLIER_CONFIG", str(tmp_path / "config.toml"))
    with Store(tmp_path / "home", caller="ada") as store:
        yield Project(tmp_path / "project", store)
