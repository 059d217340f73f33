"""How soon `gondolier environments` and completion answer: `python -m tests.benchmarks.bench_commands [RUNS]`.

The home has twenty environments with thirty pods each. A calibration precedes each run, and scales its processor time
to a machine with a calibration of 80 ms; that figure hardly depends on the load.
"""

from __future__ import annotations

import os
import resource
import subprocess
import sys
import tempfile
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from statistics import median

from core.store.store import Store
from core.support.startup import module_command
from tests.benchmarks.calibration import loop_ms
from tests.simulator.applications.documents import CLUSTER, application, document, pod, port
from tests.simulator.home import Home

MOST_MS, CALIBRATION_MS = 250.0, 80.0
_LINES = ("", "deploy ", "logs lab-1/", "why @", "catalogue show ")


def main() -> None:
    """Print the medians of each command."""
    runs = int(sys.argv[1]) if len(sys.argv) > 1 else 9
    print(f"medians of {runs} runs, load {os.getloadavg()[0]:.1f}; at most {MOST_MS:.0f} ms, except for --json")
    print(f"{'':<24}{'elapsed':>12}{'processor':>12}{'calibration':>12}{f'at {CALIBRATION_MS:.0f} ms':>12}")
    with tempfile.TemporaryDirectory(prefix="gondolier-bench-") as place:
        environ = _filled(Home(Path(place))).environ | {"KUBECONFIG": os.devnull}
        for command in ("environments", "environments --json"):
            _print(command, command.split(), environ, runs)
        for line in _LINES:
            asking = {"_GONDOLIER_COMPLETE": "bash_complete", "COMP_LINE": f"gondolier {line}"}
            _print(f"{line}<Tab>", (), environ | asking, runs)


def _filled(home: Home) -> Home:
    pods = [pod(f"web-{number}", application("site", port(80))) for number in range(30)]
    with Store(home.path) as store:
        for name in (f"lab-{number}" for number in range(20)):
            store.drafts.save(name, document(CLUSTER, *pods, environment=name), store.caller)
    return home


def _print(title: str, arguments: Sequence[str], environ: Mapping[str, str], runs: int) -> None:
    # The first run compiles the modules, as an installation does.
    _, *measured = (_measure(arguments, environ) for _ in range(runs + 1))
    print(f"{title:<24}" + "".join(f"{median(column):>9.0f} ms" for column in zip(*measured, strict=True)))


def _measure(arguments: Sequence[str], environ: Mapping[str, str]) -> tuple[float, float, float, float]:
    began = time.process_time()
    loop_ms()
    calibration = (time.process_time() - began) * 1000
    began, used = time.perf_counter(), _children_ms()
    subprocess.run(module_command("tui", *arguments), env=environ, stdout=subprocess.DEVNULL, check=True)
    elapsed, processor = (time.perf_counter() - began) * 1000, _children_ms() - used
    return elapsed, processor, calibration, processor * CALIBRATION_MS / calibration


def _children_ms() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return (usage.ru_utime + usage.ru_stime) * 1000


if __name__ == "__main__":
    main()
