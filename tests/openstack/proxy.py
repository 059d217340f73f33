"""A proxy in front of the services that simulates bursts of 429 and 503 and lost responses."""

from __future__ import annotations

import contextlib
import http.client
import re
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Literal

import yaml

from tests.openstack.testbed.place import ADDRESS, PORTS

_SERVICES = {"identity": "keystone", "compute": "nova-api", "network": "neutron"}
"""The first part of a path and its service; image requests do not use the proxy."""

_VERSIONS = {"compute": "/v2.1", "network": "/v2.0"}

_SKIPPED = {"transfer-encoding", "connection", "content-length", "host", "server", "date"}

FaultKind = Literal["refuse", "lose-request", "lose-reply"]


@dataclass
class Fault:
    """A fault that the proxy injects a number of times into requests that match `METHOD /service/path`.

    `first` is called before the request is answered.
    """

    pattern: str
    kind: FaultKind = "refuse"
    status: int = 503
    times: int = 1
    headers: dict[str, str] = field(default_factory=dict)
    first: Callable[[], None] = lambda: None


@dataclass(frozen=True, slots=True)
class Flight:
    """A request with the times of its arrival and of the end of its response, in seconds of the monotonic clock."""

    line: str
    begun: float
    ended: float


class Proxy(ThreadingHTTPServer):
    """Forwards requests, injects faults, and records requests with their times; `latency` is the delay of each
    response in seconds.
    """

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__((ADDRESS, 0), _Handler)
        self.faults: list[Fault] = []
        self.asked: list[str] = []
        self.flights: list[Flight] = []
        self.latency = 0.0
        self._lock = threading.Lock()

    def next_fault(self, line: str) -> Fault | None:
        """The fault for this request, whose count is reduced by one."""
        with self._lock:
            self.asked.append(line)
            for fault in self.faults:
                if fault.times > 0 and re.search(fault.pattern, line):
                    fault.times -= 1
                    return fault
        return None

    def clouds(self, original: Path, target: Path) -> None:
        """Write a clouds.yaml whose cloud `testbed` goes through the proxy."""
        document: dict[str, Any] = yaml.safe_load(original.read_text())
        base_url = f"http://{ADDRESS}:{self.server_address[1]}"
        cloud = document["clouds"]["testbed"]
        cloud["auth"]["auth_url"] = f"{base_url}/identity/v3"
        for service, version in _VERSIONS.items():
            cloud[f"{service}_endpoint_override"] = f"{base_url}/{service}{version}"
        target.write_text(yaml.safe_dump(document))


class _Handler(BaseHTTPRequestHandler):
    server: Proxy

    def log_message(self, format: str, *args: object) -> None:
        """Logs nothing, as the tests check `asked`."""

    def _serve(self) -> None:
        begun = time.monotonic()
        self._answered()
        line = f"{self.command} {self.path.partition('?')[0]}"
        self.server.flights.append(Flight(line, begun, time.monotonic()))

    def _answered(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        time.sleep(self.server.latency)
        fault = self.server.next_fault(f"{self.command} {self.path.partition('?')[0]}")
        if fault is not None:
            fault.first()
        if fault is not None and fault.kind == "refuse":
            response_headers = {"Content-Type": "application/json"} | fault.headers
            self._answer(fault.status, response_headers, b'{"error": {"message": "too busy just now"}}')
        elif fault is not None and fault.kind == "lose-request":
            self.connection.close()
        else:
            status, headers, content = self._forward(body)
            if fault is None:
                self._answer(status, headers, content)
            else:
                self.connection.close()

    def _forward(self, body: bytes) -> tuple[int, dict[str, str], bytes]:
        service, _, path = self.path.lstrip("/").partition("/")
        link = http.client.HTTPConnection(ADDRESS, PORTS[_SERVICES[service]], timeout=120)
        try:
            headers = {key: value for key, value in self.headers.items() if key.lower() not in _SKIPPED}
            link.request(self.command, f"/{path}", body, headers)
            answer = link.getresponse()
            return answer.status, dict(answer.getheaders()), answer.read()
        finally:
            link.close()

    def _answer(self, status: int, headers: dict[str, str], content: bytes) -> None:
        self.send_response(status)
        for key, value in headers.items():
            if key.lower() not in _SKIPPED:
                self.send_header(key, value)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST = do_PUT = do_DELETE = do_PATCH = do_HEAD = _serve


@contextlib.contextmanager
def proxying() -> Iterator[Proxy]:
    """A proxy that runs until the end of the block."""
    proxy = Proxy()
    thread = threading.Thread(target=proxy.serve_forever, daemon=True)
    thread.start()
    try:
        yield proxy
    finally:
        proxy.shutdown()
        proxy.server_close()
        thread.join()
