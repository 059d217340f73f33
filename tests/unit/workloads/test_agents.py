"""Programs for Docker hosts have no unusual requirements."""

from __future__ import annotations

import ast
import sys
from pathlib import Path

import pytest

from core.environment.docker_hosts.engine import liveness_state
from core.workloads.docker import agent

PROGRAMS = [path for path in sorted(Path(agent.__file__).parent.glob("*.py")) if path.name != "__init__.py"]
OLDEST = (3, 9)
"""Debian 11's Python."""


@pytest.mark.parametrize("path", PROGRAMS, ids=lambda program: program.name)
def test_programs_are_single_files_for_old_pythons(path: Path) -> None:
    tree = ast.parse(path.read_text(encoding="utf-8"), feature_version=OLDEST)
    imported = {alias.name for node in ast.walk(tree) if isinstance(node, ast.Import) for alias in node.names}
    imported |= {node.module or "" for node in ast.walk(tree) if isinstance(node, ast.ImportFrom)}
    assert {name.partition(".")[0] for name in imported} <= sys.stdlib_module_names


def test_the_service_is_restarted_when_its_files_change() -> None:
    state = liveness_state()
    assert {path for unit in state.units for path in unit.reads} == {file.path for file in state.files}
