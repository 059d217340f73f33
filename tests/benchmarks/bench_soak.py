"""The open console under load over real sockets: `python -m tests.benchmarks.bench_soak [SECONDS]`.

A simulated API server in a process of its own has 10,000 pods; the console of the tests stands on the product's own way
to it. Its table follows 500 changes a second, its reader 5,000 lines a second of one pod and of fifty, then both go on
for so long that two hours' changes (4 a second) and lines (40 a second) have come.
"""

from __future__ import annotations

import asyncio
import gc
import sys
import tempfile
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from importlib import import_module
from pathlib import Path

from core.backend import Backend
from core.kube.client.api import Cluster
from core.store.store import Store
from tests.benchmarks.bench_kube import Load, _resident
from tests.benchmarks.bench_screens import PODS, Lateness, p95, tab
from tests.benchmarks.calibration import calibrate
from tests.simulator.live.world import SingleConnection
from tests.tui.driving import Driven, settled
from tests.tui.fakes.data import NOON, landscape
from tui.app import GondolierApp
from tui.logs.log_lines import LogLines
from tui.start import _PRELOADED, GC_THRESHOLDS
from tui.state.shared import SharedState
from tui.widgets.glyphs import UNICODE

UPDATES, LINES = 500, 5_000
"""A second."""
_SECONDS = 20.0
_SOAK = 60.0
"""Seconds at these rates that bring what two hours bring at 4 changes and 40 lines a second."""
_LASTING = 3_600.0
"""Seconds for which the server is told to write: longer than a measurement takes."""


@asynccontextmanager
async def console(load: Load, home: Path) -> AsyncIterator[Driven]:
    """The console with the served cluster as its environment's."""
    fake = landscape()
    for name in _PRELOADED:
        import_module(name)
    with Store(home) as store:
        async with Cluster(load.kubeconfig, "alpha") as cluster:
            fake.live = Backend(store, connections=SingleConnection(cluster)).live
            app = GondolierApp(fake.connect, environ={}, shared=SharedState(UNICODE, clock=lambda: NOON))
            async with app.run_test(size=(160, 45)) as pilot:
                await settled(pilot, app, fake)
                # As the console's own start leaves the collector.
                gc.freeze()
                gc.set_threshold(*GC_THRESHOLDS)
                yield Driven(app, pilot, fake)


async def table(driven: Driven, load: Load, seconds: float) -> None:
    """The pods' table follows changes."""
    await driven.select("lab", "alpha")
    await driven.press("3", "tab")
    await driven.until(lambda: tab(driven).lines.table.total == PODS)
    load.order(f"update {UPDATES} {seconds}")
    await measured(f"table of {PODS:,} pods, {UPDATES} changes a second", seconds, 15, 10)


async def reader(driven: Driven, load: Load, pods: int, seconds: float) -> LogLines:
    """The logs of so many pods are read; the reader stays open."""
    load.order(f"log {LINES / pods} {_LASTING}")
    # The server obeys one order after the other, and is told before anybody reads.
    await asyncio.sleep(2)
    await driven.press("home", *(["space"] * pods if pods > 1 else []), "l")
    await driven.until(lambda: driven.app.screen is not driven.main and bool(driven.app.screen.query(LogLines)))
    lines = driven.app.screen.query_one(LogLines)
    await driven.until(lambda: lines.buffer.end > LINES)
    before = lines.buffer.end
    took = await measured(f"logs of {pods} pods, {LINES:,} lines a second", seconds, 35, 20)
    print(f"  lines a second that came: {(lines.buffer.end - before) / took:,.0f}")
    return lines


async def measured(what: str, seconds: float, most: float, late: float) -> float:
    """Print this process's share of a processor and the loop's lateness; gives the seconds it took."""
    lateness = Lateness()
    began, worked = time.perf_counter(), time.process_time()
    with lateness.watching():
        await asyncio.sleep(seconds)
    took = time.perf_counter() - began
    share = (time.process_time() - worked) / took * 100
    print(
        f"{what}: {share:.0f} % of a processor, at most {most:.0f}; "
        f"lateness p95 {p95(lateness.late):.1f} ms, at most {late:.0f}; "
        f"longest slice of work {max(lateness.held):.0f} ms",
        flush=True,
    )
    return took


async def soak(load: Load, lines: LogLines) -> None:
    """Changes and lines go on, once the reader holds as many lines as it may."""
    while len(lines.buffer) == lines.buffer.end:
        await asyncio.sleep(0.5)
    gc.collect()
    before, came = _resident(), lines.buffer.end
    load.order(f"update {UPDATES} {_SOAK}")
    await asyncio.sleep(_SOAK + 1)
    gc.collect()
    grown = _resident() / before - 1
    print(
        f"{UPDATES * _SOAK:,.0f} changes and {lines.buffer.end - came:,} lines more: memory {before:.0f} MB, "
        f"grown by {grown * 100:.1f} %, at most 10"
    )


async def main(load: Load, seconds: float) -> None:
    """Print every figure."""
    with tempfile.TemporaryDirectory(prefix="gondolier-bench-") as home:
        async with console(load, Path(home)) as driven:
            await table(driven, load, seconds)
            await reader(driven, load, 1, seconds)
            await driven.press("escape")
            await driven.until(lambda: driven.app.screen is driven.main)
            await soak(load, await reader(driven, load, 50, seconds))


if __name__ == "__main__":
    print(calibrate())
    server = Load(PODS)
    try:
        asyncio.run(main(server, float(sys.argv[1]) if len(sys.argv) > 1 else _SECONDS))
    finally:
        server.end()
