"""The script that gives a real machine a local repository of packages."""

from __future__ import annotations

from pathlib import Path

REPOSITORY = Path(__file__).with_name("repository.sh").read_text()
