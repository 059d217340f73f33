"""The command works however it is started, or says in a sentence what to do: real processes in odd surroundings."""

from __future__ import annotations

import asyncio
import fcntl
import os
import pty
import select
import signal
import struct
import subprocess
import sys
import termios
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import pytest

from core.simulator.client import Client

PROGRAM = Path(__file__).parents[2] / "gondolier.py"
DOCUMENT = """\
environment: lab
provider: {kind: simulated}  # Grüße, 你好
components: [{kind: DockerStandaloneHost, name: box}]
"""
GONE = "mkdir gone; cd gone; rmdir ../gone;"
ALTERNATE_SCREEN = b"\x1b[?1049h"
QUIT = b"\x11"


@pytest.fixture
def variables(tmp_path: Path) -> Iterator[dict[str, str]]:
    """All that a process is given; neither HOME nor TERM nor a locale is among it."""
    script = tmp_path / "bin" / "gondolier"
    script.parent.mkdir()
    script.write_text(f'#!/bin/sh\nexec "{sys.executable}" -P "{PROGRAM}" tui "$@"\n', encoding="utf-8")
    script.chmod(0o700)
    (tmp_path / "lab.yaml").write_text(DOCUMENT, encoding="utf-8")
    yield {
        "PATH": f"{script.parent}:{os.environ['PATH']}",
        "GONDOLIER_HOME": str(tmp_path / "home"),
        "GONDOLIER_CONFIG": str(tmp_path / "config.toml"),
    }
    # Consoles look at the simulated environment, whose machines outlive them.
    asyncio.run(Client(tmp_path / "home").stop())


def shell(script: str, variables: dict[str, str], folder: Path) -> tuple[int, str]:
    """The exit status of a script, and all that it prints."""
    done = subprocess.run(
        ["sh", "-c", script],
        env=variables,
        cwd=folder,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        timeout=120,
        check=False,
    )
    return done.returncode, done.stdout.decode()


@pytest.mark.parametrize(
    ("script", "status", "said"),
    [
        ("gondolier environments <&-", 0, "environment  status  provider"),
        ("gondolier environments <&- >&- 2>&-", 0, ""),
        ("gondolier <&-", 2, "the console needs an interactive terminal"),
        ("gondolier apply - <&-", 3, "an empty document"),
        ("gondolier environments >/dev/full", 1, "failed: the output cannot be written: No space left on device\n"),
        ("gondolier apply lab.yaml; PYTHONIOENCODING=latin-1 gondolier drafts lab $(id -un) | cat", 0, "Grüße, 你好"),
        ("gondolier plan $(printf 'n\\366')", 2, "an argument is not valid text"),
        ("gondolier catalogue | head -n 1", 0, "entry "),
        (f"{GONE} gondolier environments", 0, "environment  status  provider"),
        (f"{GONE} GONDOLIER_HOME=near gondolier environments", 4, "change to another one, or use an absolute path"),
        ("GONDOLIER_HOME=near gondolier apply lab.yaml && ls near/gondolier.db", 0, "near/gondolier.db"),
        ("GONDOLIER_HOME=/sys/home gondolier environments", 1, "set GONDOLIER_HOME to another directory"),
        ("ulimit -f 8; gondolier environments", 1, "check that the disk is not full"),
        ("gondolier apply lab.yaml; gondolier destroy lab", 4, "nothing was removed: the name was not typed"),
    ],
)
def test_every_start_works_or_says_what_to_do(
    script: str, status: int, said: str, variables: dict[str, str], tmp_path: Path
) -> None:
    ended, printed = shell(script, variables, tmp_path)
    assert (ended, "Traceback" in printed) == (status, False), printed
    assert said in printed


