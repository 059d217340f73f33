"""The rules of the source's layout that import-linter does not check."""

from __future__ import annotations

import ast
import re
from collections import defaultdict
from pathlib import Path

from tests.unit.source_files import ROOT, sources

MOST_MODULES = 30
MOST_LINES = 399
VAGUE_NAMES = {"found", "one", "it", "thing", "made", "given", "said", "told"}
TEST_IMPORT = re.compile(
    r"\btests(\.\w+)*\.test_\w|\bfrom \.[\w.]*\btest_|\bfrom (tests\b|\.)[\w.]* import (\([\w\s,]*|[\w ,]*)\btest_"
)
"""An import of a `test_*` module, also in a string: a program for `python -c`, a name for `python -m`, a plug-in."""


def packages() -> list[Path]:
    return [file.parent for file in sources() if file.name == "__init__.py"]


def dotted(package: Path) -> str:
    return ".".join(package.relative_to(ROOT).parts)


def variables(file: Path) -> set[str]:
    """The parameters and local variables of a file's functions."""
    functions = (
        node for node in ast.walk(ast.parse(file.read_bytes())) if hasattr(node, "args") and hasattr(node, "body")
    )
    nodes = [node for function in functions for node in ast.walk(function)]
    assigned = {node.id for node in nodes if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)}
    return assigned | {node.arg for node in nodes if isinstance(node, ast.arg)}


def test_no_package_has_more_than_thirty_modules() -> None:
    sizes = {dotted(package): len(list(package.glob("*.py"))) - 1 for package in packages()}
    assert {package: size for package, size in sizes.items() if size > MOST_MODULES} == {}


def test_each_source_file_has_fewer_than_400_lines() -> None:
    files = (file for top in ("core", "tui") for file in (ROOT / top).rglob("*.py"))
    sizes = {str(file.relative_to(ROOT)): len(file.read_bytes().splitlines()) for file in files}
    assert {file: size for file, size in sizes.items() if size > MOST_LINES} == {}


def test_each_package_says_in_two_sentences_what_lives_there() -> None:
    docstrings = {
        dotted(path): ast.get_docstring(ast.parse((path / "__init__.py").read_bytes())) for path in packages()
    }
    assert [package for package, text in docstrings.items() if len(re.findall(r"\.(\s|$)", text or "")) < 2] == []


def test_a_variable_says_what_it_holds() -> None:
    vague = {str(file.relative_to(ROOT)): names for file in sources() if (names := variables(file) & VAGUE_NAMES)}
    assert vague == {}


def test_no_file_imports_a_test_module() -> None:
    """What tests share belongs in a module beside them, or in a conftest.py."""
    files = (ROOT / "tests").rglob("*.py")
    assert [str(file.relative_to(ROOT)) for file in files if TEST_IMPORT.search(file.read_text("utf-8"))] == []


def test_each_way_to_import_a_test_module_is_noticed() -> None:
    ways = (
        "from tests.a.{} import c",
        "from tests import (\n{},\n)",
        "from . import {}",
        "from .{} import c",
        "tests.{}",
    )
    assert [way for way in ways if not TEST_IMPORT.search(way.format("test_b"))] == []
    assert not TEST_IMPORT.search("from tests.a import b\nfrom aiohttp.test_utils import TestServer")


def test_no_two_public_classes_of_a_package_share_a_name() -> None:
    places = defaultdict(list)
    for file in sources():
        top = file.relative_to(ROOT).parts[: 2 if file.is_relative_to(ROOT / "core") else 1]
        for name in re.findall(r"(?m)^class ([A-Z]\w*)", file.read_text(encoding="utf-8")):
            places[(*top, name)].append(file.name)
    assert {name: files for name, files in places.items() if len(files) > 1} == {}
