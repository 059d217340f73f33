"""`.ci/long` records only what has passed, every test is in a tier, and `--no-skips` fails skips."""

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
TABLE = "".join(
    f"""
[{name}]
minutes = 1
command = "echo {name} $GONDOLIER_TEST_SEED $GONDOLIER_TEST_HISTORIES >>../ran; sh {name}.sh"
"""
    for name in ("conformance", "histories", "kills")
)
ROWS = ("conformance", "histories", "kills", "gate")
RENDERER = '#!/bin/sh\ngrep -v "^#" core/kubelet >"$3/conformance.txt"\n'
"""Stands in for `python -m tests.rendered FOLDER`."""


class Project:
    """A frozen repository with three long suites, which pass; `conformance` has a rendered text."""

    def __init__(self, directory: Path) -> None:
        self.root = directory / "project"
        files = {".ci/long.toml": TABLE, ".gitignore": ".venv", ".venv/bin/python": RENDERER, "core/kubelet": "--v=1\n"}
        for name, text in (files | {f"{suite}.sh": "[ ! -e ../broken-$0 ]" for suite in tomllib.loads(TABLE)}).items():
            self.write(name, text)
        for script in (".ci/setup", "tests/install"):
            self.write(script, "#!/bin/sh\n")
        self.write(".ci/run", "#!/bin/sh\necho gate >>../ran; [ ! -e ../broken-gate ]")
        self.write("pyproject.toml", 'project.version = "1.0"')
        for script in (".ci/setup", ".ci/run", ".venv/bin/python"):
            (self.root / script).chmod(0o755)
        shutil.copy(ROOT / ".ci/long", self.root / ".ci/long")
        self.git("init", "-q")
        self.freeze = self.commit("Begin")
        self.write(".ci/passed.json", json.dumps({"freeze": self.git("rev-parse", "HEAD"), "passes": {}}))

    @property
    def variables(self) -> dict[str, str]:
        return {"PATH": os.environ["PATH"], "HOME": str(self.root.with_name("home"))}

    def git(self, *words: str) -> str:
        command = ["git", "-c", "user.name=Ada", "-c", "user.email=ada@example.org", *words]
        return subprocess.check_output(command, cwd=self.root, env=self.variables, text=True).strip()

    def commit(self, message: str, file: str = "", text: str = "") -> str:
        """Commit everything, after writing the text or else the message to `file`; returns the commit as tables do."""
        if file:
            self.write(file, text or message)
        self.git("add", "--all")
        self.git("commit", "-q", "--allow-empty", "-m", message)
        return self.git("rev-parse", "HEAD")[:8]

    def write(self, name: str, text: str = "") -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def long(self, *arguments: str, status: int = 0) -> str:
        self.write("../ran")
        command = [sys.executable, str(self.root / ".ci/long"), *arguments]
        process = subprocess.run(command, env=self.variables, capture_output=True, text=True, check=False)
        assert process.returncode == status, process.stdout + process.stderr
        return process.stdout + process.stderr

    def ran(self, *arguments: str, status: int = 0) -> list[str]:
        """The suites that a command runs, each with its seed and count."""
        self.long(*arguments, status=status)
        return self.root.with_name("ran").read_text().splitlines()

    def due(self) -> list[str]:
        return [line.split()[0] for line in self.long("--due").splitlines()]

    def table(self, option: str, status: int = 0) -> dict[str, tuple[str, str]]:
        """The result and the commit of each row."""
        rows = self.long(option, status=status).partition("\nsuite ")[2].partition("\n\n")[0].splitlines()[1:]
        return {row[:22].strip(): (row[22:42].strip(), row[42:50].strip()) for row in rows}


@pytest.fixture
def project(tmp_path: Path) -> Project:
    if not shutil.which("git"):
        pytest.skip("needs git")
    return Project(tmp_path)


def test_a_suite_is_due_while_its_rendered_text_has_not_passed(project: Project) -> None:
    assert project.due() == ["conformance"]
    project.long("conformance")
    project.write("core/kubelet", "# A comment.\n--v=1\n")
    assert project.due() == []
    project.write("core/kubelet", "--v=2\n")
    assert project.due() == ["conformance"]


def test_a_release_goes_on_in_another_checkout(project: Project, tmp_path: Path) -> None:
    project.long("conformance", "kills")
    project.commit("Record passes")
    project.git("clone", "-q", ".", "../other/project")
    shutil.copytree(project.root / ".venv", tmp_path / "other/project/.venv")
    project.root = tmp_path / "other/project"
    assert project.ran("--release") == ["histories", "gate"]


def test_a_failure_takes_back_an_earlier_pass(project: Project) -> None:
    project.long("conformance")
    project.write("../broken-conformance.sh")
    project.long("conformance", status=1)
    assert project.due() == ["conformance"]


@pytest.mark.parametrize(("broken", "name"), [("broken-histories.sh", "histories"), ("broken-gate", "gate")])
def test_a_release_prints_one_table_and_resumes_without_a_commit(project: Project, broken: str, name: str) -> None:
    project.write(f"../{broken}")
    assert project.table("--release", 1) == dict.fromkeys(ROWS, ("passed", project.freeze)) | {name: ("failed", "")}
    project.root.with_name(broken).unlink()
    assert project.ran("--release") == [name]
    project.commit("Record passes")
    assert project.table("--release") == dict.fromkeys(ROWS, ("passed earlier", project.freeze))


