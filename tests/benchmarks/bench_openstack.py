"""What provisioning on OpenStack costs: calls of a plan that finds nothing, and eight machines at once against one.

Run as `python -m tests.benchmarks.bench_openstack`, as root, with Debian's mariadb-server and rabbitmq-server. The
services are real and share this box's processors, which a cloud's do not: eight servers are eight times the work for
them. So the same is measured with every answer held back for a while, as over a network, and beside each time stands
what the services used of the processors in it: where that is nearly all of them, the time is theirs and not the
provider's. What the provider itself adds shows against a fake cloud, which needs none of that; it comes
first.
"""

from __future__ import annotations

import asyncio
import itertools
import os
import sys
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any
from unittest.mock import patch

from keystoneauth1.session import Session

from core.model.environment import Environment
from core.model.schema.machine_names import machines
from core.model.schema.providers import OpenStack
from core.providers.base import MachineSpec
from core.providers.openstack.objects.names import Marks
from core.providers.openstack.provider import OpenStackCloud
from core.store.store import Store
from tests.benchmarks.calibration import calibrate
from tests.benchmarks.fake_cloud import serving_fake_cloud
from tests.openstack.documents import environment
from tests.openstack.project import Lines, Project, spec
from tests.openstack.proxy import Flight, Proxy, proxying
from tests.openstack.testbed.install import obstacle
from tests.openstack.testbed.services import Testbed, running

LATENCIES = (0.0, 1.0, 3.0)
"""Seconds that each answer is held back, one measurement for each."""


ANSWER, BOOT = 0.25, 3.0
"""Seconds until the fake cloud answers, and until a server of it runs."""


def main() -> int:
    """Print the figures, or why there are none."""
    _print_line(f"{calibrate()}; load {os.getloadavg()[0]:.1f}")
    _measure_fake_cloud()
    if reason := obstacle():
        _print_line(f"real services: not measured: {reason}")
        return 0
    with tempfile.TemporaryDirectory() as home, running(Path(home) / "testbed") as bed, proxying() as proxy:
        clouds = Path(home) / "clouds.yaml"
        proxy.clouds(bed.place.clouds, clouds)
        os.environ["OS_CLIENT_CONFIG_FILE"] = str(clouds)
        with Store(Path(home) / "home") as store:
            _measure(bed, store, proxy)
    return 0


def _measure_fake_cloud() -> None:
    """Measure against the fake cloud, through the same provider."""
    declared = environment(5, 2)
    with tempfile.TemporaryDirectory() as home, serving_fake_cloud(ANSWER, BOOT, Path(home) / "clouds.yaml"):
        os.environ["OS_CLIENT_CONFIG_FILE"] = str(Path(home) / "clouds.yaml")
        specs = [spec(declared, Path(home), entry.name) for entry in machines(declared.clusters()[0])]
        alone, together = (
            asyncio.run(_create_seconds(declared, specs[:1])),
            asyncio.run(_create_seconds(declared, specs)),
        )
    _print_line(f"fake cloud: answers after {ANSWER} s, servers run after {BOOT:.0f} s")
    _print_line(f"  the longest chain alone: {alone:.1f} s; 1 + 5 + 2 machines together: {together:.1f} s")
    _print_line(f"  that is {together / alone:.2f} times as long (wanted: at most 1.5)")


async def _create_seconds(declared: Environment, specs: Sequence[MachineSpec]) -> float:
    """Seconds until these machines run, on ground that is laid; nothing of them is left when this returns."""
    assert isinstance(declared.provider, OpenStack)
    cloud = OpenStackCloud(Marks(declared.name, "0" * 12, "0" * 12), declared.provider)
    try:
        await cloud.create_network(specs, Lines())
        started = time.perf_counter()
        await asyncio.gather(*(cloud.create(machine, Lines()) for machine in specs))
        seconds = time.perf_counter() - started
        await cloud.remove_all(Lines())
        return seconds
    finally:
        await cloud.close()


