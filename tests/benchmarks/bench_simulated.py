"""How long environments take on simulated machines: the product's own cost, and the simulator's.

Run as `python -m tests.benchmarks.bench_simulated`; needs nothing but the package.
"""

from __future__ import annotations

import asyncio
import sys
import tempfile
import time
from pathlib import Path

from core.simulator.client import Client
from tests.benchmarks.calibration import calibrate
from tests.simulator.home import Home, document, home_at


def main() -> int:
    """Print the figures."""
    print(calibrate())
    for measure in (_start, _demo, _twenty, _fifty):
        with tempfile.TemporaryDirectory() as folder, home_at(Path(folder)) as home:
            measure(home)
    return 0


def _start(home: Home) -> None:
    _print_figure("simulator start, the command to its end", home.seconds("simulator", "start"), 1)
    home.run("simulator", "stop")
    started = time.perf_counter()
    asyncio.run(Client(home.path).start())
    _print_figure("of that, the daemon until it answers", time.perf_counter() - started)


def _demo(home: Home) -> None:
    _print_figure("demo: 1 + 2 + 1 machines and a pod", home.seconds("demo", "--headless"), 15)
    _print_figure("a deploy that changes nothing", home.seconds("deploy", "demo"))
    _print_figure("status", home.seconds("status", "demo"))
    _print_figure("scale a worker up", home.seconds("action", "demo/alpha", "scale-workers-up"), 3)
    _print_figure("scale a worker down", home.seconds("action", "demo/alpha", "scale-workers-down"))
    _print_figure("scale a pod up", home.seconds("action", "demo/web", "scale-pod-up"))
    _print_figure("destroy", home.seconds("destroy", "demo", "--yes"))


def _twenty(home: Home) -> None:
    home.apply(document(workers=17, gateways=2))
    _print_figure("1 + 17 + 2 machines deployed", home.seconds("deploy", "lab"))
    _print_figure("a plan that finds nothing over 20 machines", home.seconds("plan", "lab"), 2)
    _rolling(home, document(workers=17, gateways=2))


def _rolling(home: Home, text: str) -> None:
    """Another file for each kubelet: the control plane, four batches of workers, two gateways."""
    idle = home.seconds("deploy", "lab")
    _print_figure("a deploy that changes nothing on them", idle)
    settings = "    updates: {max_unavailable: 5}\n    daemons: {kubelet: {maxPods: 100}}"
    home.apply(text.replace("    network: calico", f"    network: calico\n{settings}"))
    took = home.seconds("deploy", "lab")
    _print_figure("a changed file on 20 machines, in 7 batches", took)
    _print_figure("of that, each batch", (took - idle) / 7)


def _fifty(home: Home) -> None:
    home.apply(document(workers=50, gateways=4, replicas=20))
    _print_figure("1 + 50 + 4 machines deployed", home.seconds("deploy", "lab"), 60)
    census = home.json("simulator", "status")
    print(f"{'simulator, memory with 55 machines':<44} {census['memory'] / 1e6:6.0f} MB")


def _print_figure(what: str, seconds: float, most: float | None = None) -> None:
    wish = f"   at most {most:.0f} s" if most else ""
    print(f"{what:<44} {seconds:6.1f} s{wish}", flush=True)


if __name__ == "__main__":
    sys.exit(main())
