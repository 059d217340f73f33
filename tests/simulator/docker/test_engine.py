"""The simulated Docker engine, used through aiodocker and a socket forwarded over SSH."""

from __future__ import annotations

import asyncio
import io
import socket
import tarfile
from typing import Any

import pytest
from aiodocker import Docker, DockerError

from core.machines.ssh.connections import Connections
from core.simulator.machine.machine import Machine
from core.simulator.programs.docker import engine_of
from core.simulator.world import World
from core.support.errors import Trouble
from core.workloads.docker.engine import open_engine
from tests.simulator.docker.conftest import Runner

PORT = 18080


async def test_the_engine_identifies_itself_as_simulated(docker: Docker) -> None:
    assert (await docker.version())["ApiVersion"] == "1.45"
    info = await docker.system.info()
    assert info["Name"] == "docker"
    assert "simulated" in info["OperatingSystem"]


async def test_an_image_is_pulled_with_progress_listed_and_removed(docker: Docker) -> None:
    statuses = [line["status"] async for line in docker.images.pull("nginx:1.29", stream=True)]
    assert statuses[0] == "Pulling from library/nginx"
    assert statuses.count("Pull complete") == 3
    assert statuses[-1] == "Status: Downloaded newer image for nginx:1.29"
    assert (await docker.images.inspect("docker.io/library/nginx:1.29"))["RepoTags"] == ["nginx:1.29"]
    again = await docker.images.pull("nginx:1.29")
    assert again[-1]["status"] == "Status: Image is up to date for nginx:1.29"
    await docker.images.tag("nginx:1.29", "registry.example.org/mine", tag="7")
    assert [entry["Untagged"] for entry in await docker.images.delete("nginx:1.29")] == ["nginx:1.29"]
    assert [image["RepoTags"] for image in await docker.images.list()] == [["registry.example.org/mine:7"]]


@pytest.mark.parametrize(
    ("image", "status", "message"),
    [
        ("nginx:no-such-tag", 404, "manifest for nginx:no-such-tag not found"),
        ("no-such-image:1", 404, "pull access denied for no-such-image"),
        ("no-such-host.example.org/web:1", 500, "no such host"),
        ("Not/An:Image:x", 400, "invalid reference format"),
    ],
)
async def test_missing_images_give_dockers_errors(docker: Docker, image: str, status: int, message: str) -> None:
    with pytest.raises(DockerError, match=message) as refusal:
        await docker.images.pull(image)
    assert refusal.value.status == status


async def test_a_container_can_be_created_run_and_removed(docker: Docker, run: Runner) -> None:
    container = await run("web", Labels={"a": "b"})
    details = await container.show()
    assert (details["Name"], details["State"]["Status"]) == ("/web", "running")
    with pytest.raises(DockerError, match="container is running: stop the container before removing"):
        await container.delete()
    await container.stop()
    assert (await container.show())["State"]["ExitCode"] == 0
    assert await docker.containers.list() == []
    (listed,) = await docker.containers.list(all=True, filters={"label": ["a=b"]})
    assert listed["Status"].startswith("Exited (0)")
    assert await docker.containers.list(all=True, filters={"label": ["a=c"]}) == []
    await container.delete()
    with pytest.raises(DockerError, match="No such container: web"):
        await docker.containers.get("web")


async def test_missing_objects_and_taken_names_are_refused(docker: Docker, run: Runner) -> None:
    with pytest.raises(DockerError, match=r"No such image: nginx:1\.29"):
        await docker.containers.create({"Image": "nginx:1.29"})
    await run("web", HostConfig={"PortBindings": {"80/tcp": [{"HostPort": str(PORT)}]}})
    with pytest.raises(DockerError, match='name "/web" is already in use') as refusal:
        await docker.containers.create({"Image": "nginx:1.29"}, name="web")
    assert refusal.value.status == 409
    with pytest.raises(DockerError, match="port is already allocated"):
        await run("other", HostConfig={"PortBindings": {"80/tcp": [{"HostPort": str(PORT)}]}})
    with pytest.raises(DockerError, match="network nowhere not found"):
        await docker.containers.create({"Image": "nginx:1.29", "HostConfig": {"NetworkMode": "nowhere"}})


