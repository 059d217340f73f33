"""Runs a history's commands, and kills them at chosen moments."""

from __future__ import annotations

import os
import signal
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

import core.engine.run
from core.engine.graph_run import Runner
from core.engine.journal import Journal
from core.engine.step import Graph
from tests.simulator.crash.points import Where
from tests.simulator.crash.run import Watch
from tests.simulator.forking import run_forked
from tests.simulator.histories import server
from tests.simulator.histories.documents import PASSWORD

KILLED = -signal.SIGKILL
PASSPHRASE = "open sesame"


@dataclass(frozen=True, slots=True)
class Result:
    """The exit code of a command, and what it printed."""

    code: int
    stdout: str
    stderr: str

    @property
    def output(self) -> str:
        return self.stdout + self.stderr


def run(home: Path, words: Sequence[str], kill_at: int | None = None) -> Result:
    """Run a command without a terminal, and kill it at its `kill_at`th moment, if it has that many."""
    environ = os.environ | {
        "GONDOLIER_HOME": str(home),
        "GONDOLIER_CONFIG": str(home / "config.toml"),
        "GONDOLIER_CACHE": str(home.with_name("cache")),
        "GONDOLIER_PASSPHRASE": PASSPHRASE,
        PASSWORD: home.with_name("password").read_text(),
    }
    stdout, stderr = home.with_name("stdout"), home.with_name("stderr")
    code = run_forked(words, environ, stdout, stderr, partial(_prepare, words, kill_at))
    return Result(code, stdout.read_text(), stderr.read_text())


def _prepare(words: Sequence[str], kill_at: int | None) -> None:
    if kill_at is not None:
        _Countdown(kill_at).install()
    if words[0] == server.REPAIR:
        sys.exit(server.repair(words[1]))


class _Countdown(Watch):
    """Kills this process at a moment: when a step begins, waits or ends, or a file is written to the disk."""

    def __init__(self, moments: int) -> None:
        super().__init__()
        self._left = moments

    def passes(self, step: str, where: Where, turn: int = 0) -> None:
        self._left -= 1
        if self._left <= 0:
            os.write(2, f"killed: {step} {where} {turn}\n".encode())
            os.kill(os.getpid(), signal.SIGKILL)

    def install(self) -> None:
        """Count the moments of this process."""
        synchronize = os.fsync

        def fsync(descriptor: Any) -> None:
            synchronize(descriptor)
            self.passes("a file", "applied")

        def runner(journal: Journal, graph: Graph, *rest: Any) -> Runner:
            return Runner(journal, self.graph(graph), *rest)

        engine: Any = core.engine.run
        os.fsync, engine.Runner = fsync, runner
