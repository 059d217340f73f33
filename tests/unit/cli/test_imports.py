"""`gondolier environments` and completion import nothing slow; `tests.benchmarks.bench_commands` times them."""

from __future__ import annotations

import subprocess
import sys

import pytest

from tests.simulator.home import Home

_SCRIPT = """
import atexit, sys
sys.argv[0] = "gondolier"
atexit.register(lambda: print(*sys.modules, file=sys.stderr))
from gondolier import main
main()
"""

SLOW = {
    *("pydantic", "textual", "rich", "aiohttp", "asyncssh", "cryptography", "jinja2", "openstack", "psutil"),
    *("kubernetes_asyncio", "importlib.metadata", "core.backend", "core.catalogue", "core.simulator.client"),
}


def imported(home: Home, *arguments: str, **variables: str) -> tuple[str, set[str]]:
    """The output of the command, and its modules."""
    command = [sys.executable, "-c", _SCRIPT, *arguments]
    done = subprocess.run(command, env=home.environ | variables, capture_output=True, text=True, check=True)
    return done.stdout, set(done.stderr.split())


def test_the_list_of_environments(home: Home) -> None:
    output, modules = imported(home, "environments")
    assert [line.split() for line in output.splitlines()[1:]] == [
        ["lab", "ready", "simulated"],
        ["shop", "pending", "simulated"],
    ]
    assert modules & {*SLOW, "asyncio", "core.actions", "core.cli.environments.lifecycle"} == set()


@pytest.mark.parametrize(
    ("line", "offer"),
    [
        ("", "web"),
        ("deploy ", "lab"),
        ("bundle ", "lab"),
        ("up --", "--yes"),
        ("logs lab/", "lab/web"),
        ("why @", "@staging/"),
        ("catalogue add lab ", "redis"),
        ("trash restore ", "old-1a2b3c"),
        ("simulator inject ssh-drop lab/", "lab/kube-1"),
    ],
)
def test_completion(home: Home, line: str, offer: str) -> None:
    output, modules = imported(home, _GONDOLIER_COMPLETE="bash_complete", COMP_LINE=f"gondolier {line}")
    assert f"plain,{offer}" in output.splitlines()
    assert modules & SLOW == set()


@pytest.mark.parametrize("shell", ["bash", "zsh", "fish"])
def test_clicks_variable_prints_the_same_script_without_a_terminal(home: Home, shell: str) -> None:
    script, modules = imported(home, "completion", shell)
    assert imported(home, _GONDOLIER_COMPLETE=f"{shell}_source")[0] == script
    assert f"_GONDOLIER_COMPLETE={shell}_complete" in script
    assert modules & {*SLOW, "asyncio", "core.store"} == set()
