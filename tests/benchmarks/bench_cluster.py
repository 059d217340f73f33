"""How long a real cluster takes: 1 + 2 + 1 machines on this box, deployed, left alone, scaled; then 3 + 2 + 1.

Run as `python -m tests.benchmarks.bench_cluster`, as root, with the components of tests/mirror built.
"""

from __future__ import annotations

import os
import re
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.benchmarks.calibration import calibrate
from tests.kubernetes.lab import Lab, document, obstacle, registry_running

_REACHED = re.compile(r"^\s*([\d.]+)\s+\S+\s+reach \S+: finished")
_RUNNING = re.compile(r"^\s*([\d.]+)\s+.*cluster alpha is up and running", re.MULTILINE)
_ENDED = re.compile(r"^\s*([\d.]+)\s+deploy finished", re.MULTILINE)


def main() -> int:
    """Print the figures, or why there are none."""
    if reason := obstacle():
        print(f"real cluster: not measured: {reason}")
        return 0
    print(calibrate())
    with tempfile.TemporaryDirectory() as home, registry_running() as url:
        lab = Lab(Path(home), url)
        lab.configure()
        with _deployed(lab, planes=1, most=25):
            _measure(lab)
        with _deployed(lab, planes=3, most=45):
            _print_figure("deploy that changes nothing", _timed(lab, "deploy", "lab")[1])
    return 0


@contextmanager
def _deployed(lab: Lab, planes: int, most: float) -> Iterator[None]:
    (lab.home / "lab.yaml").write_text(document(lab.registry, control_plane={"count": planes}))
    lab.run("apply", str(lab.home / "lab.yaml"))
    try:
        before = _busy()
        report, took = _timed(lab, "deploy", "lab")
        busy = _busy() - before
        reached = _first_reached(report)
        _print_figure(f"{planes} + 2 + 1, machines included", took)
        _print_figure("  from SSH to the cluster's conditions true", _time_of(_RUNNING, report) - reached, most)
        _print_figure("  from SSH to add-ons and application ready", _time_of(_ENDED, report) - reached)
        _print_figure(f"  work of each of {os.cpu_count()} processors in all of it", busy)
        yield
    finally:
        lab.run("destroy", "lab", "--yes")


def _measure(lab: Lab) -> None:
    _print_figure("deploy that changes nothing", _timed(lab, "deploy", "lab")[1], 5)
    _print_figure("plan that finds nothing", _timed(lab, "plan", "lab")[1])
    _print_figure("scale a worker up", _timed(lab, "action", "lab/alpha", "scale-workers-up")[1], 40)
    _print_figure("scale a worker down", _timed(lab, "action", "lab/alpha", "scale-workers-down")[1], 30)


def _timed(lab: Lab, *arguments: str) -> tuple[str, float]:
    started = time.perf_counter()
    return lab.run(*arguments), time.perf_counter() - started


def _busy() -> float:
    """Seconds that this box's processors have worked, on average (proc_stat(5)); no run is shorter than its work."""
    user, nice, system, _, _, irq, softirq = map(int, Path("/proc/stat").read_text().split()[1:8])
    return (user + nice + system + irq + softirq) / os.sysconf("SC_CLK_TCK") / (os.cpu_count() or 1)


def _first_reached(report: str) -> float:
    """Seconds into the run when the first machine answered SSH."""
    return min(float(match.group(1)) for line in report.splitlines() if (match := _REACHED.match(line)))


def _time_of(line: re.Pattern[str], report: str) -> float:
    match = line.search(report)
    if match is None:
        raise RuntimeError(f"the report has no line {line.pattern}:\n{report}")
    return float(match.group(1))


def _print_figure(title: str, seconds: float, most: float | None = None) -> None:
    limit = f"   at most {most:.0f} s" if most else ""
    print(f"{title:<46} {seconds:6.1f} s{limit}", flush=True)


if __name__ == "__main__":
    sys.exit(main())
