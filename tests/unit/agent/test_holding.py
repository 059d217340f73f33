"""The agent holds volumes still for a backup to a file, in step with the operator's computer."""

import json
import os
import signal
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

from tests.unit.agent.freezing import node, until

__all__ = ["node"]

PROGRAM = """
import functools, pathlib, sys
from core.agent.volumes import holding
from core.agent.volumes.freezing import Freezer
folder, groups, reserve = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]), float(sys.argv[3])
holding.Freezer = lambda: Freezer(folder, groups)
holding.Hold = functools.partial(holding.Hold, lease=folder / "lease", copies=folder / "copies", reserve=reserve)
try:
    holding.main(*sys.argv[4:])
except OSError as error:
    print(error)
"""


@contextmanager
def held(node, *, space, company="alone"):
    """Yields a reader of the agent's next line, and then ends the agent as a lost connection does."""
    groups = node.groups if node.is_v2 else node.groups.parent.parent
    command = [sys.executable, "-uc", PROGRAM, node.folder, groups, "0" if space else "1", company, node.volume]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield lambda: process.stdout.readline().strip()
        finally:
            process.send_signal(signal.SIGTERM)


@contextmanager
def writer(node):
    with node.pod(node.volume) as group:
        until((node.volume / "rows").exists)
        yield group


def writes_again(node):
    size = (node.volume / "rows").stat().st_size
    until(lambda: (node.volume / "rows").stat().st_size > size)


def test_with_space_the_user_runs_again_while_a_copy_is_read(node):
    with writer(node), held(node, space=True) as line:
        (copy,) = json.loads(line().removeprefix("copied "))
        writes_again(node)
        assert Path(copy, "rows").stat().st_size < (node.volume / "rows").stat().st_size
        (node.folder / "lease").unlink()
        assert (line(), line()) == ("released", "")
    assert not (node.folder / "copies").exists()


def test_the_user_stays_frozen_until_the_other_machines_stand_still_too(node):
    with writer(node) as group, held(node, space=True, company="together") as line:
        for state in (("ready", False), ("held", True), ("copied", False)):
            assert (line().split()[0], node.is_frozen(group)) == state
            (node.folder / "lease").unlink()


def test_without_space_the_user_is_frozen_until_the_connection_ends(node):
    with writer(node) as group:
        with held(node, space=False) as line:
            assert (line(), node.is_frozen(group)) == ("frozen", True)
        writes_again(node)


def test_the_user_runs_again_when_the_backup_falls_silent(node):
    with writer(node), held(node, space=False) as line:
        assert line() == "frozen"
        os.utime(node.folder / "lease", (0, 0))
        assert "made no progress" in line()
        writes_again(node)


def test_a_user_that_ran_meanwhile_spoils_the_copy(node):
    with writer(node) as group, held(node, space=False) as line:
        assert line() == "frozen"
        node.switch(group, on=False)
        (node.folder / "lease").unlink()
        assert "while it was read" in line()
