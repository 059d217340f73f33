"""Runs Gondolier's command line with the home and the clouds.yaml of the current test."""

from __future__ import annotations

import json
import subprocess
import sys
from typing import Any


def gondolier(*arguments: str) -> subprocess.CompletedProcess[str]:
    """Run the command line with the test's home."""
    return subprocess.run([sys.executable, "-m", "core", *arguments], capture_output=True, text=True, check=False)


def list_orphans(*arguments: str) -> list[dict[str, Any]]:
    completed = gondolier("orphans", "--cloud", "testbed", "--json", *arguments)
    assert completed.returncode == 0, completed.stderr
    orphans: list[dict[str, Any]] = json.loads(completed.stdout)
    return orphans