def test_a_user_without_a_home_directory_needs_one_variable(variables: dict[str, str], tmp_path: Path) -> None:
    unknown = "import pwd, sys\ndef nobody(number): raise KeyError(number)\npwd.getpwuid = nobody\n"
    script = f"{unknown}sys.path.insert(0, {str(PROGRAM.parent)!r})\nfrom gondolier import main\nmain()"
    (tmp_path / "as_nobody.py").write_text(script, encoding="utf-8")
    command = f'"{sys.executable}" as_nobody.py plan nowhere'
    assert shell(command, variables, tmp_path) == (
        5,
        "there is no environment nowhere – `gondolier environments` lists them\n",
    )
    # Root, as whom this may run, could make the directory that stands for a home.
    variables["XDG_DATA_HOME"] = "/sys/nonexistent"
    del variables["GONDOLIER_HOME"]
    status, printed = shell(command, variables, tmp_path)
    assert (status, "set GONDOLIER_HOME to another directory" in printed) == (1, True), printed


def test_programs_of_the_system_are_found_after_su(variables: dict[str, str], tmp_path: Path) -> None:
    script = (
        "from core.support.startup import prepare_process as prepare; import os; prepare(); print(os.environ['PATH'])"
    )
    command = f"PATH=/usr/bin:/bin PYTHONPATH='{PROGRAM.parent}' '{sys.executable}' -c \"{script}\""
    assert shell(command, variables, tmp_path) == (0, "/usr/bin:/bin:/usr/local/sbin:/usr/sbin:/sbin\n")


@pytest.mark.parametrize("umask", ["000", "077"])
def test_what_is_made_is_ones_own_whatever_the_umask(umask: str, variables: dict[str, str], tmp_path: Path) -> None:
    script = f"umask {umask}; gondolier apply lab.yaml && gondolier deploy lab && gondolier destroy lab --yes"
    assert shell(script, variables, tmp_path)[0] == 0
    home = tmp_path / "home"
    assert {path.name: oct(path.stat().st_mode & 0o777) for path in (home, *home.iterdir())} == {
        path.name: "0o700" if path.is_dir() else "0o600" for path in (home, *home.iterdir())
    }
    assert [str(path) for path in home.rglob("*") if path.stat().st_mode & 0o022] == []


@pytest.mark.parametrize(
    ("script", "named"),
    [
        ("gondolier", {}),
        ("gondolier", {"TERM": "dumb"}),
        ("gondolier", {"TERM": "a-terminal-that-nobody-knows", "LC_ALL": "C"}),
        ("gondolier 2>errors.log", {"TERM": "xterm-256color"}),
        (f"{GONE} gondolier", {"TERM": "xterm-256color"}),
    ],
)
def test_the_console_opens_in_every_terminal(
    script: str, named: dict[str, str], variables: dict[str, str], tmp_path: Path
) -> None:
    shell("gondolier apply lab.yaml", variables, tmp_path)
    shown, status = _console(script, variables | named, tmp_path)
    assert (b"lab" in shown, status) == (True, 0), shown


def test_a_console_that_is_told_to_continue_can_still_be_left(variables: dict[str, str], tmp_path: Path) -> None:
    shell("gondolier apply lab.yaml", variables, tmp_path)
    shown, status = _console("exec gondolier", variables, tmp_path, signal.SIGCONT)
    assert (shown.count(ALTERNATE_SCREEN), status) == (1, 0)


def _console(script: str, variables: dict[str, str], folder: Path, *signals: int) -> tuple[bytes, int]:
    """What a console paints until the environment is there, and how it ends when it is left after these signals.

    The terminal does not control the process: for it there is no /dev/tty.
    """
    screen, terminal = pty.openpty()
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", 30, 100, 0, 0))
    with subprocess.Popen(
        ["sh", "-c", script],
        env=variables,
        cwd=folder,
        stdin=terminal,
        stdout=terminal,
        stderr=terminal,
        start_new_session=True,
    ) as process:
        os.close(terminal)
        shown = _read(screen, b"lab")
        for number in signals:
            process.send_signal(number)
        os.write(screen, QUIT)
        shown += _read(screen)
        try:
            status = process.wait(20)
        finally:
            process.kill()
    os.close(screen)
    return shown, status


def _read(screen: int, awaited: bytes | None = None, patience: float = 40.0) -> bytes:
    """What is painted until these bytes are, or until the terminal has nobody any more."""
    painted, end = b"", time.monotonic() + patience
    with suppress(OSError):
        while (awaited is None or awaited not in painted) and time.monotonic() < end:
            if select.select([screen], [], [], 0.2)[0]:
                painted += os.read(screen, 1 << 16)
    return painted
