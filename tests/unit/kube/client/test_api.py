"""Reading and writing raw objects, and the error messages."""

from __future__ import annotations

import asyncio
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import pytest
from aiohttp import ClientResponse

from core.kube.client.api import Cluster
from core.kube.client.errors import Busy, Conflict, Forbidden
from core.kube.rows import PodRow
from core.support.errors import Refusal, Trouble, Unreachable
from tests.unit.kube.conftest import kubeconfig
from tests.unit.kube.fake_api import FakeApi, Fault
from tests.unit.kube.samples import PODS, pod


async def test_a_missing_object_is_none(cluster: Cluster) -> None:
    assert await cluster.get(f"{PODS}/web") is None
    assert await cluster.read(f"{PODS}/web", PodRow) is None


async def test_an_object_is_decoded_to_a_typed_row(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/web", pod("web"))
    row = await cluster.read(f"{PODS}/web", PodRow)
    assert row is not None
    assert (row.metadata.name, row.spec.node_name) == ("web", "kube-2")
    assert row.status.container_statuses[0].container_id == "containerd://web-0"


async def test_an_idle_connection_is_reused(api: FakeApi, cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    api.put(f"{PODS}/web", pod("web"))
    now = time.monotonic()
    for seconds, connections in ((0, 1), (20, 1), (80, 1), (160, 2)):
        monkeypatch.setattr("aiohttp.connector.monotonic", lambda later=now + seconds: later)
        assert await cluster.get(f"{PODS}/web")
        assert len(api.peers) == connections, f"after {seconds} s"


async def test_a_watch_that_begins_as_the_client_is_retired_ends(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    start = ClientResponse.start

    async def start_and_retire(response: ClientResponse, connection: Any) -> ClientResponse:
        await start(response, connection)
        await cluster.retire("another server")
        return response

    monkeypatch.setattr(ClientResponse, "start", start_and_retire)
    with pytest.raises(Unreachable):
        async with asyncio.timeout(30), cluster.stream(PODS, [("watch", "true"), ("resourceVersion", "0")]) as response:
            await response.content.read()


async def test_a_list_contains_all_pages(api: FakeApi, cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("core.kube.client.api.PAGE", 3)
    for number in range(8):
        api.put(f"{PODS}/web-{number}", pod(f"web-{number}"))
    rows = await cluster.list(PODS, PodRow, labels="id=web")
    assert [row.metadata.name for row in rows] == [f"web-{number}" for number in range(8)]
    assert len(api.asked("GET", "limit=3")) == 3


async def test_a_list_with_expired_pages_is_read_again(
    api: FakeApi, cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("core.kube.client.api.PAGE", 2)
    for number in range(5):
        api.put(f"{PODS}/web-{number}", pod(f"web-{number}"))
    expired = {"reason": "Expired", "message": "The provided continue parameter is too old"}
    api.faults.append(Fault("GET", "continue=4", 410, expired))
    rows = await cluster.list(PODS, PodRow)
    assert [row.metadata.name for row in rows] == [f"web-{number}" for number in range(5)]
    assert "limit" not in api.requests[-1][1]


async def test_selectors_filter_the_list(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/web", pod("web"))
    api.put(f"{PODS}/other", pod("other") | {"spec": {"nodeName": "kube-3"}})
    rows = await cluster.list("/api/v1/pods", PodRow, fields="spec.nodeName=kube-3")
    assert [row.metadata.name for row in rows] == ["other"]


async def test_apply_creates_and_updates(api: FakeApi, cluster: Cluster) -> None:
    manifest = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web", "namespace": "default"}, "spec": {}}
    await cluster.apply(manifest)
    await cluster.apply(manifest | {"spec": {"nodeName": "kube-9"}})
    assert api.objects[f"{PODS}/web"]["spec"] == {"nodeName": "kube-9"}
    assert len(api.asked("PATCH", "web")) == 2
    assert all("fieldManager=gondolier" in path and "force=true" in path for path in api.asked("PATCH", "web"))


async def test_a_dry_run_changes_nothing(api: FakeApi, cluster: Cluster) -> None:
    manifest = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web"}, "spec": {}}
    await cluster.apply(manifest, dry_run=True)
    assert api.objects == {}
    assert len(api.asked("PATCH", "dryRun=All")) == 1


async def test_applying_an_unknown_kind_is_refused(cluster: Cluster) -> None:
    with pytest.raises(Refusal, match="no kind Gadget in v1"):
        await cluster.apply({"apiVersion": "v1", "kind": "Gadget", "metadata": {"name": "g"}})


async def test_creating_twice_is_a_conflict(cluster: Cluster) -> None:
    await cluster.create(PODS, pod("web"))
    with pytest.raises(Conflict, match="already exists"):
        await cluster.create(PODS, pod("web"))


async def test_deleting_by_uid_keeps_a_newer_object(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/web", pod("web"))
    with pytest.raises(Conflict):
        await cluster.delete(f"{PODS}/web", uid="another")
    assert f"{PODS}/web" in api.objects
    assert await cluster.delete(f"{PODS}/web", uid=api.objects[f"{PODS}/web"]["metadata"]["uid"])
    assert not await cluster.delete(f"{PODS}/web")


async def test_forbidden_contains_the_message_of_the_server(api: FakeApi, cluster: Cluster) -> None:
    said = {"kind": "Status", "message": 'pods is forbidden: User "bob" cannot create resource "pods"', "code": 403}
    api.faults.append(Fault("POST", "/pods", 403, said))
    with pytest.raises(Forbidden) as caught:
        await cluster.create(PODS, pod("web"))
    assert str(caught.value) == f"{cluster.name}: {said['message']}"


async def test_a_busy_server_names_the_time_to_retry(api: FakeApi, cluster: Cluster) -> None:
    api.faults.append(Fault("GET", "/pods", 429, {"message": "too many"}, {"Retry-After": "7"}))
    with pytest.raises(Busy) as caught:
        await cluster.get(PODS)
    assert caught.value.after == 7


@pytest.mark.parametrize(("status", "expected"), [(400, Refusal), (422, Refusal), (401, Trouble), (503, Busy)])
async def test_every_status_has_its_exception(
    api: FakeApi, cluster: Cluster, status: int, expected: type[Trouble]
) -> None:
    api.faults.append(Fault("GET", "/pods", status, {"message": "no such luck"}))
    with pytest.raises(expected, match="no such luck") as caught:
        await cluster.get(PODS)
    assert type(caught.value) is expected


async def test_an_unreachable_server_is_reported_without_secrets() -> None:
    async with Cluster(kubeconfig("http://127.0.0.1:1"), "alpha") as away:
        with pytest.raises(Unreachable, match="alpha") as caught:
            await away.get(PODS)
    assert "s3cret" not in str(caught.value)
    assert caught.value.what == "the API server does not answer: 127.0.0.1:1: Connection refused"


async def test_an_invalid_kubeconfig_is_reported(tmp_path: Path) -> None:
    file = tmp_path / "config"
    file.write_text("contexts: []\n")
    with pytest.raises(Trouble, match="kubeconfig cannot be used"):
        await Cluster(file, "alpha").get(PODS)


def test_the_modules_do_not_import_kubernetes_or_http_libraries() -> None:
    code = (
        "import sys, core.kube.client.waiting, core.kube.logs.following, core.kube.operations.drain;"
        "import core.kube.streams.debugging, core.kube.streams.exec;"
        "import core.workloads.pods.actions, core.workloads.pods.steps;"
        "print([name for name in ('kubernetes_asyncio', 'aiohttp', 'asyncssh') if name in sys.modules])"
    )
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert done.stdout.strip() == "[]"
