"""A Docker host's life on a real engine, in order: deployed, changed, rebooted, disturbed, destroyed."""

from __future__ import annotations

import asyncio
import socket
import subprocess
import time
import urllib.request
from typing import Any

import pytest

from core.machines.ssh.connection import Connection
from core.opening import open_for_command
from core.workloads.docker.engine import open_engine
from core.workloads.docker.labels import Owner
from tests.docker.conftest import ENVIRONMENT, MACHINE, DockerLab
from tests.kubernetes.http_proxy import MIRROR, proxy_running
from tests.kubernetes.lab import HOST_LINK, Wire

WEB = {"image": "nginx:1.29", "ports": [{"port": 80, "scope": "public"}], "probe": {"kind": "http", "port": 80}}


def site(**fields: Any) -> dict[str, Any]:
    return (
        {"name": "site"}
        | WEB
        | {"volumes": {"/usr/share/nginx/data": {"kind": "host-path", "path": "/srv/site"}}}
        | fields
    )


def other(**fields: Any) -> dict[str, Any]:
    connection = {"kind": "connection", "application": "site", "port": 80, "part": "host:port"}
    return {"name": "other"} | WEB | {"env": {"SITE": connection, "KEY": {"kind": "generated"}}} | fields


def echo() -> dict[str, Any]:
    """Answers each datagram with what it says."""
    return {
        "name": "echo",
        "image": "alpine/socat:1.7",
        "command": ["UDP4-RECVFROM:5353,fork", "EXEC:cat"],
        "ports": [{"port": 5353, "scope": "cloud", "protocol": "UDP"}],
    }


def page(port: int) -> str:
    with urllib.request.urlopen(f"http://{MACHINE}:{port}/", timeout=10) as answer:
        return str(answer.read().decode())


def page_soon(port: int, seconds: float = 60) -> str:
    """The page once it is there: a machine that boots takes a moment."""
    end = time.monotonic() + seconds
    while True:
        try:
            return page(port)
        except OSError:
            if time.monotonic() > end:
                raise
            time.sleep(0.5)


def identity(lab: DockerLab, name: str) -> str:
    return lab.on_machine(f"docker inspect --format '{{{{.Id}}}}' {name}").strip()


def test_two_applications_with_port_80_both_answer(lab: DockerLab) -> None:
    lab.deploy(site(), other(), echo())
    assert lab.ports("site") == {(80, "TCP")}
    assert lab.ports("other") == {(1025, "TCP")}
    assert "nginx" in page(80)
    assert "nginx" in page(1025)
    assert lab.plan(ENVIRONMENT) == []
    assert all(condition["status"] == "True" for condition in lab.component(ENVIRONMENT, "box")["conditions"])


def test_the_engine_listens_on_no_tcp_port(lab: DockerLab) -> None:
    listening = lab.on_machine("ss -Hltnp")
    assert "docker-proxy" in listening
    assert '"dockerd"' not in listening


def test_datagrams_come_through_and_back(lab: DockerLab) -> None:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.settimeout(5)
        client.connect((MACHINE, 5353))
        client.send(b"are you there")
        assert client.recv(64) == b"are you there"


def test_a_directory_of_the_machine_is_really_mounted(lab: DockerLab) -> None:
    lab.on_machine("echo written outside > /srv/site/file")
    assert lab.on_machine("docker exec site cat /usr/share/nginx/data/file") == "written outside\n"


def test_one_application_reaches_the_other_at_its_fixed_address(lab: DockerLab) -> None:
    address = lab.on_machine("docker exec other sh -c 'echo $SITE'").strip()
    assert address.startswith("172.29.240.")
    assert "nginx" in lab.on_machine(f"docker exec other wget -q -O - http://{address}/")


