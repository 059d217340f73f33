"""The gateway's agent with a real HAProxy, beside one configured by hand; all on loopback, with the tests' own API.

Needs `haproxy` and `wrk`. A third HAProxy is the pods: it answers on every loopback address.
"""

from __future__ import annotations

import http.client
import re
import shutil
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import psutil

from tests.kubernetes.steady_requests import Requests
from tests.unit.agent.certificates import Authority
from tests.unit.agent.conftest import Agent, until
from tests.unit.agent.fake_api import FakeApi
from tests.unit.agent.objects import endpoint_slice, service
from tests.unit.agent.real_haproxy import running_haproxy

PODS, BY_HAND, FIRST = 19998, 19999, 20000
_DEFAULTS = "global\n maxconn 1500\ndefaults\n timeout connect 5s\n timeout client 1h\n timeout server 1h\n"
_PODS = f"""frontend pods
 mode http
 bind :{PODS} interface lo
 http-request return status 200 content-type text/plain lf-string %[dst]
"""
_BY_HAND = f"listen web\n bind 127.0.0.1:{BY_HAND}\n server a 127.0.1.1:{PODS}\n server b 127.0.1.2:{PODS}\n"


@contextmanager
def haproxy(file: Path, text: str) -> Iterator[None]:
    file.write_text(_DEFAULTS + text)
    with subprocess.Popen(["haproxy", "-db", "-f", file]) as process:
        try:
            yield
        finally:
            process.terminate()


def ask(connection: http.client.HTTPConnection) -> str:
    """The address of the pod that answers, "" if none does."""
    try:
        connection.request("GET", "/")
        return connection.getresponse().read().decode()
    except (OSError, http.client.HTTPException):
        return ""


def connect(number: int) -> http.client.HTTPConnection:
    return http.client.HTTPConnection("127.0.0.1", FIRST + number, timeout=5)


def put(api: FakeApi, number: int, pod: int) -> None:
    """Give a Service this pod and the one before it."""
    pods = endpoint_slice(f"s{number}", [f"127.0.1.{pod - 1}", f"127.0.1.{pod}"], ("http", PODS, "TCP"))
    api.put(pods, service(f"s{number}", ("http", FIRST + number, "TCP")))


def change(api: FakeApi, number: int, pod: int) -> float:
    """Seconds from a change in the API to the new pod's first answer."""
    started = time.monotonic()
    put(api, number, pod)
    until(lambda: f"127.0.1.{pod}" in (ask(connect(number)), ask(connect(number))), "the new pod")
    return time.monotonic() - started


def spread(seconds: list[float]) -> str:
    return f"median {statistics.median(seconds):.2f} s, longest {max(seconds):.2f} s"


def load(port: int) -> tuple[float, float]:
    """Requests per second, and the 99th percentile in milliseconds."""
    output = subprocess.check_output(
        ["wrk", "-t1", "-c50", "-d2s", "--latency", f"http://127.0.0.1:{port}/"], text=True
    )
    [(value, unit)], [rate] = (
        re.findall(r" 99%\s+([\d.]+)(us|ms|s)", output),
        re.findall(r"Requests/sec:\s+(\S+)", output),
    )
    return float(rate), float(value) * {"us": 0.001, "ms": 1, "s": 1000}[unit]


def throughput() -> None:
    rounds = [(load(FIRST), load(BY_HAND)) for _ in range(5)]
    for name, runs in zip(("gateway", "by hand"), zip(*rounds, strict=True), strict=True):
        rate, slow = map(statistics.median, zip(*runs, strict=True))
        print(f"{name}: {rate:,.0f} requests/s, p99 {slow:.1f} ms")


def churn(api: FakeApi, agent: Agent) -> None:
    connections, requests = [connect(0) for _ in range(200)], Requests(f"http://127.0.0.1:{FIRST}/")
    pods, reloads = [ask(connection) for connection in connections], agent.status()["reloads"]
    requests.start()
    changes = [change(api, 0, pod) for pod in range(3, 103)]
    print(f"100 changes of pods: {spread(changes)}; {agent.status()['reloads'] - reloads} reloads")
    print(f"20 new Services: {spread([change(api, number, 2) for number in range(1, 21)])}")
    requests.finish()
    cut = sum(not pod or ask(connection) != pod for connection, pod in zip(connections, pods, strict=True))
    print(f"{cut} of 200 long connections cut")


def thousand(api: FakeApi, agent: Agent) -> None:
    for number in range(21, 1000):
        put(api, number, 2)
    until(lambda: [*agent.states().values()] == ["served"] * 1000, "1,000 Services")
    assert agent.process
    process, changes = psutil.Process(agent.process.pid), []
    process.cpu_percent()
    for pod in range(3, 23):
        changes.append(change(api, 500, pod))
        time.sleep(max(0, 1 - changes[-1]))
    print(f"1,000 Services, a change of pods each second: {spread(changes)}")
    print(f"  the agent: {process.cpu_percent():.1f} % of a processor, {process.memory_info().rss / 1e6:.0f} MB")
    print(f"  a further Service: {spread([change(api, number, 2) for number in range(1000, 1005)])}")


def main() -> None:
    if not (shutil.which("haproxy") and shutil.which("wrk")):
        raise SystemExit("needs haproxy and wrk")
    with ExitStack() as stack:
        place = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        authority = Authority(place)
        api = FakeApi(authority.file, *authority.issue("server"))
        api.start()
        stack.callback(api.stop)
        agent = Agent(place, api, authority)
        del agent.settings["quiet"], agent.settings["tick"]
        stack.enter_context(haproxy(place / "pods.cfg", _PODS))
        stack.enter_context(haproxy(place / "by-hand.cfg", _BY_HAND))
        stack.enter_context(running_haproxy(agent))
        change(api, 0, 2)
        throughput()
        churn(api, agent)
        thousand(api, agent)


if __name__ == "__main__":
    main()