@pytest.mark.parametrize(
    ("limits", "message"),
    [
        ({"Memory": 6_000_000}, "Minimum memory limit allowed is 6MB"),
        ({"MemoryReservation": 1_000_000}, "Minimum memory reservation allowed is 6MB"),
        ({"Memory": 2**23, "MemoryReservation": 2**24}, "can not be less than memory reservation limit"),
        ({"NanoCpus": 5 * 10**9}, r"Range of CPUs is from 0\.01 to 4\.00"),
    ],
)
async def test_limits_that_the_real_engine_refuses_are_refused(
    run: Runner, limits: dict[str, int], message: str
) -> None:
    with pytest.raises(DockerError, match=message):
        await run("web", HostConfig=limits)


async def test_a_published_port_answers_on_the_machines_address(
    host: Machine, run: Runner, connections: Connections
) -> None:
    container = await run("web", HostConfig={"PortBindings": {"80/tcp": [{"HostPort": str(PORT)}]}})
    page = await fetched(host.address, PORT)
    assert "200 OK" in page and "web" in page and "simulated" in page
    details = await container.show()
    assert details["NetworkSettings"]["Ports"] == {"80/tcp": [{"HostIp": "0.0.0.0", "HostPort": str(PORT)}]}
    link = await connections.get(host.name)
    for place in (("127.0.0.1", PORT), (details["NetworkSettings"]["IPAddress"], 80)):
        async with link.tcp(*place) as (reader, writer):
            writer.write(b"GET / HTTP/1.0\r\n\r\n")
            assert (await reader.readline()).endswith(b"200 OK\r\n")
    await container.stop()
    with pytest.raises(OSError):
        await fetched(host.address, PORT)


