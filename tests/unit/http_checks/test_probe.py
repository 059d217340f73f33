"""Our requests against real sockets: what counts as an answer, and that a knock stays unnoticed."""

from __future__ import annotations

import json
import socket
import ssl
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

from core.agent.common.probe import (
    AT_ONCE,
    CAN_KNOCK,
    LOOPS,
    REFUSED,
    SILENT,
    UNTRUSTED,
    Answer,
    Request,
    ask,
    read_answer,
)
from core.agent.main import command_for
from core.environment.http_checks.certificates import expiry
from core.environment.http_checks.route import Route
from core.machines.agent import zipapp

HOST = "shop.example.test"


@contextmanager
def answering(page: bytes, tls: ssl.SSLContext | None = None) -> Iterator[tuple[int, list[bytes]]]:
    """The port of a server that sends this page, and the requests that it has got."""
    requests: list[bytes] = []
    closing = threading.Event()

    def serve() -> None:
        while not closing.is_set():
            with (
                suppress(OSError),
                listener.accept()[0] as plain,
                tls.wrap_socket(plain, server_side=True) if tls else plain as connection,
            ):
                requests.append(connection.recv(4096))
                connection.sendall(page)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        (server := threading.Thread(target=serve, daemon=True)).start()
        try:
            yield listener.getsockname()[1], requests
        finally:
            # A thread that outlived the socket could accept on the next one that gets its descriptor.
            closing.set()
            listener.shutdown(socket.SHUT_RDWR)
            server.join()


def get(port: int, **fields: Any) -> Answer:
    return ask([Request("127.0.0.1", port, "/healthz", timeout=30)._replace(**fields)])[0]


@pytest.mark.parametrize(
    ("status", "served"), [(200, True), (302, True), (401, True), (404, True), (500, False), (502, False)]
)
def test_only_an_error_of_the_server_is_no_answer(status: int, served: bool) -> None:
    with answering(b"HTTP/1.1 %d Text\r\n\r\npage" % status) as (port, requests):
        answer = get(port, host=HOST)
    assert (answer.status, answer.served, answer.no_route) == (status, served, False)
    assert requests[0].startswith(f"GET /healthz HTTP/1.1\r\nHost: {HOST}\r\n".encode())


@pytest.mark.parametrize(
    ("page", "error"), [(b"", "closed without an answer"), (b"-ERR\r\n", "the answer is not HTTP")]
)
def test_what_is_not_http_is_no_answer(page: bytes, error: str) -> None:
    with answering(page) as (port, _):
        assert get(port).error == error


@pytest.mark.parametrize(
    ("headers", "served"),
    [
        (f"Location: https://{HOST}/", False),
        (f"location: https://{HOST.upper()}:443", False),
        ("Location: /", False),
        ("Location: /\r\nSet-Cookie: seen=1", True),
        ("Location: /login", True),
        ("Location: /?lang=en", True),
        (f"Location: http://{HOST}/", True),
        (f"Location: https://www.{HOST}/", True),
        ("Location: https://[:port/", True),
        ("Server: a\r\n\r\nLocation: /", True),
    ],
)
def test_a_redirect_to_the_same_address_serves_nobody(headers: str, served: bool) -> None:
    page = f"HTTP/1.1 308 Permanent Redirect\r\n{headers}\r\n\r\n".encode()
    assert read_answer(Request("192.0.2.1", 443, "/", HOST, tls=True), page).served == served


def test_a_loop_is_named() -> None:
    with answering(b"HTTP/1.1 302 Found\r\nLocation: /healthz\r\n\r\n") as (port, _):
        assert get(port).error == LOOPS


def test_a_path_stays_a_path() -> None:
    with answering(b"HTTP/1.1 200 OK\r\n\r\n") as (port, requests):
        get(port, path="/ä b?c=%20\r\nX: y")
    assert requests[0].startswith(b"GET /%C3%A4%20b?c=%20%0D%0AX:%20y HTTP/1.1\r\n")


def test_the_404_of_traefik_is_marked() -> None:
    with answering(b"HTTP/1.1 404 Not Found\r\nContent-Length: 19\r\n\r\n404 page not found\n") as (port, _):
        assert get(port).no_route


def test_a_hung_server_and_a_closed_port_are_told_apart() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        assert get(port, timeout=0.1).error == SILENT
    assert get(port).error == get(port, path=None).error == REFUSED


@pytest.mark.skipif(not CAN_KNOCK, reason="only Linux holds back the end of a handshake")
def test_the_application_never_sees_a_knock() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        assert get(listener.getsockname()[1], path=None).served
        with socket.create_connection(listener.getsockname()) as visitor, listener.accept()[0] as first:
            assert first.getpeername() == visitor.getsockname()


def test_answers_keep_the_order_of_many_requests() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        requests = [Request("127.0.0.1", each.getsockname()[1], timeout=30) for each in (listener, closed, closed)] * (
            AT_ONCE // 2
        )
        assert [answer.served for answer in ask(requests)] == [True, False, False] * (AT_ONCE // 2)


def test_a_certificate_matters_only_where_it_is_verified(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    certificate, key = tmp_path / "crt", tmp_path / "key"
    request = f"openssl req -x509 -newkey ed25519 -nodes -subj /CN=shop -addext subjectAltName=DNS:{HOST}"
    subprocess.run([*request.split(), "-out", certificate, "-keyout", key], check=True, capture_output=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, key)
    with answering(b"HTTP/1.1 200 OK\r\n\r\n", tls) as (port, _):
        assert get(port, host=HOST, tls=True).served
        route, shaken = Route("web", "site", "alpha", 443, host=HOST), get(port, path=None, host=HOST, tls=True)
        assert expiry(route, shaken, datetime.now(UTC)) == ""
        assert f"{HOST} expired on" in expiry(route, shaken, datetime.now(UTC) + timedelta(days=31))
        assert get(port, host=HOST, tls=True, verify=True).error.startswith(UNTRUSTED)
        monkeypatch.setenv("SSL_CERT_FILE", str(certificate))
        assert get(port, host=HOST, tls=True, verify=True).served
        assert get(port, host="other.example.test", tls=True, verify=True).error.startswith(UNTRUSTED)


def test_the_command_for_machines_needs_only_python(tmp_path: Path) -> None:
    (tmp_path / "agent.pyz").write_bytes(zipapp())
    with answering(b"HTTP/1.1 204 No Content\r\n\r\n") as (port, _):
        requests = json.dumps([Request("127.0.0.1", port, "/", timeout=30)])
        done = subprocess.run(
            ["sh", "-c", f"{command_for(str(tmp_path / 'agent.pyz'))} probe"],
            input=requests,
            capture_output=True,
            text=True,
            check=True,
        )
    assert [Answer(*fields).status for fields in json.loads(done.stdout)] == [204]


def test_a_wildcard_is_asked_for_by_a_name_that_it_covers() -> None:
    with answering(b"HTTP/1.1 200 OK\r\n\r\n") as (port, requests):
        get(port, host="*.example.test")
    assert b"\r\nHost: wildcard.example.test\r\n" in requests[0]
