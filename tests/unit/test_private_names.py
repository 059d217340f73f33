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


def _files_with(pattern: str) -> set[str]:
    files = [*(_ROOT / "core").rglob("*.py"), _ROOT / "gondolier.py"]
    return {str(file.relative_to(_ROOT)) for file in files if re.search(pattern, file.read_text(encoding="utf-8"))}


def _foreign_private_names(*sources: Path) -> set[str]:
    """The private names that are imported or used on another object, and that the using package does not define."""
    rules = ("--isolated", "--no-cache", "--ignore-noqa", "--preview", "--select", "SLF001,PLC2701")
    command = [sys.executable, "-m", "ruff", "check", *rules, "--output-format", "json", *map(str, sources)]
    findings = json.loads(subprocess.run(command, cwd=_ROOT, capture_output=True, check=False).stdout)
    uses = {(Path(finding["filename"]), finding["message"].split("`")[1]) for finding in findings}
    return {f"{file.name}: {name}" for file, name in uses if not _is_defined_in(file.parent, name)}


def _is_defined_in(package: Path, name: str) -> bool:
    definition = re.compile(rf"(?m)\bdef {name}\(|^    {name}: ")
    return any(definition.search(file.read_text(encoding="utf-8")) for file in package.glob("*.py"))


def test_no_private_name_of_a_library_is_used() -> None:
    assert _foreign_private_names(_ROOT / "core", _ROOT / "gondolier.py") == set()


def test_a_private_name_of_a_library_would_be_noticed(tmp_path: Path) -> None:
    (tmp_path / "sample.py").write_text("def tune(pool):\n    pool.connector._ssl = None  # noqa\n")
    assert _foreign_private_names(tmp_path) == {"sample.py: _ssl"}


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
