"""The service as it is copied to machines: its modules, its threads, and its calls of receivers on loopback."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest

from core.agent.alerts.machine import AlertingMachine
from core.agent.duties import serve

MACHINE = AlertingMachine(Path("/nonexistent"))


@dataclass
class Work:
    tick: Callable[[], None]
    pause: float = 0.01


def test_a_slow_duty_holds_up_no_other_and_a_defect_ends_the_service() -> None:
    stopping, looks = threading.Event(), iter(range(5))

    def order() -> None:
        stopping.wait()

    def look() -> None:
        if next(looks, None) is None:
            raise KeyError("a defect")

    with pytest.raises(KeyError, match="a defect"):
        serve([Work(order), Work(look)], stopping)


class Receiver(HTTPServer):
    """Answers with the status that a path ends with, and notes each request's target and login."""

    requests: list[tuple[str, str | None]]


class Handler(BaseHTTPRequestHandler):
    server: Receiver

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.server.requests.append((self.path, self.headers["Authorization"]))
        self.send_response_only(int(self.path[-3:]))
        self.send_header("Location", "/200")
        self.end_headers()


@pytest.fixture
def receiver(monkeypatch: pytest.MonkeyPatch) -> Iterator[Receiver]:
    for name in ("http_proxy", "no_proxy", "HTTP_PROXY", "NO_PROXY"):
        monkeypatch.delenv(name, raising=False)
    with Receiver(("127.0.0.1", 0), Handler) as server:
        server.requests = []
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield server
        server.shutdown()


def test_a_login_in_the_address_is_sent_and_no_redirect_is_followed(receiver: Receiver) -> None:
    assert MACHINE.call(f"http://ada:p%40ss@127.0.0.1:{receiver.server_port}/302", b"event", {}) == 302
    assert receiver.requests == [("/302", "Basic YWRhOnBAc3M=")]


@pytest.mark.parametrize(("exceptions", "is_proxied"), [("other.test", True), ("other.test,127.0.0.0/8", False)])
def test_the_proxy_is_used_but_for_its_exceptions(
    receiver: Receiver, monkeypatch: pytest.MonkeyPatch, exceptions: str, is_proxied: bool
) -> None:
    monkeypatch.setenv("HTTP_PROXY", url := f"http://127.0.0.1:{receiver.server_port}")
    monkeypatch.setenv("NO_PROXY", exceptions)
    assert MACHINE.call(f"{url}/200", b"event", {}) == 200
    assert receiver.requests == [(f"{url * is_proxied}/200", None)]


def test_no_error_contains_the_address(receiver: Receiver) -> None:
    with pytest.raises(OSError, match=r"^InvalidURL$"):
        MACHINE.call(f"http://127.0.0.1:{receiver.server_port}/secret topic", b"event", {})
