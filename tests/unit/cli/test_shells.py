"""Tab in real interactive shells, set up as `gondolier completion --help` says."""

from __future__ import annotations

import os
import select
import shlex
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from core.cli.tools.support import completion
from core.support.startup import module_command
from tests.simulator.home import Home
from tests.unit.cli.conftest import EKS

_LOGIN = "import os, sys; os.login_tty(0); os.execvp(sys.argv[1], sys.argv[1:])"
_PROGRAM = """\
#!/bin/sh
if [ -n "$_GONDOLIER_COMPLETE" ]; then {real}; : >{place}/answered
elif [ "$1" = completion ]; then exec {real} "$@"
else echo "$*" >{place}/line.new; mv {place}/line.new {place}/line
fi
"""
"""Completes as the real program does, and writes down a command instead of running it."""

_SHELLS = {"bash": ("--norc", "--noprofile"), "zsh": ("-f",), "fish": ("--no-config",)}


class Shell:
    """An interactive shell on a terminal."""

    def __init__(self, terminal: int, place: Path) -> None:
        self._terminal = terminal
        self._place = place

    def entered(self, keys: str) -> str:
        """The arguments that `gondolier` gets after these keys and Enter."""
        *completed, rest = keys.split("\t")
        for piece in completed:
            self._press(f"{piece}\t", "answered")
        return self._press(f"{rest}\r", "line").strip()

    def _press(self, keys: str, awaited: str) -> str:
        os.write(self._terminal, keys.encode())
        while not (file := self._place / awaited).exists():
            if select.select([self._terminal], [], [], 0.02)[0]:
                sys.stdout.write(os.read(self._terminal, 4096).decode(errors="replace"))
        text = file.read_text()
        file.unlink()
        return text


@pytest.fixture(scope="module", params=list(_SHELLS))
def shell(request: pytest.FixtureRequest, home: Home, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Shell]:
    name, place = request.param, tmp_path_factory.mktemp("shell")
    if shutil.which(name) is None:
        pytest.skip(f"needs {name}")
    _prepare(place)
    environ = home.environ | {"HOME": str(place), "PATH": f"{place}/bin:{os.environ['PATH']}", "TERM": "dumb"}
    leader, follower = os.openpty()
    command = [sys.executable, "-c", _LOGIN, name, *_SHELLS[name], "-i"]
    with subprocess.Popen(command, stdin=follower, env=environ, cwd=place) as process:
        os.close(follower)
        try:
            opened = Shell(leader, place)
            (setup,) = (line.partition(":")[2] for line in str(completion.help).splitlines() if f"n {name}" in line)
            opened.entered(f"{setup.strip()}; gondolier ready")
            yield opened
        finally:
            process.kill()
            os.close(leader)


def _prepare(place: Path) -> None:
    for directory in ("bin", "documents", "elements"):
        (place / directory).mkdir()
    (place / "documents" / "my lab.yaml").touch()
    (place / "elements.txt").touch()
    (place / "bin" / "gondolier").write_text(_PROGRAM.format(real=shlex.join(module_command("tui")), place=place))
    (place / "bin" / "gondolier").chmod(0o700)


@pytest.mark.parametrize(
    ("keys", "line"),
    [
        ("statu\tl\t--js\t", "status lab --json"),
        ("logs l\tw\t--ta\t5", "logs lab/web --tail 5"),
        ("action lab/alpha/\treb\t", "action lab/alpha/kube-1 reboot"),
        ("why @s\tshop/pod/web", "why @staging/shop/pod/web"),
        ("incident @arn:aws:eks:eu-west-1:1:cluster/p\tx", f"incident @{EKS} x"),
        ("@st\tpods", "@staging pods"),
        ("configm\t", "configmaps"),
        ("up -f doc\tm\t-y", "up -f documents/my lab.yaml -y"),
        ("image el\t", "image elements/"),
        ("status --output=j\tsh\t", "status --output=json shop"),
        ("changes @x\t", "changes @x"),
        ("status nothing\t", "status nothing"),
    ],
)
def test_tab_completes(shell: Shell, keys: str, line: str) -> None:
    assert shell.entered(f"gondolier {keys}").rstrip("/") == line.rstrip("/")
