"""Requests to applications that do them no harm, sent side by side: for the health, alerts and probes."""

from __future__ import annotations

import base64
import errno
import json
import os
import re
import socket
import string
import struct
import sys
import threading
import time
from collections.abc import Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, NamedTuple, cast
from urllib.parse import quote, urljoin, urlsplit

if TYPE_CHECKING:
    import ssl

TIMEOUT = 2.0
"""The usual patience in seconds. It covers one lost packet, which Linux repeats after a second."""

SILENT, REFUSED, UNTRUSTED = "no answer", "connection refused", "untrusted certificate"
"""The errors of an answer that callers tell apart."""

LOOPS = "it redirects to itself"
"""The error of a page that no browser reaches, as if a proxy that gets plain HTTP insists on HTTPS."""

CAN_KNOCK = hasattr(socket, "TCP_QUICKACK")
"""Whether this system can try a port without its application noticing."""

AT_ONCE = 200
"""The number of requests in flight, well below the usual limit of 1024 open files."""

_MAX_PAGE = 65536
_PAGE_SECONDS = 0.25
_NO_ROUTE = b"\r\n\r\n404 page not found\n"
_REDIRECTS = (301, 302, 303, 307, 308)


class Request(NamedTuple):
    """An HTTP GET of `path`; without a path, a knock: a connection that is reset before the application sees it.

    `host` is the name for HTTP and TLS, by default the address. With `verify`, the certificate must be trusted.
    With `tls` and no path, the request is a handshake that only fetches the certificate. `headers` are further ones.
    """

    address: str
    port: int
    path: str | None = None
    host: str = ""
    tls: bool = False
    verify: bool = False
    timeout: float = TIMEOUT
    headers: Sequence[Sequence[str]] = ()


class Answer(NamedTuple):
    """The HTTP `status`, 0 for a knock, or else the `error`.

    With `no_route`, the page is the 404 of Go's HTTP server. Traefik sends it for a name that it does not know, but
    so do applications in Go. A handshake gets the `certificate`, as DER in Base64.
    """

    error: str = ""
    status: int = 0
    seconds: float = 0.0
    no_route: bool = False
    certificate: str = ""

    @property
    def served(self) -> bool:
        """Whether somebody has answered; a 401 or 404 is an answer, a 500 or 502 is none."""
        return not self.error and self.status < 500

    @property
    def passes_probe(self) -> bool:
        """A kubelet's rule (kubernetes.io, "Configure Liveness, Readiness and Startup Probes")."""
        return self.error in ("", LOOPS) and self.status < 400

    @property
    def text(self) -> str:
        return self.error or (f"status {self.status}" if self.status else "connected")


def ask(requests: Sequence[Request], trust: ssl.SSLContext | None = None) -> list[Answer]:
    """The answers, in the order of the requests. Blocking; each request ends within its timeout.

    `trust` verifies certificates, in place of OpenSSL's default CAs.
    """
    batches = (requests[start : start + AT_ONCE] for start in range(0, len(requests), AT_ONCE))
    return [answer for batch in batches for answer in _ask_at_once(batch, trust)]


def _ask_at_once(requests: Sequence[Request], trust: ssl.SSLContext | None) -> list[Answer]:
    """A socket's timeout covers neither the resolver nor an answer that trickles, so late threads are left behind."""
    answers = [Answer(SILENT, seconds=request.timeout) for request in requests]

    def run(index: int) -> None:
        answers[index] = _answer(requests[index], trust)

    threads = [threading.Thread(target=run, args=(index,), daemon=True) for index in range(len(requests))]
    for thread in threads:
        thread.start()
    started = time.monotonic()
    for thread, request in zip(threads, requests, strict=True):
        thread.join(max(0.0, started + request.timeout + _PAGE_SECONDS - time.monotonic()))
    return list(answers)


def _answer(request: Request, trust: ssl.SSLContext | None) -> Answer:
    started = time.monotonic()
    try:
        if request.path is not None:
            answer = _get(request, trust)
        else:
            answer = _handshake(request) if request.tls else _knock(request)
    except (OSError, UnicodeError) as error:
        answer = Answer(_describe(error))
    return answer._replace(seconds=time.monotonic() - started)


def concrete_name(host: str) -> str:
    """A host name, or for a wildcard one name that it covers: requests ask for that, and it names the Secret."""
    return host.replace("*", "wildcard", 1)


