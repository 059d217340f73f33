"""Streams from and to pods of a simulated cluster: logs, shells, port-forwards."""

from __future__ import annotations

import asyncio
from contextlib import aclosing
from dataclasses import replace

import pytest

from core.api.logs import LogQuery
from core.api.operations import JournalQuery
from core.kube.tables.kinds import NAMESPACE, POD, SERVICE
from core.simulator.kubernetes.hooks import Streams
from core.support.errors import Refusal, Trouble
from tests.simulator.live.world import ALPHA, Object, World, metadata


async def test_the_logs_of_a_deployment_include_all_its_pods(alpha: World) -> None:
    web = await alpha.deploy(replicas=2)
    first, second = await alpha.pods()
    await alpha.served.kubelets.log(first.name).write("one")
    await alpha.served.kubelets.log(second.name).write("two")
    lines: list[tuple[str, str]] = []
    async with asyncio.timeout(10), aclosing(alpha.live.logs(LogQuery((web,), tail=10))) as batches:
        async for batch in batches:
            lines += [(record.source.pod, record.text) for record in batch]
            if len(lines) == 2:
                await alpha.served.kubelets.log(first.name).write("three")
            if len(lines) == 3:
                break
    assert lines == [(first.name, "one"), (second.name, "two"), (first.name, "three")]


async def test_existing_logs_are_selected_by_labels(alpha: World) -> None:
    await alpha.deploy(replicas=1)
    pod = (await alpha.pods())[0]
    await alpha.served.kubelets.log(pod.name).write("one", "two")
    query = LogQuery(clusters=(ALPHA,), namespaces=("default",), labels="app=web", tail=1, follow=False)
    lines = [record.text async for batch in alpha.live.logs(query) for record in batch]
    assert lines == ["two"]


async def test_an_object_without_pods_has_no_logs(alpha: World) -> None:
    with pytest.raises(Refusal, match="nothing with logs is selected"):
        await anext(aiter(alpha.live.logs(LogQuery())))
    with pytest.raises(Refusal, match="has no pods"):
        await anext(aiter(alpha.live.logs(LogQuery((alpha.target(NAMESPACE, "default"),)))))


async def test_a_shell_has_input_output_and_exit_status(alpha: World) -> None:
    await alpha.deploy(replicas=1)
    pod = (await alpha.pods())[0]
    async with asyncio.timeout(10), alpha.live.shell(pod, ["cat"], columns=100, rows=30) as terminal:
        await terminal.write(b"hello")
        output = aiter(terminal.output())
        assert await anext(output) == b"hello"
        await terminal.resize(80, 24)
    async with alpha.live.shell(pod, ["false"]) as terminal:
        assert [piece async for piece in terminal.output()]
        assert terminal.status == 3
    entries = await alpha.backend.journal.find(JournalQuery(action="shell"))
    assert [entry.subject for entry in entries] == [str(pod)] * 2
    assert entries[0].command == f"kubectl --context=alpha -n default exec -it {pod.name} -- sh"


async def test_attaching_shows_new_output(alpha: World) -> None:
    await alpha.deploy(replicas=1)
    pod = (await alpha.pods())[0]
    log = alpha.served.kubelets.log(pod.name)
    await log.write("before")
    async with asyncio.timeout(10), alpha.live.attach(pod) as terminal:
        output = aiter(terminal.output())
        reading = asyncio.ensure_future(anext(output))
        while not reading.done():
            await log.write("after")
            await asyncio.sleep(0.01)
        assert (await reading).startswith(b"after\r\n"), "lines begin at the left of a terminal in raw mode"


async def test_a_shell_opens_in_the_default_container(alpha: World) -> None:
    several = [{"name": name, "image": "nginx:1.29"} for name in ("site", "cache")]
    marked = metadata("marked") | {"annotations": {"kubectl.kubernetes.io/default-container": "cache"}}
    for data in (metadata("plain"), marked):
        alpha.running.objects.create("pods", {"metadata": data, "spec": {"containers": several}})
    await alpha.running.ready(2)
    entered = []

    async def execute(pod: Object, container: str, command: list[str], streams: Streams) -> int:
        entered.append((pod["metadata"]["name"], container))
        return 0

    alpha.served.kubelets.execute = execute
    for name in ("plain", "marked"):
        async with asyncio.timeout(10), alpha.live.shell(alpha.target(POD, name)) as terminal:
            assert [piece async for piece in terminal.output()] == []
        async with alpha.live.attach(alpha.target(POD, name)):
            pass
    named = replace(alpha.target(POD, "plain"), container="cache")
    await alpha.perform("copy-from", named, remote="a", local="a")
    assert entered == [("plain", "site"), ("marked", "cache"), ("plain", "cache")]
    assert await alpha.live.containers(alpha.target(POD, "marked")) == ["cache", "site"]


async def _greeted(port: int) -> bytes:
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    writer.write(b"world\n")
    answer = await reader.read()
    writer.close()
    return answer


async def test_a_port_forward_survives_its_pod(alpha: World) -> None:
    web = await alpha.deploy(replicas=1)
    old = (await alpha.pods())[0]
    forward = await alpha.live.forward(web, 80)
    assert forward.pod == old.name
    assert await _greeted(forward.local) == b"hello world\n"
    await alpha.perform("recreate", old)
    assert await _greeted(forward.local) == b"hello world\n"
    now = next(iter(alpha.live.forwards()))
    assert now.pod == (await alpha.pods())[0].name != old.name
    with pytest.raises(Refusal, match="cannot be used: Address already in use –"):
        await alpha.live.forward(web, 80, forward.local)
    await alpha.live.stop_forward(forward.id)
    assert list(alpha.live.forwards()) == []
    with pytest.raises(OSError, match=r"refused|Connect call failed"):
        await _greeted(forward.local)
    with pytest.raises(Refusal, match=r"port-forward .* does not exist"):
        await alpha.live.stop_forward(forward.id)


async def test_pods_and_workloads_list_their_tcp_ports(alpha: World) -> None:
    ports = [{"containerPort": 80}, {"containerPort": 53, "protocol": "UDP"}, {"containerPort": 443}]
    web = await alpha.deploy(replicas=1, container={"ports": ports})
    pod = (await alpha.pods())[0]
    assert await alpha.live.ports(web) == await alpha.live.ports(pod) == [80, 443]
    await alpha.perform("recreate", pod)
    with pytest.raises(Trouble, match="no longer exists"):
        await alpha.live.ports(pod)


async def test_a_service_is_forwarded_to_its_target_port(alpha: World) -> None:
    await alpha.deploy(replicas=1)
    ports = [{"name": "site", "port": 8080, "targetPort": 80}, {"name": "dead", "port": 81}]
    spec = {"selector": {"app": "web"}, "ports": ports}
    alpha.running.objects.create("services", {"metadata": metadata("front"), "spec": spec})
    front = alpha.target(SERVICE, "front")
    assert await alpha.live.ports(front) == [8080, 81]
    forward = await alpha.live.forward(front, 8080)
    assert await _greeted(forward.local) == b"hello world\n"
    dead = await alpha.live.forward(front, 81)
    assert await _greeted(dead.local) == b""
    failed = next(candidate for candidate in alpha.live.forwards() if candidate.id == dead.id)
    assert "the pod refused the connection" in failed.trouble
