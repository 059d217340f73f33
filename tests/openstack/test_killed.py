"""After a process was killed right after any write, the next one continues without duplicates or losses.

One test kills each run after a seeded random number of writes, the other after every single write.
"""

from __future__ import annotations

import itertools
import json
import os
import random
import signal
import subprocess
import sys
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.openstack.documents import declaration, environment
from tests.openstack.driving import port
from tests.openstack.inventory import inventory
from tests.openstack.project import Project

pytestmark = pytest.mark.long

Baseline = dict[str, list[str]]

MOST_RUNS = 80
"""More writes than an environment of three machines needs."""


@dataclass(frozen=True, slots=True)
class Stage:
    """A stage of the lifecycle that is reached despite killed runs.

    `span` is after how many writes by chance, all fewer than it takes; `deaths` is how many runs die at the least when
    each dies at its first write: those that are under way beside it are done, too.
    """

    what: str
    workers: int
    gateways: int
    ports: tuple[str, ...]
    span: tuple[int, int]
    deaths: int


LIFE = (
    Stage("make", 1, 1, ("80/TCP/public",), (5, 18), 10),
    Stage("scale up", 2, 2, ("80/TCP/public",), (1, 4), 3),
    Stage("change the rules", 2, 2, ("80/TCP/cloud", "5353/UDP/public"), (1, 2), 1),
    Stage("scale down", 1, 1, ("80/TCP/cloud", "5353/UDP/public"), (1, 4), 2),
)
DESTROY = Stage("destroy", 1, 1, (), (2, 6), 4)


def _run(order: str, file: Path, ports: Iterable[str], kill_after: int) -> subprocess.CompletedProcess[str]:
    published = [word for port in ports for word in ("--publish", port)]
    command = [sys.executable, "-m", "tests.openstack.driving", order, str(file), *published]
    return subprocess.run(
        [*command, "--kill-after", str(kill_after)], capture_output=True, text=True, env=dict(os.environ), check=False
    )


def _until_done(order: str, file: Path, ports: Iterable[str], points: Iterable[int]) -> int:
    """Repeat a run, killing each after a number of writes, until one finishes; returns the number of killed runs."""
    for deaths, point in enumerate(itertools.islice(points, MOST_RUNS)):
        completed = _run(order, file, ports, point)
        if completed.returncode == 0:
            return deaths
        assert completed.returncode == -signal.SIGKILL, completed.stdout + completed.stderr
    raise AssertionError(f"{order} did not end within {MOST_RUNS} runs")


def test_killed_after_some_writes(project: Project, baseline: Baseline, tmp_path: Path, chance: random.Random) -> None:
    def some(stage: Stage) -> Iterator[int]:
        while True:
            yield chance.randint(*stage.span)

    deaths = _killed(project, baseline, tmp_path, some)
    assert min(deaths.values()) >= 1, deaths


def test_killed_after_every_single_write(project: Project, baseline: Baseline, tmp_path: Path) -> None:
    deaths = _killed(project, baseline, tmp_path, lambda _: itertools.repeat(1))
    assert all(deaths[stage.what] >= stage.deaths for stage in (*LIFE, DESTROY)), deaths


def _killed(
    project: Project, baseline: Baseline, directory: Path, points: Callable[[Stage], Iterable[int]]
) -> dict[str, int]:
    """The lifecycle of an environment with runs killed at these points; returns the number of killed runs per stage.

    After each stage nothing is duplicated or missing, and at the end nothing is left.
    """
    file = directory / "lab.json"
    project.store.environments.ensure("lab")
    deaths = {}
    for stage in LIFE:
        file.write_text(json.dumps(declaration(stage.workers, stage.gateways)))
        deaths[stage.what] = _until_done("deploy", file, stage.ports, points(stage))
        project.environment = environment(stage.workers, stage.gateways)
        assert _new(project, baseline) == _expected(stage), stage.what
        assert project.plan(*map(port, stage.ports)) == [], stage.what
        assert _untagged(project) == [], stage.what
    deaths[DESTROY.what] = _until_done("destroy", file, DESTROY.ports, points(DESTROY))
    assert inventory(project.bed.place.clouds) == baseline
    return deaths


def _new(project: Project, baseline: Baseline) -> dict[str, int]:
    """The number of the environment's objects by kind; the rules are checked by a plan."""
    current = inventory(project.bed.place.clouds)
    return {kind: len(current[kind]) - len(baseline[kind]) for kind in current if kind != "security_group_rules"}


def _untagged(project: Project) -> list[str]:
    """The environment's objects without the tag."""
    network = project.user.network
    kinds = (network.networks, network.subnets, network.routers, network.security_groups, network.ports, network.ips)
    owned = [
        resource
        for listed in kinds
        for resource in listed()
        if (resource.description or "").startswith("gondolier lab ")
    ]
    return [resource.name or resource.id for resource in owned if "gondolier-env=lab" not in resource.tags]


def _expected(stage: Stage) -> dict[str, int]:
    machines = 1 + stage.workers + stage.gateways
    return {
        "servers": machines,
        "server_groups": 1,
        "key_pairs": 0,
        "networks": 1,
        "subnets": 1,
        "routers": 1,
        # Ports of the machines and one of the router; the port of its gateway belongs to no project.
        "ports": machines + 1,
        "ips": 1 + stage.gateways,
        "security_groups": 4,
    }
