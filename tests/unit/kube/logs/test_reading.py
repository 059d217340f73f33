"""Reading and following the logs of pods."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, AsyncIterator, Sequence
from contextlib import aclosing

import msgspec
import pytest

from core.api.objects import ClusterRef
from core.kube.client.api import Cluster
from core.kube.logs.following import follow
from core.kube.logs.lines import LogDeleted, LogItem, LogLine, LogLost, LogRestarted, LogResumed
from core.kube.logs.merging import Group, container_names
from core.kube.logs.outages import Outages, now
from core.kube.logs.reading import history, last_lines, run_of, sources
from core.kube.rows import PodRow
from core.support.errors import Trouble, Unreachable
from tests.unit.kube.fake_api import FakeApi, Fault, LogFile
from tests.unit.kube.samples import PODS, Object, pod, running, stamped


@pytest.fixture(autouse=True)
def _no_pauses(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("core.kube.logs.following._FIRST_PAUSE", 0.001)
    monkeypatch.setattr("core.kube.client.watch._FIRST_PAUSE", 0.001)


def _row(thing: Object) -> PodRow:
    return msgspec.convert(thing, PodRow)


def _text(item: LogItem) -> str:
    if isinstance(item, LogLine):
        return f"{item.pod}: {item.text}"
    return {LogRestarted: "restarted", LogLost: "lost", LogResumed: "back", LogDeleted: "deleted"}[type(item)]


async def _until(stream: AsyncIterator[Sequence[LogItem]], last: str) -> list[str]:
    """What comes up to and with this text."""
    texts: list[str] = []
    async for batch in stream:
        texts += [_text(item) for item in batch]
        if last in texts:
            return texts
    return texts


def _following(cluster: Cluster, **wanted: str) -> aclosing[AsyncGenerator[Sequence[LogItem], None]]:
    stream = follow(cluster, "default", **wanted)
    assert isinstance(stream, AsyncGenerator)
    return aclosing(stream)


async def test_existing_lines_of_several_pods_are_sorted_by_time(api: FakeApi, cluster: Cluster) -> None:
    rows = [_row(api.put(f"{PODS}/{name}", pod(name))) for name in ("web-1", "web-2")]
    await api.write("web-1", "site", stamped(1, "a"), stamped(4, "d"))
    await api.write("web-2", "site", stamped(2, "b"), stamped(3, "c"))
    log_items = [item async for item in history(cluster, [each for row in rows for each in sources(row)])]
    assert [_text(item) for item in log_items] == ["web-1: a", "web-2: b", "web-2: c", "web-1: d"]


async def test_an_unreadable_log_does_not_hide_others(api: FakeApi, cluster: Cluster) -> None:
    rows = [_row(api.put(f"{PODS}/{name}", pod(name))) for name in ("web-1", "web-2")]
    await api.write("web-2", "site", stamped(2, "b"))
    log_items = [item async for item in history(cluster, [each for row in rows for each in sources(row)])]
    assert isinstance(log_items[0], LogLost)
    assert "waiting to start" in log_items[0].reason
    assert _text(log_items[1]) == "web-2: b"


async def test_last_lines_returns_the_latest_lines(api: FakeApi, cluster: Cluster) -> None:
    row = _row(api.put(f"{PODS}/web-1", pod("web-1")))
    await api.write("web-1", "site", *(stamped(number, str(number)) for number in range(9)))
    assert await last_lines(cluster, row, 2) == ["web-1/site: 7", "web-1/site: 8"]


async def test_a_followed_log_survives_a_disconnect(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/web-1", pod("web-1"))
    await api.write("web-1", "site", stamped(1, "a"), stamped(1, "a"), stamped(2, "b"))
    async with _following(cluster, labels="id=web") as stream:
        assert await _until(stream, "web-1: b") == ["web-1: a", "web-1: a", "web-1: b"]
        await api.streaming(2)
        await api.write("web-1", "site", stamped(2, "c"))
        assert await _until(stream, "web-1: c") == ["web-1: c"]
        api.cut()
        await api.write("web-1", "site", stamped(2, "d"), stamped(3, "e"))
        assert [text for text in await _until(stream, "web-1: e") if text != "lost"] == ["web-1: d", "web-1: e"]


async def test_a_restart_follows_the_rest_of_the_old_log(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/web-1", pod("web-1"))
    await api.write("web-1", "site", stamped(1, "a"))
    async with _following(cluster, labels="id=web") as stream:
        assert await _until(stream, "web-1: a") == ["web-1: a"]
        await api.streaming(2)
        api.previous["web-1", "site"] = LogFile([stamped(1, "a"), stamped(2, "dying")], ended=True)
        api.logs["web-1", "site"] = LogFile([stamped(3, "new")])
        api.cut()
        api.put(f"{PODS}/web-1", pod("web-1") | {"status": running("containerd://2", 1, "containerd://web-1-0")})
        told = [text for text in await _until(stream, "web-1: new") if text != "lost"]
    assert told == ["web-1: dying", "restarted", "web-1: new"]


async def test_the_log_of_the_next_run_follows_a_finished_one(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/web-1", pod("web-1"))
    await api.write("web-1", "site", stamped(1, "a"))
    async with _following(cluster, labels="id=web") as stream:
        await _until(stream, "web-1: a")
        await api.streaming(2)
        await api.write("web-1", "site", stamped(2, "last"))
        await api.end_log("web-1", "site")
        assert await _until(stream, "web-1: last") == ["web-1: last"]
        api.previous["web-1", "site"] = api.logs["web-1", "site"]
        api.logs["web-1", "site"] = LogFile([stamped(3, "new")])
        api.put(f"{PODS}/web-1", pod("web-1") | {"status": running("containerd://2", 1, "containerd://web-1-0")})
        assert await _until(stream, "web-1: new") == ["restarted", "web-1: new"]


async def test_a_new_pod_is_read_from_its_first_line(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/web-1", pod("web-1"))
    await api.write("web-1", "site", stamped(1, "a"))
    async with _following(cluster, labels="id=web") as stream:
        await _until(stream, "web-1: a")
        await api.write("web-2", "site", stamped(2, "b"))
        api.put(f"{PODS}/web-2", pod("web-2"))
        assert await _until(stream, "web-2: b") == ["web-2: b"]


async def test_following_one_pod_ends_with_the_pod(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/web-1", pod("web-1"))
    await api.write("web-1", "site", stamped(1, "a"))
    async with _following(cluster, pod="web-1") as stream:
        await _until(stream, "web-1: a")
        await api.write("web-1", "site", stamped(2, "b"))
        await api.end_log("web-1", "site")
        api.remove(f"{PODS}/web-1")
        assert await _until(stream, "never") == ["web-1: b", "deleted"]


async def test_a_missing_pod_or_container_is_reported(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/web-1", pod("web-1"))
    async with _following(cluster, pod="nobody") as stream:
        with pytest.raises(Trouble, match="pod nobody does not exist"):
            await _until(stream, "never")
    async with _following(cluster, pod="web-1", container="nothing") as stream:
        with pytest.raises(Trouble, match="no container nothing"):
            await _until(stream, "never")


async def test_an_unavailable_api_is_reported_and_retried(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/web-1", pod("web-1"))
    await api.write("web-1", "site", stamped(1, "a"))
    api.faults.append(Fault("GET", "follow=true", 500, {"message": "kubelet is away"}))
    async with _following(cluster, labels="id=web") as stream:
        assert await _until(stream, "lost") == ["web-1: a", "lost"]
        await api.write("web-1", "site", stamped(2, "b"))
        assert await _until(stream, "web-1: b") == ["back", "web-1: b"]


async def test_an_outage_of_several_logs_is_reported_once(api: FakeApi, cluster: Cluster) -> None:
    names = [f"web-{number}" for number in range(4)]
    for name in names:
        api.put(f"{PODS}/{name}", pod(name))
        await api.write(name, "site", stamped(1, "a"))
    async with _following(cluster, labels="id=web") as stream:
        await _until(stream, "web-3: a")
        await api.streaming(5)
        asked = len(api.requests)
        api.go_away()
        texts = await _until(stream, "lost")
        while len(api.requests) < asked + 20:
            await asyncio.sleep(0.001)
        for name in names:
            await api.write(name, "site", stamped(2, "b"))
        api.unheard = None
        for name in names:
            if f"{name}: b" not in texts:
                texts += await _until(stream, f"{name}: b")
    assert texts[:2] == ["lost", "back"]
    assert sorted(texts[2:]) == [f"{name}: b" for name in names]


async def test_an_attempt_from_before_the_end_of_an_outage_starts_no_new_one() -> None:
    outages, away = Outages(), Unreachable("no answer")
    place, began = ("default", "web-1", "site"), now()
    assert [lost.pod for lost in outages.lost(place, away, began)] == [""]
    assert not outages.lost(place, away, now())
    assert len(outages.resumed(place)) == 1
    assert not outages.lost(place, away, began)
    assert not outages.api_lost("no answer", began)
    assert len(outages.api_lost("no answer", now())) == 1


async def test_an_unavailable_api_at_the_start_is_reported(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/web-1", pod("web-1"))
    await api.write("web-1", "site", stamped(1, "a"))
    api.go_away()
    async with _following(cluster, labels="id=web") as stream:
        batch = await anext(stream)
        assert [(type(item), item.pod) for item in batch] == [(LogLost, "")]
        api.unheard = None
        assert await _until(stream, "web-1: a") == ["back", "web-1: a"]


async def test_the_rest_of_a_run_is_read_after_an_outage(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/web-1", pod("web-1"))
    await api.write("web-1", "site", stamped(1, "a"))
    async with _following(cluster, labels="id=web") as stream:
        await _until(stream, "web-1: a")
        await api.streaming(2)
        api.previous["web-1", "site"] = LogFile([stamped(1, "a"), stamped(2, "dying")], ended=True)
        api.logs["web-1", "site"] = LogFile([stamped(3, "new")])
        api.unheard = "previous=true"
        api.cut()
        api.put(f"{PODS}/web-1", pod("web-1") | {"status": running("containerd://2", 1, "containerd://web-1-0")})
        assert await _until(stream, "lost") == ["lost"]
        api.unheard = None
        assert await _until(stream, "web-1: new") == ["back", "web-1: dying", "restarted", "web-1: new"]


def test_a_waiting_container_has_the_log_of_its_last_run() -> None:
    waiting = running("containerd://1", 1, "containerd://0")
    waiting["containerStatuses"][0]["state"] = {"waiting": {"reason": "CrashLoopBackOff"}}
    last_run = run_of(_row(pod("web") | {"status": waiting}), "site")
    assert last_run is not None
    assert (last_run.id, last_run.running) == ("containerd://0", False)


def test_a_container_that_never_ran_has_no_log() -> None:
    status = {"phase": "Pending", "containerStatuses": [{"name": "site", "state": {"waiting": {}}}]}
    assert run_of(_row(pod("web") | {"status": status}), "site") is None
    assert run_of(_row(pod("web") | {"status": {}}), "site") is None


def _with_others(name: str, **status: object) -> Object:
    """A pod with an init container, a native sidecar and a debug container."""
    thing = pod(name, **status)
    thing["spec"]["initContainers"] = [{"name": "prepare"}, {"name": "proxy", "restartPolicy": "Always"}]
    thing["spec"]["ephemeralContainers"] = [{"name": "debug"}]
    return thing


def _state(name: str, state: Object, **fields: object) -> Object:
    return {"name": name, "containerID": f"containerd://{name}", "state": state, **fields}


async def test_all_containers_are_those_that_kubectl_reads(api: FakeApi, cluster: Cluster) -> None:
    ended: Object = {"terminated": {"exitCode": 0, "containerID": "containerd://prepare"}}
    runs: Object = {"running": {}}
    initial = [_state("prepare", ended), _state("proxy", runs)]
    thing = _with_others("web-1", initContainerStatuses=initial, ephemeralContainerStatuses=[_state("debug", runs)])
    api.put(f"{PODS}/web-1", thing)
    for second, name in enumerate(("prepare", "proxy", "site", "debug")):
        await api.write("web-1", name, stamped(second, f"{name} says"))
    said = [f"web-1: {name} says" for name in ("prepare", "proxy", "site", "debug")]
    async with _following(cluster, labels="id=web") as stream:
        assert await _until(stream, said[-1]) == said
        # The finished init container takes none of the limited streams.
        await api.streaming(4)
    groups = [Group(ClusterRef("lab", "alpha"), cluster, "default", name="web")]
    assert await container_names(groups) == ["prepare", "proxy", "site", "debug"]


async def test_a_pod_that_its_init_container_holds_up_has_a_log(api: FakeApi, cluster: Cluster) -> None:
    last = {"terminated": {"exitCode": 7, "containerID": "containerd://prepare-0"}}
    held = _state("prepare", {"waiting": {"reason": "CrashLoopBackOff"}}, restartCount=1, lastState=last)
    status = {"phase": "Pending", "containerStatuses": [], "initContainerStatuses": [held]}
    api.put(f"{PODS}/web-1", _with_others("web-1", **status))
    await api.write("web-1", "prepare", stamped(1, "init is failing"))
    async with _following(cluster, pod="web-1") as stream:
        assert await _until(stream, "web-1: init is failing") == ["web-1: init is failing"]


async def test_a_debug_container_is_read_when_it_is_added(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/web-1", pod("web-1"))
    await api.write("web-1", "site", stamped(1, "a"))
    async with _following(cluster, pod="web-1") as stream:
        await _until(stream, "web-1: a")
        await api.write("web-1", "debug", stamped(2, "what is wrong?"))
        api.put(f"{PODS}/web-1", _with_others("web-1", ephemeralContainerStatuses=[_state("debug", {"running": {}})]))
        assert await _until(stream, "web-1: what is wrong?") == ["web-1: what is wrong?"]


async def test_pods_can_be_followed_by_a_part_of_their_names(api: FakeApi, cluster: Cluster) -> None:
    for name in ("web-1", "other"):
        api.put(f"{PODS}/{name}", pod(name))
        await api.write(name, "site", stamped(1, "a"))
    async with _following(cluster, name="web") as stream:
        assert await _until(stream, "web-1: a") == ["web-1: a"]
    async with _following(cluster, name="wbe") as stream:
        with pytest.raises(Trouble, match="no pod has wbe in its name"):
            await _until(stream, "never")
    assert api.asked("GET", "/pods/other/log") == []


async def test_a_wrong_namespace_is_reported_as_such(cluster: Cluster) -> None:
    async with _following(cluster, labels="id=web") as stream:
        with pytest.raises(Trouble, match="namespace default does not exist"):
            await _until(stream, "never")
