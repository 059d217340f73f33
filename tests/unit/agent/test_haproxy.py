"""A real HAProxy on loopback ports, driven by the agent."""

from __future__ import annotations

import re
import signal
import socket
import subprocess
import threading
from collections.abc import Iterator
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

import pytest

from core.agent.gateway.runtime import Servers, servers_of
from tests.ports import free_port
from tests.unit.agent.conftest import PATIENCE, Agent, until
from tests.unit.agent.fake_api import FakeApi
from tests.unit.agent.objects import endpoint_slice, service
from tests.unit.agent.real_haproxy import running_haproxy
from tests.unit.agent.tools import need

REQUESTS = 400


class Backend:
    """Answers every connection on ADDRESS:PORT with its own name."""

    def __init__(self, address: str) -> None:
        self.address = address
        self.heard: list[bytes] = []
        self.socket = socket.create_server((address, 0), backlog=128)
        self.port: int = self.socket.getsockname()[1]
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self) -> None:
        while True:
            try:
                client, _ = self.socket.accept()
            except OSError:
                return
            threading.Thread(target=self._answer, args=(client,), daemon=True).start()

    def _answer(self, client: socket.socket) -> None:
        with client, suppress(ConnectionError):
            while data := client.recv(200):
                self.heard.append(data)
                if data.endswith(b"who"):
                    client.sendall(self.address.encode())

    def close(self) -> None:
        """Refuse connections from now on; without the shutdown the thread that accepts would take one more."""
        with suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)
        self.socket.close()


def ask(connection: socket.socket) -> str:
    connection.sendall(b"who")
    return connection.recv(100).decode()


def ask_once(port: int, source: str = "127.0.0.1") -> str:
    with socket.create_connection(("127.0.0.1", port), PATIENCE, (source, 0)) as connection:
        return ask(connection)


@pytest.fixture
def haproxy(agent: Agent) -> Iterator[subprocess.Popen[bytes]]:
    need("haproxy")
    with running_haproxy(agent) as master:
        yield master


@pytest.fixture
def backends() -> Iterator[tuple[Backend, Backend]]:
    first, second = Backend("127.0.0.2"), Backend("127.0.0.3")
    yield first, second
    first.close()
    second.close()


def publish(api: FakeApi, name: str, port: int, *backends: Backend, **options: Any) -> None:
    slices = (
        endpoint_slice(name, [backend.address], ("http", backend.port, "TCP"), suffix=backend.address)
        for backend in backends
    )
    api.put(*slices, service(name, ("http", port, "TCP"), **options))


