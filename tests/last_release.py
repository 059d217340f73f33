"""The code of the last release, from Git."""

from __future__ import annotations

import io
import subprocess
from pathlib import Path

import pytest

from core.support.tar import tarfile

COMMIT = "a26bdbe5"


def unpack_last_release(directory: Path, commit: str = COMMIT) -> dict[str, str]:
    """Returns the variables with which a new interpreter runs it."""
    archive = subprocess.run(
        ["git", "archive", commit], cwd=Path(__file__).parents[1], capture_output=True, check=False
    )
    if archive.returncode:
        pytest.skip(f"the history of this checkout lacks {commit}")
    with tarfile.open(fileobj=io.BytesIO(archive.stdout)) as files:
        files.extractall(directory, filter="tar")
    return {"PYTHONPATH": str(directory), "PYTHONSAFEPATH": "1"}
