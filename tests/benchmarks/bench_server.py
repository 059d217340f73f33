"""Consoles through a server, beside the same consoles with direct access to the same simulated clusters.

python -m tests.benchmarks.bench_server [CONSOLES [CLUSTERS]]

A console is its backend with one live table. Nothing is painted: that takes the same time either way. The server's
consoles follow the statuses of all environments throughout, so that the simulator has the same load in both cases.
"""

from __future__ import annotations

import asyncio
import subprocess
import sys
import tempfile
import time
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial
from pathlib import Path
from statistics import median, quantiles

import psutil
import requests

from core.api.backend import ConsoleApi
from core.api.live.clusters import Listing
from core.api.logs import LogQuery
from core.api.objects import ClusterRef
from core.api.tables import TableQuery
from core.backend import Backend
from core.backend.worker import Worker
from core.kube.client.api import Cluster
from core.remote.backend import TeamBackend
from core.simulator.client import Client
from core.store.store import Store
from tests.benchmarks.calibration import calibrate
from tests.benchmarks.chatty_simulator import LINES
from tests.server.serving import Server
from tests.simulator.home import document
from tests.simulator.lab import Lab

CHANGES, PAUSE = 300, 0.12
"""A table takes at most ten changes a second, so a quicker pace would measure that. They outlast a probe's interval."""
MAPS = "/api/v1/namespaces/default/configmaps"


class Delays:
    """The milliseconds from the request that changes an object to its row in each table."""

    def __init__(self) -> None:
        self.sent: dict[str, float] = {}
        self.measured: list[float] = []

    async def watch(self, listing: Listing) -> None:
        seen = {""}
        async for _ in listing.changes():
            for mark in {row.labels.get("mark", "") for row in listing.rows.values()} - seen:
                seen.add(mark)
                self.measured += [(time.perf_counter() - self.sent[mark]) * 1000] if mark in self.sent else []

    async def change(self, writers: Sequence[Cluster]) -> None:
        for number in range(CHANGES):
            self.sent[mark := str(time.time_ns())] = time.perf_counter()
            await writers[number % len(writers)].patch(f"{MAPS}/changing", {"metadata": {"labels": {"mark": mark}}})
            await asyncio.sleep(PAUSE)

    def __str__(self) -> str:
        ranks = quantiles(self.measured, n=100)
        return f"median {ranks[49]:.1f} ms, p95 {ranks[94]:.1f} ms, p99 {ranks[98]:.1f} ms ({len(self.measured)} rows)"


@asynccontextmanager
async def opened(kind: type[Backend | TeamBackend], home: Path) -> AsyncIterator[ConsoleApi]:
    with Store(home) as store:
        backend = kind(store, worker=Worker())
        try:
            yield backend
        finally:
            await backend.close()


@asynccontextmanager
async def following(consoles: Sequence[ConsoleApi], refs: Sequence[ClusterRef]) -> AsyncIterator[None]:
    """From the first status of each environment on each console."""

    async def follow(console: ConsoleApi, environment: str, arrived: asyncio.Event) -> None:
        async for _ in console.environments.changes(environment):
            arrived.set()

    arrivals = {(console, ref.environment): asyncio.Event() for console in consoles for ref in refs}
    async with asyncio.TaskGroup() as group:
        tasks = [group.create_task(follow(*pair, arrived)) for pair, arrived in arrivals.items()]
        await asyncio.gather(*(arrived.wait() for arrived in arrivals.values()))
        yield
        for task in tasks:
            task.cancel()


async def measure_delays(
    consoles: Sequence[ConsoleApi], refs: Sequence[ClusterRef], writers: Sequence[Cluster]
) -> Delays:
    delays, tasks = Delays(), []
    async with AsyncExitStack() as stack:
        for number, console in enumerate(consoles):
            query = TableQuery((refs[number % len(refs)],), "configmaps", ("default",))
            tasks.append(
                asyncio.create_task(delays.watch(await stack.enter_async_context(console.live.listing(query))))
            )
        await asyncio.sleep(5)
        await delays.change(writers)
        for task in tasks:
            task.result() if task.done() else task.cancel()
        await asyncio.wait(tasks)
    return delays


