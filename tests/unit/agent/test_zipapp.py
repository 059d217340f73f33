"""The agent is one reproducible file, in which each subcommand needs only the standard library."""

import ast
import io
import subprocess
import zipfile

import pytest

from core.agent.main import PATH, SUBCOMMANDS
from core.machines import agent
from core.machines.difference import diff
from core.machines.observed import Facts
from tests.agent import agent_in


@pytest.mark.parametrize("subcommand", SUBCOMMANDS)
def test_a_subcommand_loads_exactly_the_modules_whose_changes_restart_it(tmp_path, subcommand):
    python, flags, file = agent_in(tmp_path)
    module, _, function = SUBCOMMANDS[subcommand].partition(":")
    loaded = "(each.__file__ for name, each in sys.modules.items() if name.startswith('core.'))"
    program = f"import sys; sys.path.insert(0, {file!r}); from {module} import {function}; print(*{loaded})"
    paths = subprocess.check_output([python, flags, "-c", program], text=True).split()
    assert {path.removeprefix(f"{file}/") for path in paths if "__init__" not in path} == agent._imported_by(module)


def test_no_module_of_the_agent_is_imported_late_and_packages_have_no_code():
    for name, source in agent._modules().items():
        tree = ast.parse(source, feature_version=(3, 10))
        late = (node for node in ast.walk(tree) if isinstance(node, ast.ImportFrom) and node not in tree.body)
        assert [node.module for node in late if node.module.startswith("core")] == [], name
        assert "__init__" not in name or len(tree.body) == 1, name


def test_a_unit_restarts_only_for_its_own_code(monkeypatch):
    services = ("gateway", "duties", "backups", "jobs", "liveness")
    before, modules = {name: agent.service(name) for name in services}, agent._modules()
    monkeypatch.setattr(agent, "_modules", lambda: modules | {"core/agent/common/cron.py": b""})
    assert [name for name in services if agent.service(name) != before[name]] == ["backups", "jobs"]


def test_the_file_has_nothing_of_the_computer_that_built_it():
    members = zipfile.ZipFile(io.BytesIO(agent.zipapp())).infolist()
    assert [member.filename for member in members] == sorted(member.filename for member in members)
    assert {(member.date_time[0], member.compress_type) for member in members} == {(1980, zipfile.ZIP_STORED)}


def test_a_plan_shows_the_agent_as_one_line():
    (change,) = (change for change in diff(agent.agent_state(), Facts.absent(), None) if PATH in change.subject)
    assert change.after == f"({len(agent.zipapp())} bytes)"
