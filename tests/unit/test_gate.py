"""`.ci/long` records only what has passed, every long test is in one of its suites, and `--no-skips` fails skips."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
TABLE = """
[engine]
minutes = 1
packages = ["core/engine"]
tests = ["tests/engine.sh"]
command = "sh tests/engine.sh"
"""


class Project:
    """A repository with one package and one long suite, which passes."""

    def __init__(self, root: Path) -> None:
        self.root = root
        files = {".ci/long.toml": TABLE, "core/engine/run.py": "", "tests/engine.sh": "[ ! -e broken ]"}
        for name, text in (files | {".gitignore": "*.pyc"}).items():
            self.write(name, text)
        shutil.copy(ROOT / ".ci/long", root / ".ci/long")
        subprocess.run(["git", "init", "-q"], cwd=root, check=True)
        subprocess.run(["git", "add", "."], cwd=root, check=True)

    def write(self, name: str, text: str = "") -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def long(self, *arguments: str, status: int = 0) -> str:
        command = [sys.executable, str(self.root / ".ci/long"), *arguments]
        process = subprocess.run(command, capture_output=True, text=True, check=False)
        assert process.returncode == status, process.stdout + process.stderr
        return process.stdout + process.stderr


@pytest.fixture
def project(tmp_path: Path) -> Project:
    if not shutil.which("git"):
        pytest.skip("needs git")
    return Project(tmp_path)


def test_a_suite_is_due_until_it_has_passed(project: Project) -> None:
    assert "no pass is recorded" in project.long("--due")
    project.long("engine")
    assert project.long("--due") == ""


@pytest.mark.parametrize(
    ("file", "changed"),
    [
        ("core/engine/run.py", "core/engine"),
        ("core/engine/new/module.py", "core/engine"),
        ("tests/engine.sh", "tests/engine.sh"),
        ("core/engine/run.pyc", ""),
        ("core/engineering/run.py", ""),
    ],
)
def test_a_suite_is_due_again_when_what_it_covers_changes(project: Project, file: str, changed: str) -> None:
    project.long("engine")
    project.write(file, "changed")
    assert project.long("--due").split() == (["engine", "1", "min", "changed:", changed] if changed else [])


def test_a_failure_takes_back_an_earlier_pass(project: Project) -> None:
    project.long("engine")
    project.write("broken")
    assert "engine failed" in project.long("engine", status=1)
    assert "no pass is recorded" in project.long("--due")


def test_code_that_changes_during_a_run_is_not_recorded(project: Project) -> None:
    project.write("tests/engine.sh", "echo changed >core/engine/run.py")
    assert "changed during the run" in project.long("engine", status=1)
    assert "no pass is recorded" in project.long("--due")


@pytest.mark.parametrize("argument", ["--due", "engine"])
def test_a_package_that_has_moved_is_an_error(project: Project, argument: str) -> None:
    (project.root / "core/engine").rename(project.root / "core/motor")
    assert "core/engine does not exist" in project.long(argument, status=1)


def test_a_file_is_not_a_package(project: Project) -> None:
    project.write(".ci/long.toml", TABLE.replace("core/engine", "core/engine/run.py"))
    assert "core/engine/run.py is a file" in project.long("--due", status=1)


def test_an_unknown_suite_is_refused_before_any_runs(project: Project) -> None:
    assert "no such suite: motor" in project.long("engine", "motor", status=2)
    assert project.long("--due") != ""


def test_every_long_test_is_in_a_suite_whose_paths_exist() -> None:
    suites = tomllib.loads((ROOT / ".ci/long.toml").read_text()).values()
    paths = [path for suite in suites for path in suite["packages"] + suite["tests"]]
    assert [path for path in paths if not (ROOT / path).exists()] == []
    running = [suite for suite in suites if "command" not in suite and "-m long" in suite.get("options", "-m long")]
    covered = [ROOT / path for suite in running for path in suite["tests"]]
    marked = [file for file in (ROOT / "tests").rglob("test_*.py") if "pytest.mark." + "long" in file.read_text()]
    assert marked
    assert [file for file in marked if not any(map(file.is_relative_to, covered))] == []


@pytest.mark.parametrize(
    ("source", "status"),
    [
        ("def test_it(): pytest.skip('needs helm')", 1),
        ("@pytest.mark.skipif(True, reason='needs helm')\ndef test_it(): pass", 1),
        ("pytest.skip('needs helm', allow_module_level=True)", 2),
        ("def test_it(): pytest.skip('not applicable: needs helm')", 0),
    ],
)
def test_a_skip_for_want_of_something_fails(tmp_path: Path, source: str, status: int) -> None:
    (tmp_path / "test_it.py").write_text(f"import pytest\n{source}\n")
    command = [sys.executable, "-m", "pytest", "-p", "tests.skips", "--no-skips", "-rs"]
    variables = os.environ | {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    process = subprocess.run(command, cwd=tmp_path, env=variables, capture_output=True, text=True, check=False)
    assert process.returncode == status, process.stdout
    assert "needs helm" in process.stdout