async def log_rate(console: ConsoleApi, ref: ClusterRef) -> float:
    """Lines a second, as the median of three."""
    rates = []
    for _ in range(3):
        count, started = 0, time.perf_counter()
        async for records in console.live.logs(LogQuery(clusters=(ref,), namespaces=("default",), follow=False)):
            count += len(records)
        assert count == LINES, count
        rates.append(count / (time.perf_counter() - started))
    return median(rates)


async def compare(server: Server, refs: Sequence[ClusterRef], count: int) -> None:
    async with AsyncExitStack() as stack:
        direct = [await stack.enter_async_context(opened(Backend, server.home.path)) for _ in range(count)]
        homes = [server.user(f"user-{number}", "operate").path for number in range(count)]
        served = [await stack.enter_async_context(opened(TeamBackend, home)) for home in homes]
        owner = Backend(stack.enter_context(Store(server.home.path))).clusters
        managed = [await stack.enter_async_context(owner.managed(ref.environment, ref.cluster)) for ref in refs]
        writers = [await cluster.site.cluster() for cluster in managed]
        await asyncio.gather(*(writer.create(MAPS, {"metadata": {"name": "changing"}}) for writer in writers))
        pods = "/api/v1/namespaces/default/pods"
        pod = server.admin("GET", f"//clusters/{refs[0]}{pods}")["items"][0]["metadata"]["name"]
        read_log = partial(server.admin.request, "GET", f"//clusters/{refs[0]}{pods}/{pod}/log", stream=True)
        async with following(served, refs):
            print(f"a change, direct:             {await measure_delays(direct, refs, writers)}")
            print(f"a change, through the server: {await measure_delays(served, refs, writers)}")
            with read_log():
                print(f"the same beside a log that is not read: {await measure_delays(served, refs, writers)}")
                print(f"the server's memory: {memory(server):.0f} MB")
        rates = [await log_rate(consoles[0], refs[0]) for consoles in (direct, served)]
        print(f"a log: {rates[0]:,.0f} lines/s direct, {rates[1]:,.0f} through the server: {rates[1] / rates[0]:.2f}")
        rates = [await direct_byte_rate(writers[0], f"{pods}/{pod}/log"), served_byte_rate(read_log)]
        print(f"unparsed: {rates[0]:.0f} MB/s direct, {rates[1]:.0f} through the server: {rates[1] / rates[0]:.2f}")


async def direct_byte_rate(cluster: Cluster, path: str) -> float:
    started = time.perf_counter()
    async with cluster.forward("GET", path, {}, b"") as response:
        size = sum([len(chunk) async for chunk in response.content.iter_any()])
    return size / 1e6 / (time.perf_counter() - started)


def served_byte_rate(read_log: Callable[[], requests.Response]) -> float:
    started = time.perf_counter()
    with read_log() as response:
        size = sum(map(len, response.iter_content(None)))
    return size / 1e6 / (time.perf_counter() - started)


def memory(server: Server) -> float:
    assert server.process is not None
    return float(psutil.Process(server.process.pid).memory_info().rss / 1e6)


async def deploy(home: Path, names: Sequence[str]) -> None:
    while await Client(home).status() is None:
        await asyncio.sleep(0.1)
    with Store(home) as store:
        for name in names:
            lab = Lab(home, store, name)
            outcome = await lab.deploy(document(1, 1, 1).replace("environment: lab", f"environment: {name}"))
            assert outcome.good, outcome.message
            await lab.backend.close()


def main(consoles: int = 50, clusters: int = 20) -> None:
    print(f"{calibrate()}\n{consoles} consoles on {clusters} clusters")
    refs = [ClusterRef(f"lab-{number}", "alpha") for number in range(clusters)]
    with tempfile.TemporaryDirectory() as directory:
        server = Server(Path(directory))
        with subprocess.Popen(
            [sys.executable, "-m", "tests.benchmarks.chatty_simulator"], env=server.home.environ
        ) as simulator:
            try:
                asyncio.run(deploy(server.home.path, [ref.environment for ref in refs]))
                server.start()
                asyncio.run(compare(server, refs, consoles))
            finally:
                server.close()
                simulator.terminate()


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