def _knock(request: Request) -> Answer:
    """Linux holds back the last packet of the handshake, and the reset overtakes it: `accept` never returns.

    So MySQL counts no failed handshake, of which it allows a host 100 (`max_connect_errors`). HAProxy's checks work
    in the same way (haproxy, src/proto_tcp.c, `CONNECT_DELACK_ALWAYS`).
    """
    family, kind, _, _, place = socket.getaddrinfo(request.address, request.port, type=socket.SOCK_STREAM)[0]
    with socket.socket(family, kind) as connection:
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        if CAN_KNOCK:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 0)
        connection.settimeout(request.timeout)
        connection.connect(place)
    return Answer()


def _handshake(request: Request) -> Answer:
    with _connect(request, None) as connection:
        certificate = cast("ssl.SSLSocket", connection).getpeercert(binary_form=True)
    return Answer(certificate=base64.b64encode(certificate or b"").decode())


def _get(request: Request, trust: ssl.SSLContext | None) -> Answer:
    headers = {"Host": _host(request), "User-Agent": "gondolier-health", "Connection": "close"}
    headers |= {name.title(): value for name, value in request.headers}
    head = "\r\n".join([f"GET {_path(request)} HTTP/1.1", *map(": ".join, headers.items()), "\r\n"])
    with _connect(request, trust) as connection:
        connection.sendall(head.encode())
        page = _read_page(connection)
    return read_answer(request, page)


def read_answer(request: Request, page: bytes) -> Answer:
    """What the beginning of a page means."""
    if not (status := re.match(rb"HTTP/\d\.\d (\d{3})", page)):
        return Answer("the answer is not HTTP" if page else "closed without an answer")
    if int(status[1]) in _REDIRECTS and _leads_back(request, page.partition(b"\r\n\r\n")[0].decode("latin-1")):
        return Answer(LOOPS)
    return Answer(status=int(status[1]), no_route=page.endswith(_NO_ROUTE))


def _leads_back(request: Request, head: str) -> bool:
    """Whether a redirect names the very address asked for. With a new cookie, the second request may differ."""
    location = re.search(r"(?im)^location:[ \t]*(\S+)", head)
    if not location or re.search(r"(?im)^set-cookie:", head):
        return False
    asked = f"{'https' if request.tls else 'http'}://{_host(request)}:{request.port}{_path(request)}"
    try:
        return _place(urljoin(asked, location[1])) == _place(asked)
    except ValueError:
        return False


def _place(url: str) -> tuple[object, ...]:
    parts = urlsplit(url)
    port = parts.port or (443 if parts.scheme == "https" else 80)
    return parts.scheme, parts.hostname, port, parts.path or "/", parts.query


def _host(request: Request) -> str:
    host = concrete_name(request.host) or (f"[{request.address}]" if ":" in request.address else request.address)
    return quote(host, safe=string.punctuation)


def _path(request: Request) -> str:
    return quote(request.path or "/", safe=string.punctuation)


def _connect(request: Request, trust: ssl.SSLContext | None) -> socket.socket:
    connection = socket.create_connection((request.address, request.port), request.timeout)
    if not request.tls:
        return connection
    with connection:
        name = concrete_name(request.host) or request.address
        return _tls(request, trust).wrap_socket(connection, server_hostname=name)


def _tls(request: Request, trust: ssl.SSLContext | None) -> ssl.SSLContext:
    """Nothing secret is sent, so a certificate matters only where it is the subject of the request."""
    import ssl

    if request.verify:
        return trust or ssl.create_default_context()
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


def _read_page(connection: socket.socket) -> bytes:
    """The beginning of an answer. A usual page is read to its end, so that the server logs no broken connection."""
    page, end = connection.recv(_MAX_PAGE), time.monotonic() + _PAGE_SECONDS / 2
    with suppress(OSError):
        while page and len(page) < _MAX_PAGE and (left := end - time.monotonic()) > 0:
            connection.settimeout(left)
            if not (more := connection.recv(_MAX_PAGE)):
                break
            page += more
    return page


def _describe(error: Exception) -> str:
    if reason := getattr(error, "verify_message", ""):
        return f"{UNTRUSTED} ({reason.rstrip('.')})"
    if isinstance(error, TimeoutError):
        return SILENT
    if hasattr(error, "library"):
        return "the TLS handshake failed"
    number = getattr(error, "errno", None)
    if number == errno.ECONNREFUSED:
        return REFUSED
    # The resolver's errors have negative numbers.
    return (os.strerror(number) if number and number > 0 else getattr(error, "strerror", "") or str(error)).lower()


def main() -> None:
    """Read requests from standard input and print their answers, both as JSON."""
    json.dump(ask([Request(*fields) for fields in json.load(sys.stdin)]), sys.stdout)
