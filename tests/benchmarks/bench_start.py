"""From the start of a console to a cluster's pods, beside k9s and sofka: `python -m tests.benchmarks.bench_start`.

Options: `[PODS,…] [RUNS]`, by default 20,2000,10000 and 5. All consoles run in tmux, one after another in each round,
on the same real API server (`tests.mirror.build` builds it). A console has started when the screen shows pods and their
number; then a filter that fits one pod is typed and cleared, and a first table of Deployments opened. k9s and sofka
take part if they are in $PATH. The method is that of sofka's own benchmark (docs/benchmark-k9s.md there).

k9s looks for its newest release on the internet; the benchmark also runs in a network namespace with only loopback.
"""

from __future__ import annotations

import asyncio
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from itertools import pairwise
from pathlib import Path
from statistics import median
from typing import Any

import yaml

from core.kube.client.api import Cluster
from tests.apiserver.servers import obstacle, running
from tests.benchmarks.calibration import calibrate

_DEADLINE = 60.0
_SESSION = "bench"
_FIRST = "web-00001"
_RESTING = 2.0
"""Seconds between the start and the first key, in which a console loads what it loads later."""

_WITHOUT_ROUTE = ("--advertise-address=192.0.2.1", "--endpoint-reconciler-type=none")
"""Without these, the API server does not start where there is no default route."""

COMMANDS: Mapping[str, Sequence[str]] = {
    "gondolier": (sys.executable, "-m", "tui", "-A", "pods"),
    "k9s": ("k9s", "--readonly", "-A", "-c", "pods", "--splashless", "--logoless"),
    "sofka": ("sofka", "--readonly", "-A", "pods"),
}


def main() -> None:
    """Print the medians of each console, or why it does not take part."""
    counts = sorted(map(int, (sys.argv[1] if len(sys.argv) > 1 else "20,2000,10000").split(",")))
    rounds = int(sys.argv[2]) if len(sys.argv) > 2 else 5
    if reason := obstacle() or ("" if shutil.which("tmux") else "tmux is not installed"):
        print(f"not measured: {reason}")
        return
    present = {name: words for name, words in COMMANDS.items() if shutil.which(words[0])}
    for name in COMMANDS.keys() - present.keys():
        print(f"{name} is not in $PATH, so it does not take part")
    with (
        tempfile.TemporaryDirectory(prefix="gondolier-bench-") as place,
        running(Path(place), flags=_WITHOUT_ROUTE) as config,
    ):
        for existing, count in pairwise([0, *counts]):
            asyncio.run(_fill(config, range(existing, count)))
            _print(_alternate(present, Path(place), count, rounds), count)


def _alternate(
    commands: Mapping[str, Sequence[str]], place: Path, count: int, rounds: int
) -> Mapping[str, Sequence[Mapping[str, float]]]:
    results: dict[str, list[Mapping[str, float]]] = {name: [] for name in commands}
    for number in range(rounds):
        for name in sorted(commands, reverse=bool(number % 2)):
            results[name].append(_measure(commands[name], place, count))
    return results


def _print(results: Mapping[str, Sequence[Mapping[str, float]]], count: int) -> None:
    print(f"{count} pods, medians of {min(map(len, results.values()))} starts, 160x45, load {os.getloadavg()[0]:.1f}")
    titles = ("start", "filter", "clear", "deployments")
    print(f"{'':<12}" + "".join(f"{title:>16}" for title in (*titles, "memory")))
    for name, runs in results.items():
        times = "".join(f"{median(run[title] for run in runs) * 1000:>13.0f} ms" for title in titles)
        print(f"{name:<12}{times}{median(run['memory'] for run in runs):>13.0f} MB")
    starts = {name: median(run["start"] for run in runs) for name, runs in results.items()}
    if "k9s" in starts:
        print(f"the start takes {starts['gondolier'] / starts['k9s']:.2f} of k9s' time; the target is at most 0.8")
    if "sofka" in starts:
        print(f"the start takes {(starts['gondolier'] - starts['sofka']) * 1000:.0f} ms longer than sofka's")
    print(f"{calibrate()}; a screen capture takes {median(_capture_time() for _ in range(20)) * 1000:.1f} ms")


