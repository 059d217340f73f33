"""Live operations on the deployed lab: into real containers, through real kubelets, HAProxy, etcd and SSH."""

from __future__ import annotations

import asyncio
import os
import subprocess
import urllib.request
from collections.abc import AsyncIterator, Callable
from contextlib import aclosing
from pathlib import Path

import pytest

from core.api.live.clusters import Listing, LiveApi
from core.api.logs import LogQuery, LogRecord
from core.api.objects import ClusterRef, Target
from core.api.operations import Finished, JournalQuery
from core.api.tables import TableQuery
from core.backend import Backend
from core.backend.worker import Worker
from core.kube.tables.kinds import DEPLOYMENT, NODE
from core.store.store import Store
from tests.kubernetes.lab import Lab

ALPHA = ClusterRef("lab", "alpha")


@pytest.fixture
async def backend(deployed: Lab, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Backend]:
    """The backend as the console opens it."""
    for name, value in deployed.environment.items():
        if os.environ.get(name) != value:
            monkeypatch.setenv(name, value)
    with Store(deployed.home) as store:
        backend = Backend(store, worker=Worker())
        yield backend
        await backend.close()


@pytest.fixture
def live(backend: Backend) -> LiveApi:
    return backend.live


async def _until(listing: Listing, condition: Callable[[], bool]) -> None:
    async with asyncio.timeout(120), aclosing(listing.changes()) as changes:
        async for _ in changes:
            if condition():
                return


async def _pods(live: LiveApi) -> list[Target]:
    """The pods of the application, all of them ready."""
    async with live.listing(TableQuery((ALPHA,), "pods", ("default",))) as listing:

        def ready() -> bool:
            rows = list(listing.rows.values())
            return bool(rows) and all(listing.shape.health(row) == "good" for row in rows)

        await _until(listing, ready)
        return sorted((row.target for row in listing.rows.values()), key=lambda target: target.name)


def _workload(pod: Target) -> Target:
    return Target(ALPHA, DEPLOYMENT, pod.name.rsplit("-", 2)[0], "default")


async def _perform(live: LiveApi, action: str, target: Target, **arguments: str | int) -> str:
    events = [event async for event in live.perform(action, [target], arguments)]
    last = events[-1]
    assert isinstance(last, Finished)
    assert last.failed == 0, events
    return last.text


async def test_a_command_runs_in_a_terminal(live: LiveApi) -> None:
    pod = (await _pods(live))[0]
    output = b""
    async with asyncio.timeout(60), live.shell(pod) as terminal:
        await terminal.write(b"echo over-$((40+2)); exit 3\n")
        async for piece in terminal.output():
            output += piece
    assert b"over-42" in output, output
    assert terminal.status == 3


async def test_files_go_in_and_out(live: LiveApi, tmp_path: Path) -> None:
    pod = (await _pods(live))[0]
    (tmp_path / "a").write_bytes(os.urandom(200_000))
    await _perform(live, "copy-to", pod, local=str(tmp_path / "a"), remote="/tmp/a")
    await _perform(live, "copy-from", pod, remote="/tmp/a", local=str(tmp_path / "b"))
    assert (tmp_path / "a").read_bytes() == (tmp_path / "b").read_bytes()


def _opened(url: str) -> int:
    with urllib.request.urlopen(url, timeout=20) as answer:
        return int(answer.status)


async def test_a_port_forward_to_a_workload_survives_its_pod(live: LiveApi) -> None:
    old = (await _pods(live))[0]
    forward = await live.forward(_workload(old), 80)
    assert await asyncio.to_thread(_opened, forward.url) == 200
    assert "replaced: " in await _perform(
        live, "recreate", next(iter([pod for pod in await _pods(live) if pod.name == forward.pod]))
    )
    assert await asyncio.to_thread(_opened, forward.url) == 200
    assert next(iter(live.forwards())).pod != forward.pod


async def test_a_workloads_logs_continue_after_a_container_restart(live: LiveApi) -> None:
    pods = await _pods(live)
    web = _workload(pods[0])
    forward = await live.forward(pods[0], 80)
    records: list[LogRecord] = []
    async with asyncio.timeout(240), aclosing(live.logs(LogQuery((web,), tail=20))) as batches:
        requested = restarted = False
        async for batch in batches:
            records += batch
            if not requested:
                requested = True
                await asyncio.to_thread(_opened, f"{forward.url}/?one")
            if not restarted and any("?one" in record.text for record in records):
                restarted = True
                await _perform(live, "restart-instance", pods[0])
                await asyncio.to_thread(_opened, f"{forward.url}/?two")
            if any("?two" in record.text for record in records):
                break
    texts = [record.text for record in records]
    assert sum("?one" in text for text in texts) == 1
    kinds = [record.kind for record in records if record.source.pod == pods[0].name]
    assert "restarted" in kinds


@pytest.mark.parametrize(
    ("machine", "unit"),
    [("kube-2", "kubelet"), ("kube-2", "containerd"), ("kube-1", "etcd"), ("gateway-1", "haproxy")],
)
async def test_journals_of_units_are_read(backend: Backend, machine: str, unit: str) -> None:
    log = backend.machines.service_logs(ALPHA, machine, unit, tail=5, follow=False)
    records = [record async for batch in log for record in batch]
    assert records
    assert all(record.time > 1_600_000_000 * 10**9 for record in records), records


async def test_the_gateway_reports_its_traffic(backend: Backend, deployed: Lab) -> None:
    public = next(endpoint for endpoint in deployed.json("endpoints", "lab") if endpoint["scope"] == "public")
    await asyncio.to_thread(_opened, f"http://{public['address']}:{public['port']}/")
    view = await backend.machines.gateway(ALPHA, "gateway-1")
    assert view.trouble == ""
    assert view.version.startswith("2.")
    proxy = next(frontend for frontend in view.proxies if frontend.bind == f":{public['port']}")
    assert proxy.sessions_total >= 1
    assert {server.status for server in proxy.servers} == {"UP"}
    assert view.reload_reason
    assert view.reloaded


async def test_etcd_reports_its_members(backend: Backend) -> None:
    view = await backend.machines.etcd(ALPHA)
    assert len(view.members) >= 3
    assert sum(member.leader for member in view.members) == 1
    assert all(member.db_size > 0 and member.latency for member in view.members), view
    assert view.alarms == ()


async def test_the_ssh_command_logs_in(backend: Backend) -> None:
    words = [*await backend.machines.ssh(ALPHA, "kube-2"), "hostname"]
    completed = await asyncio.to_thread(subprocess.run, words, capture_output=True, text=True, timeout=30, check=False)
    assert completed.stdout == "kube-2\n", completed.stderr


async def test_a_node_is_drained_and_uncordoned(live: LiveApi) -> None:
    node = Target(ALPHA, NODE, "kube-2")
    assert await _perform(live, "drain", node, timeout=120) == "node kube-2 is drained"
    assert await _perform(live, "uncordon", node) == "node kube-2 is uncordoned"
    assert await _pods(live)


async def test_the_actions_are_in_the_journal(backend: Backend) -> None:
    entries = await backend.journal.find(JournalQuery(environment="lab"))
    actions = {entry.action for entry in entries}
    assert {"shell", "copy-to", "forward", "recreate", "restart-instance", "drain", "ssh"} <= actions
    assert all(entry.result == "succeeded" for entry in entries if entry.action != "deploy"), entries
