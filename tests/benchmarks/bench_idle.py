"""What the open console costs while nothing happens: `python -m tests.benchmarks.bench_idle [SECONDS] [WAIT]`.

The demo's environment is deployed on simulated machines; the console watches it in a real pseudo-terminal, and its
share of a processor is taken for so many seconds with each of its views open. The simulator is another process. Until
an object is ten minutes old its age changes every second: with a WAIT of 600 seconds nothing does.
"""

from __future__ import annotations

import fcntl
import os
import pty
import signal
import struct
import subprocess
import sys
import tempfile
import termios
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

import psutil

from tests.benchmarks.calibration import calibrate

SIZE = (45, 160)
MOST_PERCENT = 0.5
VIEWS = (
    ("the tree, on an environment", ""),
    ("the overview of a cluster", "jj"),
    ("the table of its pods", "3"),
    ("the log of all its pods", "4"),
    ("the pulse", "1:pulse\r"),
)
"""Views in the order they are opened, each with the keys that lead from the one before."""
_SECONDS = 30.0
_SETTLING = 6.0
"""Seconds that a view has to load what it shows before its cost is taken."""


@dataclass(frozen=True, slots=True)
class Console:
    """The console's process and the master's side of its terminal."""

    process: psutil.Process
    terminal: int

    def type(self, keys: str) -> None:
        """Press keys one by one, as fast as a hand does."""
        for key in keys:
            os.write(self.terminal, key.encode())
            time.sleep(0.1)

    def share(self, seconds: float) -> float:
        """Percent of one processor over so many seconds."""
        before = self.process.cpu_times()
        time.sleep(seconds)
        after = self.process.cpu_times()
        return float(after.user + after.system - before.user - before.system) / seconds * 100


@contextmanager
def opened(environ: dict[str, str]) -> Iterator[Console]:
    """The console over a home directory, its output read and dropped until the block ends."""
    process, terminal = pty.fork()
    if process == 0:
        os.execve(sys.executable, [sys.executable, "-m", "tui"], environ)
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", *SIZE, 0, 0))
    threading.Thread(target=_drained, args=(terminal,), daemon=True).start()
    try:
        yield Console(psutil.Process(process), terminal)
    finally:
        os.kill(process, signal.SIGKILL)
        os.waitpid(process, 0)


def _drained(terminal: int) -> None:
    """A terminal that nobody reads would hold the console up."""
    try:
        while os.read(terminal, 65536):
            continue
    except OSError:
        # The other side is gone: this is how a pseudo-terminal ends.
        return


def main() -> None:
    """Print every view's share beside what it may be."""
    seconds = float(sys.argv[1]) if len(sys.argv) > 1 else _SECONDS
    print(calibrate())
    with tempfile.TemporaryDirectory(prefix="gondolier-bench-", ignore_cleanup_errors=True) as home:
        environ = {**os.environ, "TERM": "xterm-256color", "COLORTERM": "truecolor", "GONDOLIER_HOME": home}
        gondolier = [sys.executable, "-m", "core"]
        subprocess.run([*gondolier, "demo", "--headless"], check=True, stdout=subprocess.DEVNULL, env=environ)
        try:
            time.sleep(float(sys.argv[2]) if len(sys.argv) > 2 else 0)
            with opened(environ) as console:
                report(console, seconds)
        finally:
            subprocess.run([*gondolier, "simulator", "stop"], check=True, stdout=subprocess.DEVNULL, env=environ)


def report(console: Console, seconds: float) -> None:
    """One line a view, then the memory."""
    for view, keys in VIEWS:
        console.type(keys)
        time.sleep(_SETTLING)
        share = console.share(seconds)
        print(f"idle with {view:<30} {share:6.2f} % of a processor   at most {MOST_PERCENT} %", flush=True)
    print(f"resident then                            {console.process.memory_info().rss / 1e6:6.1f} MB")


if __name__ == "__main__":
    main()
