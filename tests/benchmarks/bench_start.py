"""From the start of a console to a cluster's pods, beside k9s and sofka: `python -m tests.benchmarks.bench_start`.

All consoles run in tmux, one after another in each round, on the same real API server (`tests.mirror.build` builds it).
It measures the time and the processor time until the screen shows a pod, and the time until it shows their number. Then
a filter that fits one pod is typed and cleared, and a first table of Deployments opened. k9s and sofka take part if
they are in $PATH. The method is that of sofka's own benchmark (docs/benchmark-k9s.md there).

k9s looks for its newest release on the internet; the benchmark also runs in a network namespace with only loopback.
"""

from __future__ import annotations

import argparse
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

import psutil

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

_PEERS: Mapping[str, Sequence[str]] = {
    "k9s": ("k9s", "--readonly", "-A", "-c", "pods", "--splashless", "--logoless"),
    "sofka": ("sofka", "--readonly", "-A", "pods"),
}

_BARE = (sys.executable, "-P", str(Path(__file__).with_name("bare_console.py")))
"""It only shows the first rows."""

_SHARES_OF_K9S = {20: 1.0, 10_000: 0.5}
"""The targets for the time to the first row, by the number of pods."""

_TIMES = ("first row", "processor", "all rows", "filter", "clear", "deployments")

Results = Mapping[str, Sequence[Mapping[str, float]]]


def _options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("pods", nargs="?", default="20,2000,10000", help="numbers of pods, with commas")
    parser.add_argument("rounds", nargs="?", type=int, default=5)
    parser.add_argument("--baseline", type=Path, help="another checkout, which runs with the same libraries")
    return parser.parse_args()


def _commands(baseline: Path | None) -> Mapping[str, Sequence[str]]:
    """The consoles that take part; the launcher of a checkout puts its own modules first."""
    checkouts = {"gondolier": Path(__file__).parents[2], **({"baseline": baseline.absolute()} if baseline else {})}
    own = {name: (sys.executable, str(root / "gondolier.py"), "tui", "-A", "pods") for name, root in checkouts.items()}
    peers = {name: words for name, words in _PEERS.items() if shutil.which(words[0])}
    for name in _PEERS.keys() - peers.keys():
        print(f"{name} is not in $PATH, so it does not take part")
    return {**own, "bare Textual": _BARE, **peers}


def main() -> None:
    """Print the medians of each console, or why it does not take part."""
    options = _options()
    if reason := obstacle() or ("" if shutil.which("tmux") else "tmux is not installed"):
        print(f"not measured: {reason}")
        return
    commands, counts = _commands(options.baseline), sorted(map(int, options.pods.split(",")))
    with (
        tempfile.TemporaryDirectory(prefix="gondolier-bench-") as place,
        running(Path(place), flags=_WITHOUT_ROUTE) as config,
    ):
        for existing, count in pairwise([0, *counts]):
            asyncio.run(_fill(config, range(existing, count)))
            if not existing:
                # Not counted: it writes the bytecode, and brings the programs into the page cache.
                _alternate(commands, Path(place), count, 1)
            _print(_alternate(commands, Path(place), count, options.rounds), count)


def _alternate(commands: Mapping[str, Sequence[str]], place: Path, count: int, rounds: int) -> Results:
    results: dict[str, list[Mapping[str, float]]] = {name: [] for name in commands}
    for number in range(rounds):
        for name in sorted(commands, reverse=bool(number % 2)):
            results[name].append(_measure(commands[name], place, count))
    return results


def _print(results: Results, count: int) -> None:
    print(f"{count} pods, medians of {min(map(len, results.values()))} starts, 160x45, load {os.getloadavg()[0]:.1f}")
    medians = {name: {title: median(run[title] for run in runs) for title in runs[0]} for name, runs in results.items()}
    print(f"{'':<12}" + "".join(f"{title:>13}" for title in (*_TIMES, "memory")))
    for name, figures in medians.items():
        times = "".join(f"{figures[title] * 1000:>10.0f} ms" for title in _TIMES if title in figures)
        print(f"{name:<12}{times}" + (f"{figures['memory']:>10.0f} MB" if "memory" in figures else ""))
    for line in _comparisons(medians, count):
        print(line)
    print(f"{calibrate()}; a screen capture takes {median(_capture_time() for _ in range(20)) * 1000:.1f} ms")


def _comparisons(medians: Mapping[str, Mapping[str, float]], count: int) -> Iterator[str]:
    own = medians["gondolier"]
    if baseline := medians.get("baseline"):
        yield f"the first row takes {own['processor'] / baseline['processor']:.2f} of the baseline's processor time"
    if k9s := medians.get("k9s"):
        target = f"; the target is at most {_SHARES_OF_K9S[count]}" if count in _SHARES_OF_K9S else ""
        yield f"the first row takes {own['first row'] / k9s['first row']:.2f} of k9s' time{target}"
        yield f"all rows take {own['all rows'] / k9s['all rows']:.2f} of k9s' time"
    if sofka := medians.get("sofka"):
        yield f"the first row takes {(own['first row'] - sofka['first row']) * 1000:.0f} ms longer than sofka's"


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
        process = psutil.Process(int(terminal.run("display", "-p", "#{pane_pid}")))
        figures = {"first row": terminal.until(lambda screen: "web-0" in screen, terminal.began)}
        # User and system time, with that of the children that have ended.
        figures["processor"] = sum(process.cpu_times()[:4])
        if command == _BARE:
            return figures
        figures["all rows"] = terminal.until(lambda screen: bool(all_there.search(screen)), terminal.began)
        time.sleep(_RESTING)
        figures["filter"] = terminal.press(
            [f"/{name}", "Enter"], lambda screen: name in screen and _FIRST not in screen
        )
        figures["clear"] = terminal.press(["Escape"], lambda screen: len(set(re.findall(r"web-\d{5}", screen))) > 5)
        # Otherwise Escape and the next key may arrive together, as that key with Alt.
        time.sleep(0.5)
        figures["deployments"] = terminal.press([":deployments", "Enter"], lambda screen: "idle-deployment" in screen)
        figures["memory"] = process.memory_info().rss / 2**20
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


if __name__ == "__main__":
    main()
