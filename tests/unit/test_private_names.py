"""`core` uses libraries through their public names; the one undocumented function is in one module."""

from __future__ import annotations

import asyncio
import json
import re
import subprocess
import sys
from pathlib import Path

from core.support.racing import staggered_race

_ROOT = Path(__file__).parents[2]
_SOURCES = ("core", "gondolier.py")

_OWN_NAMES = {"_made_by", "_session", "_row"}
"""Private names of the project's own classes that are used from outside an instance."""


def _files_with(pattern: str) -> set[str]:
    files = [*(_ROOT / "core").rglob("*.py"), _ROOT / "gondolier.py"]
    return {str(file.relative_to(_ROOT)) for file in files if re.search(pattern, file.read_text(encoding="utf-8"))}


def test_no_private_name_of_a_library_is_used() -> None:
    rules = ("--isolated", "--no-cache", "--ignore-noqa", "--preview", "--select", "SLF001,PLC2701")
    command = [sys.executable, "-m", "ruff", "check", *rules, "--output-format", "json", *_SOURCES]
    findings = json.loads(subprocess.run(command, cwd=_ROOT, capture_output=True, check=False).stdout)
    assert {finding["message"].split("`")[1] for finding in findings} == _OWN_NAMES


def test_no_private_module_or_attribute_is_reached_in_a_way_that_ruff_misses() -> None:
    assert _files_with(r"(?m)^\s*(from|import) (?!core\.)[\w.]*\b_[a-z]|\b[gs]etattr\([^,]+, \"_[a-z]") == set()


def test_no_module_is_put_into_the_import_cache() -> None:
    assert _files_with(r"sys\.modules(\[.+\] = |\.(setdefault|update)\()") == set()


def test_one_module_imports_the_undocumented_part_of_asyncio() -> None:
    assert _files_with(r"asyncio\.staggered") == {"core/support/racing.py"}


async def test_a_staggered_race_passes_over_attempts_that_fail_or_hang() -> None:
    error = OSError("refused")

    async def fail() -> str:
        raise error

    async def hang() -> str:
        await asyncio.Event().wait()
        return "never"

    async def answer() -> str:
        return "third"

    winner, index, errors = await staggered_race([fail, hang, answer], 0.001)
    assert (winner, index, errors[0]) == ("third", 2, error)
    assert await staggered_race([fail], 0.001) == (None, None, [error])
