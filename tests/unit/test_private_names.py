"""`core` uses libraries through their public names; each of the two exceptions is in one module."""

from __future__ import annotations

import ast
import asyncio
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path

from openstack.config import OpenStackConfig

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


def _private_members(definition: ast.ClassDef) -> set[str]:
    names = {node.name for node in definition.body if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)}
    names |= {ast.unparse(node.target) for node in definition.body if isinstance(node, ast.AnnAssign)}
    names |= {ast.unparse(node.targets[0]) for node in definition.body if isinstance(node, ast.Assign)}
    return {name for name in names if re.match("_[a-zA-Z]", name)}


def _overrides(root: Path, package: str) -> Iterator[str]:
    """The private members that a class of the package defines, and that a base class from elsewhere has."""
    for file in (root / package).rglob("*.py"):
        module = ".".join(file.relative_to(root).with_suffix("").parts).removesuffix(".__init__")
        for node in ast.parse(file.read_bytes()).body:
            if isinstance(node, ast.ClassDef) and node.bases and (names := _private_members(node)):
                bases = getattr(import_module(module), node.name).__mro__
                foreign = {name for base in bases if base.__module__.split(".")[0] != package for name in vars(base)}
                yield from (f"{module}.{node.name}.{name}" for name in names & foreign)


def test_one_class_overrides_a_private_name_of_a_library() -> None:
    assert set(_overrides(_ROOT, "core")) == {
        "core.providers.openstack.client.configuration._Reader._load_yaml_json_file"
    }


def test_openstacksdk_reads_its_files_with_the_overridden_method(tmp_path: Path) -> None:
    asked: list[str] = []

    class Reader(OpenStackConfig):
        def _load_yaml_json_file(self, filelist: list[str]) -> tuple[str, dict[str, object]]:
            asked.extend(filelist)
            return filelist[0], {"clouds": {"mine": {"auth": {}}}}

    clouds, secure = str(tmp_path / "clouds.yaml"), str(tmp_path / "secure.yaml")
    reader = Reader(config_files=[clouds], secure_files=[secure], load_envvars=False)
    assert {clouds, secure} <= set(asked)
    assert "mine" in reader.get_cloud_names()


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