async def fetched(address: str, port: int) -> str:
    reader, writer = await asyncio.open_connection(address, port)
    writer.write(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
    text = await reader.read()
    writer.close()
    return text.decode()


async def test_a_port_used_by_another_program_is_refused(host: Machine, run: Runner) -> None:
    with socket.create_server((host.address, PORT)), pytest.raises(DockerError, match="address already in use"):
        await run("web", HostConfig={"PortBindings": {"80/tcp": [{"HostPort": str(PORT)}]}})


async def test_logs_are_read_and_followed(docker: Docker, run: Runner) -> None:
    await docker.images.pull("busybox:1")
    config = {"Image": "busybox:1", "Cmd": ["sh", "-c", "echo one; echo two; sleep 0.2; exit 3"]}
    container = await docker.containers.create(config, name="job")
    await container.start()
    followed = [line async for line in container.log(stdout=True, stderr=True, follow=True)]
    assert "".join(followed) == "one\ntwo\n"
    assert await container.wait() == {"StatusCode": 3}
    assert await container.log(stdout=True, tail=1) == ["two\n"]
    assert await container.log(stderr=True) == []
    web = await run("web")
    async for line in web.log(stdout=True, stderr=True, follow=True):
        assert "ready for start up" in line
        break


async def test_a_line_of_any_length_is_one_line(host: Machine, connections: Connections, run: Runner) -> None:
    text = "ü" * 20_000
    container = await run("job", "busybox:1", Cmd=["sh", "-c", f"echo {text}; echo b; exit 0"])
    async with open_engine(await connections.get(host.name)) as engine:
        assert [line.partition(" ")[2] async for line in engine.lines(container.id, follow=True)] == [text, "b"]
        assert await engine.last_lines(container.id, 1) == ["b"]
        with pytest.raises(Trouble, match="reading a container's log: No such container: missing"):
            await engine.last_lines("missing", 1)
        assert await engine.containers_in("missing") == {} and await engine.volume("missing") is None


async def test_a_failed_container_is_restarted_by_its_policy(docker: Docker, run: Runner) -> None:
    policy = {"RestartPolicy": {"Name": "on-failure", "MaximumRetryCount": 2}}
    container = await run("job", "busybox:1", Cmd=["sh", "-c", "exit 1"], HostConfig=policy)
    while (details := await container.show())["RestartCount"] < 2 or details["State"]["Status"] != "exited":
        await asyncio.sleep(0.02)
    assert details["State"]["ExitCode"] == 1


async def test_containers_get_the_requested_addresses(docker: Docker, run: Runner) -> None:
    await docker.networks.create({"Name": "own", "IPAM": {"Config": [{"Subnet": "172.29.240.0/24"}]}})
    with pytest.raises(DockerError, match="network with name own already exists"):
        await docker.networks.create({"Name": "own"})
    inside = {"EndpointsConfig": {"own": {"IPAMConfig": {"IPv4Address": "172.29.240.10"}, "Aliases": ["web"]}}}
    container = await run("web", HostConfig={"NetworkMode": "own"}, NetworkingConfig=inside)
    place = (await container.show())["NetworkSettings"]["Networks"]["own"]
    assert (place["IPAddress"], place["Gateway"]) == ("172.29.240.10", "172.29.240.1")
    with pytest.raises(DockerError, match="Address already in use"):
        await run("other", HostConfig={"NetworkMode": "own"}, NetworkingConfig=inside)
    with pytest.raises(DockerError, match="has active endpoints"):
        await (await docker.networks.get("own")).delete()


async def test_volumes_in_use_cannot_be_removed(docker: Any, run: Runner) -> None:
    mounts = [{"Type": "volume", "Source": "data", "Target": "/data"}, {"Type": "volume", "Target": "/scratch"}]
    container = await run("db", "redis:7", HostConfig={"Mounts": mounts})
    assert len((await docker.volumes.list())["Volumes"]) == 2
    with pytest.raises(DockerError, match="volume is in use"):
        await (await docker.volumes.get("data")).delete()
    await container.delete(force=True, v=True)
    assert [volume["Name"] for volume in (await docker.volumes.list())["Volumes"]] == ["data"]


async def test_events_are_reported(docker: Any, run: Runner) -> None:
    events = docker.events.subscribe()
    container = await run("web")
    await container.delete(force=True)
    actions: list[str] = []
    while "destroy" not in actions:
        event: Any = await events.get()
        actions += [event["Action"]] if event["Type"] == "container" else []
    assert actions == ["create", "start", "die", "destroy"]


async def test_statistics_and_simple_commands_are_answered(run: Runner) -> None:
    container = await run("web")
    (figures,) = await container.stats(stream=False)
    assert figures["memory_stats"]["usage"] > 0
    command = await container.exec(["echo", "hello"])
    async with command.start() as stream:
        message = await stream.read_out()
        assert message and message.data == b"hello\n"
    assert (await command.inspect())["ExitCode"] == 0
    unknown = await container.exec(["frobnicate"])
    async with unknown.start() as stream:
        message = await stream.read_out()
        assert message and b"executable file not found" in message.data
    assert (await unknown.inspect())["ExitCode"] == 127
    listened = await container.exec(["cat"], stdin=True)
    async with listened.start() as stream:
        await stream.write_in(b"word")
        message = await stream.read_out()
        assert message and message.data == b"word"


async def test_files_can_be_copied_into_and_out_of_containers(run: Runner) -> None:
    container = await run("web")
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        member = tarfile.TarInfo("etc/site/words.conf")
        member.size, member.mode = 5, 0o640
        archive.addfile(member, io.BytesIO(b"hello"))
    await container.put_archive("/", packed.getvalue())
    command = await container.exec(["cat", "/etc/site/words.conf"])
    async with command.start() as stream:
        message = await stream.read_out()
        assert message and message.data == b"hello"
    downloaded = await container.get_archive("/etc/site")
    assert downloaded.getnames() == ["site", "site/words.conf"]
    assert downloaded.getmember("site/words.conf").mode == 0o640
    with pytest.raises(DockerError, match="Could not find the file /nowhere"):
        await container.get_archive("/nowhere")


async def test_containers_are_restarted_after_a_reboot_by_their_policy(
    world: World, host: Machine, run: Runner
) -> None:
    for name, policy in (("up", "unless-stopped"), ("halted", "unless-stopped"), ("once", "no")):
        container = await run(name, HostConfig={"RestartPolicy": {"Name": policy}})
        if name == "halted":
            await container.stop()
    await world.power_off(host, orderly=False)
    await world.power_on(host)
    await _until_served(host)
    states = {container.name: container.state for container in engine_of(host).containers.values()}
    assert states == {"up": "running", "halted": "exited", "once": "exited"}


async def _until_served(host: Machine) -> None:
    while not host.units.is_active("docker.service"):
        await asyncio.sleep(0.01)
