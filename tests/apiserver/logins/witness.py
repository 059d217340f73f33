"""Servers on the loopback that record what a client of Kubernetes sends: with TLS, without, and as a proxy."""

from __future__ import annotations

import json
import selectors
import socket
import ssl
import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from core.cluster.spec.pki import Leaf, Pki

SERVER_NAME = "kubernetes.example"
CLIENTS = ("ada", "kim", "plugin")


class Witness:
    """The addresses of the servers, their keys, and what they were sent."""

    def __init__(self, directory: Path) -> None:
        self.pki = Pki(directory)
        self.pki.make_authority("ca", "ca")
        self.pki.make_authority("other-ca", "other")
        self.pki.issue(Leaf("server", "ca", "server", uses=("server",), names=("127.0.0.1", SERVER_NAME)))
        for name in CLIENTS:
            self.pki.issue(Leaf(name, "ca", name, "people"))
        self.secure = self.plain = self.proxy = ""
        self.seen: list[dict[str, Any]] = []

    def take(self) -> list[dict[str, Any]]:
        """What was sent since the last call, without repetitions."""
        seen, self.seen = self.seen, []
        return [request for index, request in enumerate(seen) if request not in seen[:index]]


@contextmanager
def witnessing(directory: Path) -> Iterator[Witness]:
    """The servers until the end of the block."""
    witness = Witness(directory)
    with ExitStack() as stack:
        witness.secure = stack.enter_context(_serving(witness, _tls(directory)))
        witness.plain = stack.enter_context(_serving(witness, None))
        witness.proxy = stack.enter_context(_serving(witness, None))
        yield witness


def _tls(directory: Path) -> ssl.SSLContext:
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=directory / "ca.crt")
    tls.verify_mode = ssl.CERT_OPTIONAL
    tls.load_cert_chain(directory / "server.crt", directory / "server.key")
    tls.sni_callback = lambda connection, name, _: setattr(connection, "asked_for", name)
    return tls


@contextmanager
def _serving(witness: Witness, tls: ssl.SSLContext | None) -> Iterator[str]:
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            path = self.path.partition("?")[0]
            if path.endswith("/version"):
                witness.seen.append({"path": path, **_identity(self)})
            body = json.dumps({"major": "1", "minor": "36", "gitVersion": "v1.36.0"}).encode()
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def do_CONNECT(self) -> None:
            witness.seen.append({"tunnel": self.path, "proxy": self.headers.get("Proxy-Authorization")})
            with socket.create_connection(("127.0.0.1", int(witness.secure.rpartition(":")[2]))) as far:
                self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
                _relay(self.connection, far)

        def log_message(self, format: str, *args: object) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        if tls is not None:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield f"127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def _identity(request: BaseHTTPRequestHandler) -> dict[str, Any]:
    """Everything by which a server tells who asks."""
    names = {name.lower() for name in request.headers}
    wanted = sorted(name for name in names if name.endswith("authorization") or name.startswith("impersonate-"))
    identity: dict[str, Any] = {name: request.headers.get_all(name) for name in wanted}
    if isinstance(connection := request.connection, ssl.SSLSocket):
        identity["certificate"] = (connection.getpeercert() or {}).get("subject")
        identity["server name"] = getattr(connection, "asked_for", None)
    return identity


def _relay(near: socket.socket, far: socket.socket) -> None:
    with selectors.DefaultSelector() as selector, suppress(OSError):
        selector.register(near, selectors.EVENT_READ, (near, far))
        selector.register(far, selectors.EVENT_READ, (far, near))
        while True:
            for key, _ in selector.select():
                source, sink = key.data
                if not (chunk := source.recv(65536)):
                    return
                sink.sendall(chunk)