@dataclass(frozen=True, slots=True)
class Took:
    """What making some machines took: seconds, the requests in flight, and processor seconds: of the services, and of
    everything on the box.
    """

    seconds: float
    flights: Sequence[Flight]
    services: float
    box: float

    def __str__(self) -> str:
        have = self.seconds * (os.cpu_count() or 1)
        return (
            f"{self.seconds:.1f} s: {len(self.flights)} calls, {_longest_chain(self.flights)} of them in sequence, "
            f"{_max_concurrency(self.flights)} at once at most, {self._mean():.1f} on average; the services used "
            f"{self.services:.1f} s of processor time, {self.services / have:.0%} of what there was; "
            f"all of the box used {self.box / have:.0%}"
        )

    def _mean(self) -> float:
        return sum(flight.ended - flight.begun for flight in self.flights) / self.seconds


def _box_used() -> float:
    """Seconds of processor time that were not idle since the box started; source: proc(5), `/proc/stat`."""
    user, nice, system, _, _, interrupts, soft, *_ = map(int, Path("/proc/stat").read_text().split(maxsplit=8)[1:8])
    return (user + nice + system + interrupts + soft) / os.sysconf("SC_CLK_TCK")


def _max_concurrency(flights: Sequence[Flight]) -> int:
    """The most requests that were under way at one time."""
    changes = sorted([(flight.begun, 1) for flight in flights] + [(flight.ended, -1) for flight in flights])
    return max(itertools.accumulate(change for _, change in changes), default=0)


def _longest_chain(flights: Sequence[Flight]) -> int:
    """The most requests of which none began before the one before had its answer: the longest possible chain."""
    count, free = 0, 0.0
    for request in sorted(flights, key=lambda flight: flight.ended):
        if request.begun >= free:
            count, free = count + 1, request.ended
    return count


def _measure(bed: Testbed, store: Store, proxy: Proxy) -> None:
    # A member's quota of floating addresses and servers is enough for eight machines.
    project = Project(bed, store, environment(5, 2))
    for latency in LATENCIES:
        _print_line(f"answers held back by {latency:.0f} s")
        _machines(project, proxy, latency)
    # Straight to the services: where endpoints come from the catalogue, versions are asked for once.
    os.environ["OS_CLIENT_CONFIG_FILE"] = str(bed.place.clouds)
    for workers in (1, 5):
        project.deployed(environment(workers, 2))
        _plan(project)
    project.clean()


def _machines(project: Project, proxy: Proxy, latency: float) -> None:
    names = [entry.name for entry in machines(project.environment.clusters()[0])]
    specs = [project.spec(name) for name in names]
    project.with_cloud(lambda cloud: cloud.create_network(specs, Lines()))

    def timed(*some: MachineSpec) -> Took:
        proxy.latency = latency
        return project.with_cloud(partial(_timed, specs=some, proxy=proxy, bed=project.bed))

    # Control plane and gateways have a floating address, and so the longest chain of calls.
    alone, together = timed(specs[0]), timed(*specs)
    _print_line(f"  the longest chain alone: {alone}")
    _print_line(f"  1 + 5 + 2 machines together: {together}")
    _print_line(f"  that is {together.seconds / alone.seconds:.2f} times as long (wanted: at most 1.5)")


async def _timed(cloud: OpenStackCloud, specs: Sequence[MachineSpec], proxy: Proxy, bed: Testbed) -> Took:
    """What it takes until these machines run; they are gone again when this returns."""
    await cloud.machines()
    proxy.flights.clear()
    services, box, started = bed.processes.used(), _box_used(), time.perf_counter()
    await asyncio.gather(*(cloud.create(spec, Lines()) for spec in specs))
    seconds = time.perf_counter() - started
    took = Took(seconds, tuple(proxy.flights), bed.processes.used() - services, _box_used() - box)
    proxy.latency = 0.0
    await asyncio.gather(*(cloud.delete(spec.name, Lines()) for spec in specs))
    return took


def _plan(project: Project) -> None:
    count = len(project.store.machines.list("lab"))
    asked = 0
    send = Session._send_request

    def counted(*arguments: Any, **more: Any) -> Any:
        nonlocal asked
        asked += 1
        return send(*arguments, **more)

    with patch.object(Session, "_send_request", counted):
        started = time.perf_counter()
        changes = project.plan()
        took = time.perf_counter() - started
    if changes:
        raise RuntimeError(f"the plan found {changes}")
    _print_line(f"plan that finds nothing, {count} machines: {took:.1f} s (at most 3), {asked} calls (at most 15)")


def _print_line(text: str) -> None:
    print(text, flush=True)


if __name__ == "__main__":
    sys.exit(main())