async def _fill(config: dict[str, Any], numbers: range) -> None:
    """Make these pods, and with the first ones a Deployment; no kubelet runs here, so the pods stay pending."""
    async with Cluster(config, "bench") as cluster:
        spec = {"containers": [{"name": "app", "image": "nginx:1.29"}]}

        async def make(number: int) -> None:
            metadata = {"name": f"web-{number:05}", "labels": {"app": "web"}}
            await cluster.create("/api/v1/namespaces/default/pods", {"metadata": metadata, "spec": spec})

        for start in range(0, len(numbers), 200):
            await asyncio.gather(*map(make, numbers[start : start + 200]))
        if numbers.start:
            return
        labels = {"app": "idle"}
        template = {"metadata": {"labels": labels}, "spec": spec}
        idle = {"replicas": 0, "selector": {"matchLabels": labels}, "template": template}
        path = "/apis/apps/v1/namespaces/default/deployments"
        await cluster.create(path, {"metadata": {"name": "idle-deployment"}, "spec": idle})


def _measure(command: Sequence[str], place: Path, count: int) -> Mapping[str, float]:
    """Seconds for each step of one fresh start, and megabytes after it."""
    name = f"web-{count // 2:05}"
    all_there = re.compile(rf"\b{count // 1000},?{count % 1000:03}\b" if count >= 1000 else rf"\b{count}\b")
    with _console(command, place) as terminal:
        figures = {
            "start": terminal.until(lambda screen: "web-0" in screen and bool(all_there.search(screen)), terminal.began)
        }
        time.sleep(_RESTING)
        figures["filter"] = terminal.press(
            [f"/{name}", "Enter"], lambda screen: name in screen and _FIRST not in screen
        )
        figures["clear"] = terminal.press(["Escape"], lambda screen: len(set(re.findall(r"web-\d{5}", screen))) > 5)
        # Otherwise Escape and the next key may arrive together, as that key with Alt.
        time.sleep(0.5)
        figures["deployments"] = terminal.press([":deployments", "Enter"], lambda screen: "idle-deployment" in screen)
        figures["memory"] = _resident(int(terminal.run("display", "-p", "#{pane_pid}")))
    return figures


class _Terminal:
    """A server of tmux for one start: one that ends just now would refuse the next console."""

    def __init__(self, directory: Path) -> None:
        self._socket = directory / "tmux"
        self.began = 0.0

    def run(self, *words: str) -> str:
        command = ["tmux", "-S", str(self._socket), "-f", "/dev/null", *words]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout

    def press(self, keys: Sequence[str], arrived: Callable[[str], bool]) -> float:
        """Seconds from the first key until the screen shows what it should."""
        began = time.perf_counter()
        for key in keys:
            self.run("send-keys", "-t", _SESSION, key)
        return self.until(arrived, began)

    def until(self, arrived: Callable[[str], bool], began: float) -> float:
        """Seconds from `began` until the screen shows what it should."""
        while not arrived(screen := self.run("capture-pane", "-p", "-t", _SESSION)):
            if time.perf_counter() - began > _DEADLINE:
                raise RuntimeError(f"not on the screen after {_DEADLINE:.0f} s:\n{screen}")
            time.sleep(0.005)
        return time.perf_counter() - began


@contextmanager
def _console(command: Sequence[str], place: Path) -> Iterator[_Terminal]:
    """A console in a terminal of its own, with empty settings."""
    directory = Path(tempfile.mkdtemp(dir=place))
    terminal = _Terminal(directory)
    variables = {
        "KUBECONFIG": str(place / "kubeconfig"),
        "GONDOLIER_HOME": f"{directory}/home",
        "TERM": "xterm-256color",
    }
    variables |= {f"XDG_{kind}_HOME": f"{directory}/{kind}" for kind in ("CONFIG", "DATA", "STATE", "CACHE")}
    words = ["env", "-u", "PYTHONDONTWRITEBYTECODE", *(f"{key}={value}" for key, value in variables.items()), *command]
    terminal.began = time.perf_counter()
    terminal.run("new-session", "-d", "-s", _SESSION, "-x", "160", "-y", "45", "exec " + " ".join(words))
    try:
        yield terminal
    finally:
        terminal.run("kill-server")


def _capture_time() -> float:
    began = time.perf_counter()
    subprocess.run(["tmux", "-V"], capture_output=True, check=True)
    return time.perf_counter() - began


def _resident(process: int) -> float:
    status = yaml.safe_load(Path(f"/proc/{process}/status").read_text(encoding="utf-8").replace("\t", " "))
    return int(str(status["VmRSS"]).split()[0]) / 1024


if __name__ == "__main__":
    main()
