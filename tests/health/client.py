"""The judge: a visitor outside the machines, made of the standard library and MariaDB's own client.

It imports nothing of the product or of the other tests, and opens a new connection for each request.
"""

from __future__ import annotations

import os
import socket
import ssl
import subprocess
import threading
import time
from collections.abc import Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing
from dataclasses import dataclass, field
from enum import IntEnum
from http.client import HTTPConnection, HTTPException
from itertools import pairwise

TIMEOUT = 5
LARGE = 200_000
"""Bytes of a large page."""
_PADDING = 1280
"""It makes a request one packet of nearly full size. Longer ones pass virtual links whole, whatever their MTU."""


class Harm(IntEnum):
    """What visitors lose: nothing, some requests, or all requests to some application."""

    NONE = 0
    PARTIAL = 1
    OUTAGE = 2


@dataclass(frozen=True)
class Page:
    """A request and its right answer. With the file of an `authority`, it is sent over TLS."""

    address: str
    port: int
    text: str
    path: str = "/"
    host: str = ""
    status: int = 200
    authority: str = ""

    def failure(self) -> str:
        """What is wrong with the answer, or ""."""
        try:
            status, body = self._fetch()
        except (OSError, HTTPException) as error:
            return f"{self.path}: {error!r}"
        is_whole = self.path != "/large" or len(body) >= LARGE
        return (
            "" if status == self.status and self.text in body and is_whole else f"{self.path}: {status} {body[:20]!r}"
        )

    def _fetch(self) -> tuple[int, str]:
        with closing(HTTPConnection(self.host or self.address)) as connection:
            connection.sock = socket.create_connection((self.address, self.port), TIMEOUT)
            if self.authority:
                tls = ssl.create_default_context(cafile=self.authority)
                connection.sock = tls.wrap_socket(connection.sock, server_hostname=self.host)
            connection.request("GET", self.path, headers={"Cookie": "x" * _PADDING} if self.path == "/large" else {})
            answer = connection.getresponse()
            return answer.status, answer.read().decode(errors="replace")


@dataclass(frozen=True)
class Database:
    """A MariaDB, with the password of its root."""

    address: str
    port: int
    password: str = field(repr=False)

    def failure(self) -> str:
        """Why a query gets no answer, or ""."""
        try:
            self.query("select 1")
        except subprocess.SubprocessError as error:
            return f"query: {str(getattr(error, 'stderr', None) or 'timed out')[:60]}"
        return ""

    def query(self, text: str) -> str:
        words = ["mariadb", "--no-defaults", "-h", self.address, "-P", str(self.port), "-u", "root", "-N", "-e", text]
        environ = os.environ | {"MYSQL_PWD": self.password}
        return subprocess.run(words, env=environ, capture_output=True, text=True, timeout=TIMEOUT, check=True).stdout


Applications = Mapping[str, Sequence[Page | Database]]
"""What a visitor asks of each application, by its name."""


@dataclass(frozen=True)
class Visit:
    """The failure of each request, or "", by application."""

    failures: Mapping[str, Sequence[str]]

    @property
    def harm(self) -> Harm:
        if any(all(failures) for failures in self.failures.values()):
            return Harm.OUTAGE
        return Harm.PARTIAL if any(any(failures) for failures in self.failures.values()) else Harm.NONE

    def __str__(self) -> str:
        parts = [
            f"{name}: {sum(map(bool, failures))} of {len(failures)} failed, {max(failures)}"
            for name, failures in self.failures.items()
            if any(failures)
        ]
        return "; ".join(parts) or "everything is served"


def visit(applications: Applications) -> Visit:
    """Send all requests side by side."""
    with ThreadPoolExecutor(sum(map(len, applications.values()))) as pool:
        sent = {name: [pool.submit(request.failure) for request in requests] for name, requests in applications.items()}
    return Visit({name: [answer.result() for answer in answers] for name, answers in sent.items()})


class Watch:
    """Sends a request at a steady rate while it is open, whether or not the last one has ended."""

    def __init__(self, request: Page | Database, interval: float) -> None:
        self._request, self._interval = request, interval
        self._sent: list[tuple[float, Future[str]]] = []
        self._closing = threading.Event()
        self._sender = threading.Thread(target=self._send)

    def __enter__(self) -> Watch:
        self._sender.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._closing.set()
        self._sender.join()

    @property
    def requests(self) -> int:
        return len(self._sent)

    @property
    def failed(self) -> int:
        return sum(bool(answer.result()) for _, answer in self._sent)

    @property
    def away(self) -> float:
        """The seconds from each failed request to the next request."""
        return sum(later - sent for (sent, answer), (later, _) in pairwise(self._sent) if answer.result())

    def _send(self) -> None:
        with ThreadPoolExecutor(64) as pool:
            while not self._closing.wait(self._interval):
                self._sent.append((time.monotonic(), pool.submit(self._request.failure)))
