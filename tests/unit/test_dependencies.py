"""Users get the tested versions of libraries, and a library whose internals are used has an upper bound."""

from __future__ import annotations

import re
import tomllib
from collections.abc import Iterable
from importlib import metadata

import pytest
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name
from packaging.version import Version

from tests.manual.pages import PAGES, ROOT, section, table_rows

PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
DEPENDENCIES = [Requirement(line) for line in PROJECT["dependencies"]]
TOOLS = [Requirement(line) for line in PROJECT["optional-dependencies"]["test"]]
PINS = {
    canonicalize_name(name): Version(version)
    for name, version in re.findall(r"(?m)^([\w.-]+)==([^;\s]+)", (ROOT / "requirements.txt").read_text())
}
INTERNALS = table_rows(section("INTERNALS.md", "Libraries"), "Module")


def pin_of(name: str) -> Version:
    return PINS[canonicalize_name(name)]


def needed_by(requirements: Iterable[Requirement], extras: Iterable[str] = ()) -> set[str]:
    """The libraries that pip installs for these requirements on this computer, by the installed metadata."""
    names: set[str] = set()
    for requirement in requirements:
        if not requirement.marker or any(requirement.marker.evaluate({"extra": extra}) for extra in ("", *extras)):
            further = map(Requirement, metadata.requires(requirement.name) or ())
            names |= {canonicalize_name(requirement.name), *needed_by(further, requirement.extras)}
    return names


def test_each_range_contains_the_tested_version() -> None:
    assert [str(wanted) for wanted in (*DEPENDENCIES, *TOOLS) if pin_of(wanted.name) not in wanted.specifier] == []


def test_every_library_that_an_installation_brings_is_pinned() -> None:
    installed = {name: Version(metadata.version(name)) for name in needed_by(DEPENDENCIES)}
    if any(PINS.get(canonicalize_name(name), version) != version for name, version in installed.items()):
        pytest.skip("not applicable: other versions are installed, which may need other libraries")
    # pbr asks for setuptools to build packages with; a venv of Python 3.11 comes with its own.
    assert installed.keys() - PINS.keys() <= {"setuptools"}


@pytest.mark.parametrize("library", sorted({library for _, library, *_ in INTERNALS} - {"Python"}))
def test_a_library_whose_internals_are_used_is_bounded_to_the_tested_minor_version(library: str) -> None:
    (requirement,) = (requirement for requirement in DEPENDENCIES if requirement.name == library)
    tested = pin_of(library)
    assert f"<{tested.major}.{tested.minor + 1}" in map(str, requirement.specifier)


def test_the_tables_of_internals_name_modules_that_exist() -> None:
    modules = [module for cell, *_ in INTERNALS for module in re.findall(r"`(.+?)`", cell)]
    assert "core/machines/ssh/ignored_packets.py" in modules
    assert [module for module in modules if not (ROOT / module).is_file()] == []


def test_every_installation_in_the_manual_takes_the_tested_versions() -> None:
    commands = [(page, words) for page, text in PAGES.items() for words in re.findall(r"pip3? install [^&`\n]*", text)]
    assert "README.md" in dict(commands)
    assert [(page, words) for page, words in commands if " -c requirements.txt " not in words] == []
