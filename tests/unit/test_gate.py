"""`.ci/long` releases only a commit that has passed, every test is in a tier, and `--no-skips` fails skips."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest
import yaml

from tests import tiers

ROOT = Path(__file__).parents[2]
DEFAULT_FOLDERS = tomllib.loads((ROOT / "pyproject.toml").read_text())["tool"]["pytest"]["ini_options"]["testpaths"]
SUITES = tomllib.loads((ROOT / ".ci/long.toml").read_text())
RELEASE = [
    "gate",
    "default",
    "formats",
    "last-release",
    "tutorial",
    "restore",
    "scheduled-backups",
    "conformance",
    "histories",
]
COMMIT = "git -c user.name=Ada -c user.email=ada@example.org commit -q --allow-empty -m Change"
TABLE = "".join(
    f"""
[{name}]
shows = "what {name} shows"
minutes = 1
command = "echo {name} $GONDOLIER_TEST_SEED $GONDOLIER_TEST_HISTORIES >>../ran; sh ../{name}.sh"
"""
    for name in (*RELEASE, "kills")
)


class Project:
    """A repository whose long suites are scripts beside it, which pass."""

    def __init__(self, directory):
        self.root = directory / "project"
        self.variables = {"PATH": os.environ["PATH"], "HOME": str(directory / "home")}
        self.write(".ci/long.toml", TABLE)
        for script in (".ci/setup", "tests/install", *(f"../{name}.sh" for name in tomllib.loads(TABLE))):
            self.write(script, "#!/bin/sh\n").chmod(0o755)
        shutil.copy(ROOT / ".ci/long", self.root / ".ci")
        subprocess.run(
            f"git init -q && git add . && {COMMIT}", shell=True, cwd=self.root, env=self.variables, check=True
        )

    def write(self, name, text=""):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)
        return self.root / name

    def long(self, *arguments, status=0):
        self.write("../ran")
        command = [sys.executable, str(self.root / ".ci/long"), *arguments]
        process = subprocess.run(command, env=self.variables, capture_output=True, text=True, check=False)
        assert process.returncode == status, process.stdout + process.stderr
        return process.stdout + process.stderr

    def ran(self):
        """The suites that the last command ran, each with its seed and count."""
        return self.root.with_name("ran").read_text().splitlines()


@pytest.fixture
def project(tmp_path):
    if not shutil.which("git"):
        pytest.skip("needs git")
    return Project(tmp_path)


def test_a_release_passes_its_list_with_twenty_histories(project):
    assert re.search("[0-9a-f]{40} can be released", project.long("--release"))
    assert project.ran() == [f"{name} 20" for name in RELEASE]


def test_a_release_takes_at_most_five_hours():
    minutes = {name: SUITES[name]["minutes"] for name in RELEASE} | {"histories": SUITES["histories"]["minutes"] / 10}
    assert sum(minutes.values()) <= 5 * 60


def test_a_failure_stops_the_release_but_not_the_other_suites(project):
    project.write("../restore.sh", "false")
    output = project.long("--release", status=1)
    assert re.findall(r"(?m)^(\S+) +FAILED", output) == ["restore"] and "can be released" not in output
    assert len(project.ran()) == len(RELEASE)


def test_uncommitted_files_are_tested_but_not_released(project):
    project.write("core/new")
    project.long("kills")
    assert "core/" in project.long("--release", status=1) and project.ran() == []


@pytest.mark.parametrize("change", ["echo >>tests/install", COMMIT])
def test_a_checkout_that_changes_during_the_run_is_not_released(project, change):
    project.write("../tutorial.sh", change)
    assert "can be released" not in project.long("--release", status=1)


def test_histories_take_a_count_and_a_seed(project):
    project.long("histories", "--count", "2", "--seed", "night")
    assert project.ran() == ["histories night 2"]


def test_the_suites_are_listed_for_people_and_for_the_nightly_workflow(project):
    assert re.search(r"(?m)^kills +1  what kills shows$", project.long()) and project.ran() == []
    assert json.loads(project.long("--json")) == [*RELEASE, "kills"]


@pytest.mark.parametrize(
    "words", ["kills motor", "kills --count 2", "histories --count 0", "--release --count 2", "--release kills"]
)
def test_a_mistake_is_refused_before_any_suite_runs(project, words):
    project.long(*words.split(), status=2)
    assert project.ran() == []


def test_every_test_is_in_a_suite_whose_paths_exist() -> None:
    suites = [suite for suite in SUITES.values() if "tests" in suite]
    assert [path for suite in suites for path in suite["tests"] if not (ROOT / path).exists()] == []
    long = [path for suite in suites if "-m long" in suite.get("options", "-m long") for path in suite["tests"]]
    others = [path for suite in suites if "-m" not in suite.get("options", "-m long") for path in suite["tests"]]
    marker = "pytest.mark." + "long"
    for file in (ROOT / "tests").rglob("test_*.py"):
        lines = [line for line in file.read_text().splitlines() if marker in line]
        assert not lines or is_below(file, long), f"no suite has the long tests of {file}"
        is_all_long = any(line.startswith("pytestmark") for line in lines)
        assert is_all_long or is_below(file, [*DEFAULT_FOLDERS, *others, "tests/downloads"]), f"no suite has {file}"


def is_below(file: Path, paths: list[str]) -> bool:
    return any(file.is_relative_to(ROOT / path) for path in paths)


def test_each_entry_of_the_tiers_names_default_tests_once() -> None:
    assert len(tiers.TIERS) == sum(map(len, tiers.TABLE.values()))
    assert [folder for folder in DEFAULT_FOLDERS if tiers.tier_of(folder) is None] == []
    for path, _, test in (entry.partition("::") for entry in tiers.TIERS):
        assert (ROOT / path).exists() and is_below(ROOT / path, DEFAULT_FOLDERS), path
        assert not test or f"def {test}(" in (ROOT / path).read_text(), test


@pytest.mark.parametrize(
    ("test", "tier"),
    [
        ("tests/simulator/new/test_it.py::test_it", "all"),
        ("tests/simulator/etcd/test_it.py::TestIt::test_it[a/b]", "quick"),
        ("tests/simulator/etcd_new/test_it.py::test_it", "all"),
        ("tests/unit/test_started_anywhere.py::test_the_console_opens_in_every_terminal[gondolier-named0]", "gate"),
    ],
)
def test_the_most_specific_entry_decides_the_tier(test: str, tier: str) -> None:
    assert tiers.tier_of(test) == tier


def test_the_gates_budgets_make_half_an_hour_and_the_workflow_has_its_parts() -> None:
    tables = re.findall(r"declare -A (.*)", (ROOT / ".ci/run").read_text())
    budgets, extra = (dict(re.findall(r"\[(\w+)\]=(\d+)", table)) for table in tables)
    assert sum(map(int, budgets.values())) == sum(map(int, extra.values())) == 30 * 60
    workflow = yaml.safe_load((ROOT / ".github/workflows/gate.yml").read_text())
    assert ["setup", *workflow["jobs"]["gate"]["strategy"]["matrix"]["part"]] == list(budgets)


@pytest.mark.parametrize(("failing", "status"), [("nothing", 0), ("--tier", 1), ("test_story", 1), ("tests/run", 1)])
def test_the_gate_runs_every_part_and_fails_if_one_does(tmp_path: Path, failing: str, status: int) -> None:
    for name in (".ci/setup", ".venv/bin/python", "tests/run", "bin/python3"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(f'#!/bin/sh\ncase "{name} $*" in *{failing}*) exit 1 ;; esac\n')
        (tmp_path / name).chmod(0o755)
    script = shutil.copy(ROOT / ".ci/run", tmp_path / ".ci")
    variables = {"PATH": f"{tmp_path}/bin:{os.environ['PATH']}", "HOME": str(tmp_path)}
    process = subprocess.run([script], env=variables, capture_output=True, text=True, check=False)
    rows = re.findall(r"(?m)^(\w+) +(passed|FAILED) +\d+ +(\d+)$", process.stdout)
    assert (process.returncode, len(rows), rows[-1][2]) == (status, 6, "3600"), process.stdout + process.stderr
    assert [result for _, result, _ in rows].count("FAILED") == 2 * status


def test_pythons_fails_without_another_minor_version(tmp_path: Path) -> None:
    (tmp_path / "tests").mkdir()
    shutil.copy(ROOT / "tests/pythons", tmp_path / "tests")
    (tmp_path / ".venv/bin").mkdir(parents=True)
    (tmp_path / ".venv/bin/python").symlink_to(sys.executable)
    (tmp_path / "dirname").symlink_to(str(shutil.which("dirname")))
    variables = {"PATH": str(tmp_path), "HOME": str(tmp_path)}
    process = subprocess.run(["/bin/sh", tmp_path / "tests/pythons"], env=variables, capture_output=True, check=False)
    assert (process.returncode, b"no other minor version" in process.stderr) == (1, True)


@pytest.mark.parametrize(
    ("source", "status"),
    [
        ("def test_it(): pytest.skip('needs helm')", 1),
        ("@pytest.mark.skipif(True, reason='needs helm')\ndef test_it(): pass", 1),
        ("pytest.skip('needs helm', allow_module_level=True)", 2),
        ("def test_it(): pytest.skip('not applicable: needs helm')\ndef test_other(): pass", 0),
        ("def test_it(): pytest.skip('not applicable: needs helm')", 5),
    ],
)
def test_a_skip_for_want_of_something_fails_and_so_does_a_run_without_a_pass(
    tmp_path: Path, source: str, status: int
) -> None:
    (tmp_path / "test_it.py").write_text(f"import pytest\n{source}\n")
    command = [sys.executable, "-m", "pytest", "-p", "tests.skips", "--no-skips", "-rs"]
    variables = os.environ | {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    process = subprocess.run(command, cwd=tmp_path, env=variables, capture_output=True, text=True, check=False)
    assert process.returncode == status, process.stdout
    assert "needs helm" in process.stdout