def test_reloads_refuse_no_connection_and_drop_none(
    api: FakeApi, agent: Agent, haproxy: subprocess.Popen[bytes], backends: tuple[Backend, Backend]
) -> None:
    port = free_port()
    publish(api, "web", port, *backends)
    until(lambda: agent.states().get(f"web:{port}") == "served" and agent.status()["reloads"] > 0, "the service")
    before = agent.status()["reloads"]
    answers: set[str] = set()
    with ExitStack() as stack:
        kept = stack.enter_context(socket.create_connection(("127.0.0.1", port), timeout=PATIENCE))
        first = ask(kept)
        for number in range(4):
            publish(api, f"other{number}", free_port(), backends[0])
            answers |= {ask_once(port) for _ in range(REQUESTS // 4)}
        until(
            lambda: (
                ask_once(port) in answers and set(agent.states().values()) == {"served"} and len(agent.states()) == 5
            ),
            "the other services",
        )
        answers |= {ask_once(port) for _ in range(REQUESTS // 4)}
        assert ask(kept) == first
    assert answers == {"127.0.0.2", "127.0.0.3"}
    assert agent.status()["reloads"] > before
    assert agent.status()["errors"] == []
    assert haproxy.poll() is None


def command(admin: str, line: str) -> str:
    with socket.socket(socket.AF_UNIX) as channel:
        channel.settimeout(PATIENCE)
        channel.connect(admin)
        channel.sendall(f"{line}\n".encode())
        return channel.makefile().read()


def servers(agent: Agent) -> Servers:
    """HAProxy's servers by their addresses."""
    idle_times = servers_of(command(agent.settings["haproxy_socket"], "show servers state"))
    return {name.partition("/")[2].partition("_")[0]: idle for name, idle in idle_times.items()}


def worker(admin: str) -> str:
    """The process that serves new connections."""
    return next(line for line in command(admin, "show info").splitlines() if line.startswith("Pid:"))


def reload(master: subprocess.Popen[bytes], admin: str) -> None:
    """Have a new worker. The master ignores signals while it loads; systemd would hold them back."""
    before = worker(admin)
    until(lambda: catches(master.pid, signal.SIGUSR2), "the master")
    master.send_signal(signal.SIGUSR2)
    until(lambda: worker(admin) != before, "the new worker")


def catches(pid: int, number: signal.Signals) -> bool:
    """Whether a process has a handler for this signal."""
    mask = re.search(r"^SigCgt:\s*(\w+)$", Path(f"/proc/{pid}/status").read_text(), re.MULTILINE)
    return bool(mask and int(mask[1], 16) >> (number - 1) & 1)


def test_a_connection_outlives_more_than_twenty_reloads(
    api: FakeApi, agent: Agent, haproxy: subprocess.Popen[bytes], backends: tuple[Backend, Backend]
) -> None:
    port, admin = free_port(), agent.settings["haproxy_socket"]
    publish(api, "web", port, *backends)
    until(lambda: agent.states().get(f"web:{port}") == "served" and agent.status()["reloads"] > 0, "the service")
    with socket.create_connection(("127.0.0.1", port), timeout=PATIENCE) as kept:
        first = ask(kept)
        for _ in range(22):
            reload(haproxy, admin)
        assert ask(kept) == first


def test_a_connection_that_a_pod_refuses_is_tried_on_another(
    api: FakeApi, agent: Agent, haproxy: subprocess.Popen[bytes], backends: tuple[Backend, Backend]
) -> None:
    port, (first, second) = free_port(), backends
    publish(api, "web", port, first, second)
    until(lambda: agent.states().get(f"web:{port}") == "served" and agent.status()["reloads"] > 0, "the service")
    until(lambda: {ask_once(port) for _ in range(20)} == {first.address, second.address}, "both pods")
    first.close()
    assert {ask_once(port) for _ in range(20)} == {second.address}


def served(agent: Agent, name: str, endpoints: int) -> None:
    """Wait until the agent has put this many pods of a Service in service."""
    wanted = (name, endpoints, "served" if endpoints else "no endpoints")
    until(
        lambda: wanted in [(row["name"], row["endpoints"], row["state"]) for row in agent.status().get("services", ())],
        f"{wanted}",
    )


def remove(api: FakeApi, backend: Backend) -> None:
    api.delete(endpoint_slice("web", [backend.address], suffix=backend.address))


@pytest.mark.usefixtures("haproxy")
def test_pods_come_and_go_without_a_reload_and_one_that_goes_keeps_its_connections(
    api: FakeApi, agent: Agent, backends: tuple[Backend, Backend]
) -> None:
    port, (first, second) = free_port(), backends
    publish(api, "web", port)
    served(agent, "web", 0)
    admin = agent.settings["haproxy_socket"]
    until(lambda: len({worker(admin) for _ in range(20)}) == 1, "the new worker alone")
    reloads = agent.status()["reloads"]
    publish(api, "web", port, first)
    served(agent, "web", 1)
    with socket.create_connection(("127.0.0.1", port), timeout=PATIENCE) as kept:
        assert ask(kept) == first.address
        publish(api, "web", port, second)
        served(agent, "web", 2)
        remove(api, first)
        served(agent, "web", 1)
        assert {ask_once(port) for _ in range(20)} == {second.address}
        assert ask(kept) == first.address
        assert servers(agent)[first.address] is not None
    until(lambda: servers(agent) == {second.address: None}, "the drained server's removal")
    assert agent.status()["reloads"] == reloads
    assert second.address in agent.text()
    assert first.address not in agent.text()


@pytest.mark.usefixtures("haproxy")
def test_a_pod_that_comes_back_while_it_is_drained_serves_again(
    api: FakeApi, agent: Agent, backends: tuple[Backend, Backend]
) -> None:
    port, (first, _) = free_port(), backends
    publish(api, "web", port, first)
    served(agent, "web", 1)
    with socket.create_connection(("127.0.0.1", port), timeout=PATIENCE) as kept:
        assert ask(kept) == first.address
        remove(api, first)
        served(agent, "web", 0)
        publish(api, "web", port, first)
        served(agent, "web", 1)
        assert ask_once(port) == ask(kept) == first.address


@pytest.mark.usefixtures("haproxy")
def test_only_the_source_ranges_are_admitted(api: FakeApi, agent: Agent, backends: tuple[Backend, Backend]) -> None:
    port = free_port()
    publish(api, "web", port, backends[0], kind="LoadBalancer", loadBalancerSourceRanges=[" 127.0.1.7/24", "::/0"])
    served(agent, "web", 1)
    assert ask_once(port, "127.0.1.9") == backends[0].address
    with suppress(ConnectionError):
        assert ask_once(port, "127.0.2.9") == ""
    assert backends[0].heard == [b"who"]


@pytest.mark.usefixtures("haproxy")
def test_a_client_stays_with_its_pod_when_others_come(
    api: FakeApi, agent: Agent, backends: tuple[Backend, Backend]
) -> None:
    port, (first, second) = free_port(), backends
    publish(api, "web", port, first, sessionAffinity="ClientIP")
    served(agent, "web", 1)
    assert ask_once(port) == first.address
    publish(api, "web", port, second, sessionAffinity="ClientIP")
    served(agent, "web", 2)
    assert {ask_once(port) for _ in range(20)} == {first.address}
    # All new clients may go to the second pod: HAProxy can still count connections to the first that were just closed.
    clients = ["127.0.0.1", *(f"127.0.1.{number}" for number in range(1, 21))]
    pods = {client: ask_once(port, client) for client in clients}
    assert set(pods.values()) == {first.address, second.address}

    admin = agent.settings["haproxy_socket"]
    # A process hands its table on only once it has stopped waiting for that of its predecessor.
    until(lambda: int(re.findall(r"flags=(0x\w+)", command(admin, "show peers"))[0], 16) & 3 == 3, "a complete table")
    publish(api, "other", free_port(), first)
    served(agent, "other", 1)
    until(lambda: "used:21" in command(admin, "show table"), "the table in the new process")
    assert {client: ask_once(port, client) for client in sorted(pods)} == pods


@pytest.mark.usefixtures("haproxy")
def test_pods_learn_the_client_by_the_proxy_protocol(
    api: FakeApi, agent: Agent, backends: tuple[Backend, Backend]
) -> None:
    port = free_port()
    for count, backend in enumerate(backends, 1):
        publish(api, "web", port, backend, proxy_protocol="v1")
        served(agent, "web", count)
    assert len({ask_once(port, "127.0.1.9") for _ in range(20)}) == 2
    assert all(b"PROXY TCP4 127.0.1.9 127.0.0.1 " in b"".join(backend.heard) for backend in backends)


def test_a_port_that_another_program_has_is_flagged_and_the_others_are_served(
    api: FakeApi, agent: Agent, haproxy: subprocess.Popen[bytes], backends: tuple[Backend, Backend]
) -> None:
    port = free_port()
    with socket.create_server(("127.0.0.1", 0)) as stranger:
        taken = int(stranger.getsockname()[1])
        publish(api, "late", taken, backends[0])
        publish(api, "web", port, backends[0])
        until(lambda: agent.states() == {f"late:{taken}": "reserved", f"web:{port}": "served"}, "the verdict")
        until(lambda: agent.status()["reloads"] > 0, "the reload")
        assert ask_once(port) == "127.0.0.2"
    until(lambda: agent.states()[f"late:{taken}"] == "served", "the port that has become free")
    until(lambda: ask_once(taken) == "127.0.0.2", "the late service")
