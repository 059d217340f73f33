"""Helm as the witness: drawn charts go through their lives, and each plan is compared with the audit log."""

from __future__ import annotations

import asyncio
import json
import random
import re
import shutil
from collections.abc import AsyncIterator, Iterator
from pathlib import Path
from typing import Any

import psutil
import pytest
import yaml

from core.kube.client.api import Cluster
from core.kube.helm.program import cluster_flags
from core.support.programs import run
from tests.apiserver.deploying import Administrator, operator_of
from tests.apiserver.servers import running
from tests.apiserver.witness.charts import JOB, RELEASE, Chart, Drawer, files_of, with_job
from tests.apiserver.witness.cluster import CLAIMS, POLICY, add_theirs, deletions, ending_jobs, settled_world
from tests.apiserver.witness.verdict import Case
from tests.releases import needs_helm, release, write_files
from tests.seed import SEED
from tests.simulator.home import Home

pytestmark = [needs_helm, pytest.mark.long, pytest.mark.timeout(900)]

COUNT = 24
EVENTS = 6

_REFUSED_BY_CHART = ("PASSWORDS ERROR", "is immutable", "already exists")
"""A chart's own mistakes, about which no command helps."""


@pytest.fixture(scope="module")
def place(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("witness")


@pytest.fixture(scope="module")
def config(place: Path) -> Iterator[dict[str, Any]]:
    (place / "policy.yaml").write_text(json.dumps(POLICY))
    flags = [f"--audit-policy-file={place / 'policy.yaml'}", f"--audit-log-path={place / 'audit.log'}"]
    with running(place, flags=flags) as kubeconfig:
        yield kubeconfig


@pytest.fixture
async def operator(
    cluster: Cluster, place: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[Administrator]:
    async with operator_of(cluster, place, tmp_path, monkeypatch) as opened, ending_jobs(cluster):
        yield opened


class Life:
    """One release with all that happens to it; `findings` are the broken promises."""

    def __init__(self, operator: Administrator, log: Path, chance: random.Random) -> None:
        self.findings: list[str] = []
        self._operator = operator
        self._log = log
        self._chance = chance
        self._place = f"{operator.namespace}-own"
        self._drawer = Drawer(chance, self._place)
        self._chart = self._drawer.first()
        self._edition = 0

    async def live(self) -> None:
        await self._deploy(self._chart)
        events = [self.upgrade, self.upgrade, self.fail, self.kill, self.roll_back, self.remove]
        for event in [*self._chance.choices(events, k=EVENTS), self._chance.choice((self.fail, self.upgrade))]:
            print(f"# {event.__name__}")
            await event()
        await self.remove()

    async def upgrade(self) -> None:
        self._chart = self._drawer.changed(self._chart)
        events = self._chance.choice(("", "", "", "pre-install,post-upgrade", "pre-delete"))
        outcome = self._chance.choice(("Succeeded", "Failed")) if events == "pre-delete" else "Succeeded"
        await self._deploy(with_job(self._chart, events, outcome) if events else self._chart)

    async def fail(self) -> None:
        events = self._chance.choice(("pre-install,pre-upgrade", "post-install,post-upgrade"))
        await self._deploy(with_job(self._drawer.changed(self._chart), events, "Failed"))

    async def kill(self) -> None:
        events = self._chance.choice(("pre-install,pre-upgrade", "post-install,post-upgrade"))
        await self._deploy(with_job(self._drawer.changed(self._chart), events, "Pending"), is_killed=True)
        await self._deploy(self._chart)

    async def roll_back(self) -> None:
        await self._helm("rollback", RELEASE, "--no-hooks")

    async def remove(self) -> None:
        if not await self._deploy(None):
            assert await self._deploy(None), "the advice has not helped"

    async def _deploy(self, chart: Chart | None, *, is_killed: bool = False) -> bool:
        """Plan, deploy and judge; after a failure, follow the advice."""
        cluster, lab = self._operator.cluster, self._operator.lab
        await add_theirs(cluster, self._place, await settled_world(cluster, self._place))
        await self._declare(chart)
        before, claims = await settled_world(cluster, self._place), await self._claims()
        plan, offset = await lab.plan(), self._log.stat().st_size
        message = await self._kill_in_hook() if is_killed else await self._run()
        case = Case(plan, before, await settled_world(cluster, self._place), [*deletions(self._log, offset)], claims)
        findings = [*case.findings(is_complete=not message, is_removal=chart is None)]
        if message and not is_killed:
            findings += await self._follow(message)
        print(*findings, message, sep="\n")
        self.findings += findings
        return not message

    async def _declare(self, chart: Chart | None) -> None:
        self._edition += 1
        shutil.rmtree(self._operator.folder / "shop")
        files = write_files(self._operator.folder / "shop", files_of(chart or {}, self._edition))
        print(*(f"{file.name}: {file.read_text().strip()}" for file in sorted(files.glob("templates/*"))), sep="\n")
        await self._operator.apply(*([] if chart is None else [release(namespace=self._place, wait=False)]))

    async def _run(self) -> str:
        outcome = await self._operator.lab.deploy()
        return "" if outcome.good else outcome.message

    async def _kill_in_hook(self) -> str:
        cluster, path = self._operator.cluster, f"/apis/batch/v1/namespaces/{self._place}/jobs/{JOB}"
        former = await cluster.get(path) or {"metadata": {"uid": ""}}
        with Home(self._operator.lab.home).start("deploy", "shop") as process:
            while process.poll() is None:
                if (job := await cluster.get(path)) and job["metadata"]["uid"] != former["metadata"]["uid"]:
                    for each in (process, *psutil.Process(process.pid).children()):
                        each.kill()
                await asyncio.sleep(0.1)
        return "killed, or failed before its hook"

    async def _follow(self, message: str) -> list[str]:
        commands = [text for text in re.findall(r"`([^`]+)`", message) if text.startswith("kubectl ")]
        for command in (command for command in commands if " logs " not in command):
            await run("sh", "-c", command, timeout=120)
        is_explained = commands or any(text in message for text in _REFUSED_BY_CHART)
        return [] if is_explained else [f"a failure without a command that helps: {message}"]

    async def _claims(self) -> frozenset[str]:
        """By Helm's own account of its newest revision."""
        manifests = [*filter(None, yaml.safe_load_all(await self._helm("get", "manifest", RELEASE)))]
        names = {manifest["metadata"]["name"] for manifest in manifests if manifest["kind"].lower() in CLAIMS}
        return frozenset(names | ({"data-db-0"} if any(part["kind"] == "StatefulSet" for part in manifests) else set()))

    async def _helm(self, *words: str) -> str:
        async with cluster_flags(self._operator.cluster, self._place) as flags:
            return (await run("helm", *words, *flags, check=False, timeout=120)).stdout


@pytest.mark.parametrize("number", range(COUNT))
async def test_every_deletion_was_in_the_plan_and_every_loss_was_named(
    operator: Administrator, place: Path, number: int
) -> None:
    life = Life(operator, place / "audit.log", random.Random(f"{SEED}{number}"))
    await life.live()
    assert life.findings == []