@pytest.mark.parametrize(
    ("file", "message", "again"),
    [
        ("themes/dark.toml", "Add a comment", []),
        ("docs/page.md", "Reword a page", []),
        ("core/kubelet", "Change what reaches machines", ["conformance"]),
        ("core/runs", "Fix\n\nSuites: kills", ["kills"]),
        ("core/runs", "Fix\n\nsuites: kills,\nconformance\n\nMore words.", ["conformance", "kills"]),
        ("", "Repeat\n\nSuites: all", ["conformance", "histories", "kills"]),
    ],
)
def test_a_fix_repeats_the_gate_and_the_suites_that_it_names(
    project: Project, file: str, message: str, again: list[str]
) -> None:
    project.long("--release")
    fix = project.commit(message, file)
    assert project.ran("--release") == [*again, "gate"]
    commits = {name: commit for name, (_, commit) in project.table("--table").items()}
    assert commits == dict.fromkeys(ROWS, project.freeze) | dict.fromkeys([*again, "gate"], fix)


def test_a_fix_on_a_merged_branch_reopens_a_suite_that_passed_without_it(project: Project) -> None:
    project.commit("Record the freeze")
    project.git("switch", "-qc", "side")
    fix = project.commit("Fix\n\nSuites: kills", "core/runs")
    project.git("switch", "-q", "-")
    project.commit("Reword", "README.md")
    project.long("--release")
    project.commit("Record passes")
    project.git("merge", "-q", "--no-edit", "side")
    assert re.search(rf"kills +open +1  named by {fix}", project.long("--table", status=1))


def test_the_table_runs_nothing_and_lists_the_changes_of_code_that_name_no_suite(project: Project) -> None:
    unnamed = project.commit("Add a comment", "themes/dark.toml")
    project.commit("Fix\n\nSuites: kills", "core/runs")
    project.commit("Reword", "README.md")
    assert project.ran("--table", status=1) == []
    assert project.long("--release").endswith(f"named no suite:\n  {unnamed} Add a comment\n")


def test_an_unknown_name_stops_the_release_until_a_commit_corrects_it(project: Project) -> None:
    project.long("--release")
    fix = project.commit("Fix\n\nSuites: kils", "core/runs")
    assert f"{fix} Fix: no such suite: kils" in project.long("--table", status=1)
    assert project.ran("--release", status=1) == []
    project.commit(f"Correct the suites of {fix}\n\nSuites: kills")
    assert project.ran("--release") == ["kills", "gate"]


def test_a_new_version_needs_a_new_freeze_which_only_rendered_texts_outlive(project: Project) -> None:
    project.long("--release")
    project.commit("Begin 1.1", "pyproject.toml", 'project.version = "1.1"')
    assert "is that of version 1.0" in project.long("--release", status=1)
    project.long("--freeze")
    assert project.ran("--release") == ["histories", "kills", "gate"]


def test_a_pass_or_a_freeze_on_a_rewritten_commit_does_not_count(project: Project) -> None:
    project.commit("Fix", "core/runs")
    project.long("--release")
    project.git("commit", "-q", "--amend", "-m", "Another fix")
    assert project.ran("--release") == ["histories", "kills", "gate"]
    project.long("--freeze")
    project.git("commit", "-q", "--amend", "-m", "A third fix")
    assert "lacks the freeze" in project.long("--release", status=1)


def test_a_pass_outlives_a_new_duration_but_not_a_new_command(project: Project) -> None:
    project.long("--release")
    table = TABLE.replace("minutes = 1", "minutes = 2").replace("sh kills.sh", "sh -e kills.sh")
    project.commit("Change the table", ".ci/long.toml", table)
    assert project.ran("--release") == ["kills", "gate"]


@pytest.mark.parametrize("file", ["kills.sh", "core/new"])
def test_uncommitted_code_is_tested_but_neither_recorded_nor_released(project: Project, file: str) -> None:
    project.write(file, "true")
    assert project.table("kills") == {"kills": ("passed, unrecorded", "")}
    assert file in project.long("--freeze", status=1)
    assert project.ran("--release", status=1) == []
    project.commit("Fix")
    assert "kills" in project.ran("--release")


def test_code_that_changes_during_a_run_is_not_recorded(project: Project) -> None:
    project.commit("Disturb", "conformance.sh", "echo changed >core/kubelet")
    assert "changed meanwhile" in project.long("conformance", status=1)
    project.write("core/kubelet", "--v=1\n")
    assert project.due() == ["conformance"]


def test_the_recorded_passes_are_those_of_suites_and_name_whole_commits() -> None:
    recorded = json.loads((ROOT / ".ci/passed.json").read_text())
    assert recorded["passes"].keys() <= {"gate", *tomllib.loads((ROOT / ".ci/long.toml").read_text())}
    commits = [recorded["freeze"], *(row["commit"] for row in recorded["passes"].values())]
    assert all(re.fullmatch("[0-9a-f]{40}", commit) for commit in commits)


def test_histories_take_a_count_and_a_seed_and_fewer_do_not_count_for_a_release(project: Project) -> None:
    assert project.ran("histories", "--count", "2", "--seed", "night") == ["histories night 2"]
    assert "histories" in project.ran("--release")


def test_the_suites_are_listed_for_the_nightly_workflow(project: Project) -> None:
    assert json.loads(project.long("--list")) == ["conformance", "histories", "kills"]


@pytest.mark.parametrize(
    "words", ["", "kills motor", "kills --count 2", "histories --count 0", "--release --count 2", "--due kills"]
)
def test_a_mistake_is_refused_before_any_suite_runs(project: Project, words: str) -> None:
    assert project.ran(*words.split(), status=2) == []


def test_every_test_is_in_a_suite_whose_paths_exist() -> None:
    suites = [suite for suite in tomllib.loads((ROOT / ".ci/long.toml").read_text()).values() if "tests" in suite]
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
    for name in (".ci/setup", ".ci/long", ".venv/bin/python", "tests/run", "bin/python3"):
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
