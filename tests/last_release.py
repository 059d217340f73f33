"""The code of the last release, from Git."""

from __future__ import annotations

import io
import subprocess
import tomllib
from pathlib import Path

import pytest

from core.support.tar import tarfile

COMMIT = "5b51b0e8"


def unpack_last_release(directory: Path, commit: str = COMMIT) -> dict[str, str]:
    """Returns the variables with which a new interpreter runs it."""
    archive = subprocess.run(
        ["git", "archive", commit], cwd=Path(__file__).parents[1], capture_output=True, check=False
    )
    if archive.returncode:
        pytest.skip(f"the history of this checkout lacks {commit}")
    with tarfile.open(fileobj=io.BytesIO(archive.stdout)) as files:
        files.extractall(directory, filter="tar")
    _write_metadata(directory)
    return {"PYTHONPATH": str(directory), "PYTHONSAFEPATH": "1"}


def version_in(directory: Path) -> str:
    return str(tomllib.loads((directory / "pyproject.toml").read_text())["project"]["version"])


def _write_metadata(directory: Path) -> None:
    """Without it, the release would name the version of this checkout as its own."""
    (folder := directory / "gondolier.dist-info").mkdir()
    (folder / "METADATA").write_text(f"Metadata-Version: 2.1\nName: gondolier\nVersion: {version_in(directory)}\n")