def test_a_generated_credential_is_not_in_the_history_or_the_database(lab: DockerLab) -> None:
    secret = lab.on_machine("docker exec other sh -c 'echo $KEY'").strip()
    assert len(secret) == 24
    assert secret not in lab.run("history", ENVIRONMENT, "1")
    assert secret.encode() not in (lab.home / "gondolier.db").read_bytes()


async def test_a_shell_in_a_container_has_its_size_and_its_password(
    lab: DockerLab, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("GONDOLIER_HOME", str(lab.home))
    async with open_for_command(None) as backend:
        passwords = await backend.applications.passwords(ENVIRONMENT, "box/other")
        async with backend.applications.shell(ENVIRONMENT, "box/other") as shell:
            await shell.resize(101, 33)
            await shell.write(b"stty size; echo $KEY; exit 7\n")
            output = b"".join([part async for part in shell.output()]).decode()
            assert shell.status == 7
    assert "33 101" in output
    assert passwords["other/KEY"] in output


async def test_a_container_is_stopped_described_and_started(lab: DockerLab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("GONDOLIER_HOME", str(lab.home))
    before, secret = identity(lab, "other"), lab.on_machine("docker exec other sh -c 'echo $KEY'").strip()
    lab.run("action", f"{ENVIRONMENT}/box/other", "stop-containers")
    assert set(lab.on_machine("docker ps --format '{{.Names}}'").split()) == {"site", "echo"}
    async with open_for_command(None) as backend:
        description = await backend.applications.describe(ENVIRONMENT, "box/other")
    assert "exited; ended with" in description and "nginx:1.29" in description
    assert "KEY" in description and secret not in description
    lab.run("action", f"{ENVIRONMENT}/box/other", "start-containers")
    assert "nginx" in page(1025)
    assert (identity(lab, "other"), lab.plan(ENVIRONMENT)) == (before, [])


def test_a_changed_variable_recreates_only_its_container_and_keeps_the_port(lab: DockerLab) -> None:
    before = identity(lab, "site"), identity(lab, "other")
    env = other()["env"] | {"COLOUR": "blue"}
    lab.deploy(site(), other(env=env), echo())
    after = identity(lab, "site"), identity(lab, "other")
    assert after[0] == before[0]
    assert after[1] != before[1]
    assert lab.ports("other") == {(1025, "TCP")}
    assert lab.on_machine("docker exec other sh -c 'echo $COLOUR'") == "blue\n"


def test_containers_survive_a_reboot(lab: DockerLab) -> None:
    lab.on_machine("systemctl reboot", check=False)
    time.sleep(2)
    assert "nginx" in page_soon(80)
    assert "nginx" in page_soon(1025)


def test_stopped_and_removed_containers_are_restored(lab: DockerLab) -> None:
    lab.on_machine("docker stop -t 1 site && docker rm -f other")
    assert {step["phase"] for step in lab.plan(ENVIRONMENT)} >= {"container"}
    lab.run("deploy", ENVIRONMENT)
    assert lab.ports("other") == {(1025, "TCP")}
    assert "nginx" in page(1025)


def test_a_container_that_fails_its_liveness_probe_is_restarted(lab: DockerLab) -> None:
    # What is in shared memory is gone after a restart.
    command = ["sh", "-c", "! test -e /dev/shm/ill"]
    lab.deploy(site(liveness={"kind": "command", "command": command, "period": 1, "failures": 2}))
    started = "docker inspect --format '{{.State.StartedAt}}' site"
    before = lab.on_machine(started)
    time.sleep(5)
    assert lab.on_machine(started) == before
    lab.on_machine("docker exec site touch /dev/shm/ill")
    end = time.monotonic() + 30
    while lab.on_machine(started) == before:
        assert time.monotonic() < end
        time.sleep(0.5)
    assert "site is restarted" in lab.on_machine("journalctl -u gondolier-liveness --no-pager -o cat")
    assert "nginx" in page_soon(80)


def test_somebody_elses_container_is_not_touched(lab: DockerLab) -> None:
    lab.on_machine("docker run -d --name mine busybox:1.36 sleep 10000")
    text = lab.deploy(site(), other(), echo(), {"name": "mine", "image": "busybox:1.36"}, code=1)
    assert "container mine already exists and was not created by Gondolier" in text
    lab.deploy(site())
    assert set(lab.on_machine("docker ps --format '{{.Names}}'").split()) == {"site", "mine"}


def test_a_missing_image_is_reported(lab: DockerLab) -> None:
    text = lab.deploy(site(), {"name": "bad", "image": "no-such-image:1"}, code=1)
    assert "pulling no-such-image:1" in text
    assert "nginx" in page(80), "the other one goes on"


def test_a_crashing_container_is_reported_with_its_log(lab: DockerLab) -> None:
    words = ["sh", "-c", "echo cannot find my settings; exit 1"]
    lab.declare(site(), {"name": "bad", "image": "busybox:1.36", "command": words})
    text = lab.run("deploy", ENVIRONMENT, code=1)
    assert "application bad is not ready: its container was restarted 8 times" in text
    assert "cannot find my settings" in text


def test_root_and_a_sudo_user_both_reach_the_engine(lab: DockerLab) -> None:
    lab.on_machine(
        "DEBIAN_FRONTEND=noninteractive apt-get install -qq -y sudo python3 >&2 && useradd -m -s /bin/bash ops && "
        "echo 'ops ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/ops && install -d -o ops -m 700 /home/ops/.ssh && "
        "install -o ops -m 600 /root/.ssh/authorized_keys /home/ops/.ssh/authorized_keys"
    )
    assert "docker" not in lab.on_machine("id -nG ops")

    async def containers(user: str) -> list[str]:
        connection = Connection(lab.access(user))
        async with open_engine(connection) as engine:
            names = [container.name for container in await engine.containers(Owner(ENVIRONMENT, "box"))]
        await connection.close()
        return names

    assert asyncio.run(containers("ops")) == asyncio.run(containers("root")) != []


def test_images_come_through_a_proxy_until_it_is_taken_away(lab: DockerLab) -> None:
    with proxy_running(Wire().host_address, lab.registry) as url:
        lab.deploy(site(), {"name": "apache", "image": "httpd:2.4"}, http_proxy=url, registry={"mirror": MIRROR})
        assert lab.plan(ENVIRONMENT) == []
    lab.deploy(site(), registry={"mirror": MIRROR})
    assert url not in lab.on_machine("docker info; apt-config dump")


def test_an_image_comes_from_a_mirror_with_a_path_and_a_login(lab: DockerLab) -> None:
    (password := lab.home / "robot").write_text("beep")
    registry = {
        "mirror": f"{MIRROR}/v2/hub",
        "mirror_login": {"username": "robot", "password": {"file": str(password)}},
    }
    idle = {"name": "idle", "image": "redis:8.2", "volumes": {"/data": {"kind": "temporary"}}}
    with proxy_running(Wire().host_address, lab.registry, "hub", "robot:beep") as url:
        assert "redis:8.2 pulled from the mirror" in lab.deploy(site(), idle, http_proxy=url, registry=registry)
        assert lab.plan(ENVIRONMENT) == []
    assert lab.on_machine("grep -rl beep /etc/docker /root/.docker", check=False) == ""


def test_an_entry_point_is_replaced_with_the_arguments_of_its_image(lab: DockerLab) -> None:
    lab.deploy({"name": "own", "image": "nginx:1.30", "entrypoint": ["sh", "-c", "exec nginx -g 'daemon off;'"]})
    assert lab.on_machine("docker inspect -f '{{.Path}} {{len .Args}}' own").split() == ["sh", "2"]
    assert lab.plan(ENVIRONMENT) == []


def test_a_chosen_number_is_published_and_siblings_use_the_own_one(lab: DockerLab) -> None:
    lab.deploy(site(ports=[{"port": 80, "scope": "public", "published": 8088}]), other())
    assert lab.ports("site") == {(8088, "TCP")}
    assert "nginx" in page(8088)
    assert "nginx" in lab.on_machine("docker exec other wget -q -O - http://site:80/")
    lab.deploy(site(ports=[{"port": 80, "scope": "public", "published": 80}]))
    assert "nginx" in page(80)


def test_networks_move_and_nothing_is_left_in_the_old_ranges(lab: DockerLab) -> None:
    # A container of somebody else would hold Docker's own network where it is.
    lab.on_machine("docker ps -q --filter name=mine | xargs -r docker stop -t 1")
    lab.deploy(site(), container_cidr="10.9.0.0/24", bridge_cidr="10.8.0.0/24")
    addresses = lab.on_machine("ip -4 -o address")
    assert "10.8.0.1/24" in addresses
    assert "10.9.0.1/24" in addresses
    assert "172." not in addresses
    assert "nginx" in page_soon(80)
    assert lab.plan(ENVIRONMENT) == []


def test_a_container_has_its_files_user_and_capabilities(lab: DockerLab) -> None:
    (lab.home / "hello.sh").write_text("#!/bin/sh\necho hello\n")
    (key := lab.home / "key").write_text("open sesame\n")
    tool = {"name": "tool", "image": "busybox:1.36", "command": ["sleep", "3600"], "user": "70:71", "grace_period": 1}
    tool |= {
        "files": {"/opt/hello": {"source": "hello.sh", "mode": "0755"}, "/run/key": {"secret": {"file": str(key)}}},
        "volumes": {"/own": {"kind": "claim", "claim": "own", "size": "1Gi", "owner": 70}, "/w": {"kind": "temporary"}},
        "capabilities": {"drop": ["ALL"], "add": ["KILL"]},
        "working_directory": "/tmp",
        "shared_memory": "96Mi",
    }
    lab.deploy(site(), tool, container_cidr="10.9.0.0/24", bridge_cidr="10.8.0.0/24")
    script = "touch /own/f /w/f; /opt/hello; cat /run/key; id -u; id -g; pwd; grep CapBnd /proc/1/status"
    seen = lab.on_machine(f"docker exec tool sh -ec '{script}; grep /dev/shm /proc/mounts'").splitlines()
    assert seen[:6] == ["hello", "open sesame", "70", "71", "/tmp", "CapBnd:\t0000000000000020"]
    assert "size=98304k" in seen[-1]
    assert lab.plan(ENVIRONMENT) == []


def test_a_new_name_keeps_the_volumes(lab: DockerLab) -> None:
    store = site(volumes={"/data": {"kind": "claim", "claim": "ledger", "size": "1Gi"}})
    lab.deploy(store)
    lab.on_machine("docker exec site sh -c 'echo rows > /data/f'; chown 70:71 /var/lib/docker/volumes/ledger/_data/f")
    report = lab.deploy(store, hostname="second")
    assert "volume ledger: its data is on second now" in report
    assert "box/ledger" not in report
    assert lab.machines(ENVIRONMENT) == {"second"}
    (node,) = lab.component(ENVIRONMENT, "box")["nodes"]
    inspect = "docker exec site sh -c 'cat /data/f'; stat -c %u:%g /var/lib/docker/volumes/ledger/_data/f"
    assert lab.ssh(ENVIRONMENT, node["address"], inspect).split() == ["rows", "70:71"]
    assert lab.plan(ENVIRONMENT) == []


def test_nothing_is_left(lab: DockerLab) -> None:
    lab.run("destroy", ENVIRONMENT, "--yes")
    assert lab.machines(ENVIRONMENT) == set()
    links = subprocess.run(["ip", "-o", "link"], capture_output=True, text=True, check=True).stdout
    assert f"gondolier:{ENVIRONMENT}" not in links
    assert HOST_LINK in links, "only the registry's link is still there"
