"""Requests to the Docker engine."""

from __future__ import annotations

import http.client
import json
import socket
from contextlib import closing, suppress
from email.utils import parsedate_to_datetime
from typing import Any

from core.agent.common.records import JSON

SOCKET = "/run/docker.sock"
ENVIRONMENT, HOST, APPLICATION = "gondolier.io/environment", "gondolier.io/host", "gondolier.io/application"
"""The labels that say whose a container is."""


class EngineError(OSError):
    """The engine has refused a request."""

    def __init__(self, status: int, message: str) -> None:
        super().__init__(message)
        self.status = status


class Docker:
    """The engine behind a socket. `now` is its machine's time at the last answer, rounded down.

    Raises (every method):
        EngineError: the engine refuses. OSError: it is away, or silent for `timeout` seconds.
    """

    def __init__(self, path: str = SOCKET, timeout: float | None = 60) -> None:
        self.path, self.now, self._timeout = path, 0.0, timeout

    def get(self, path: str) -> Any:
        try:
            return json.loads(self.request("GET", path))
        except ValueError as error:
            raise OSError(f"the answer is not JSON: {error}") from error

    def request(self, method: str, path: str, body: JSON | bytes = b"") -> bytes:
        """The answer's content; `body` is JSON or a tar archive."""
        content, kind = (body, "x-tar") if isinstance(body, bytes) else (json.dumps(body).encode(), "json")
        try:
            with closing(connection := http.client.HTTPConnection("docker")):
                connection.sock = socket.socket(socket.AF_UNIX)
                connection.sock.settimeout(self._timeout)
                connection.sock.connect(self.path)
                connection.request(method, path, content, {"Content-Type": f"application/{kind}"})
                content = (answer := connection.getresponse()).read()
        except http.client.HTTPException as error:
            raise ConnectionResetError(f"the connection was closed: {error}") from error
        if date := answer.headers["Date"]:
            self.now = parsedate_to_datetime(date).timestamp()
        if answer.status >= 400:
            raise EngineError(answer.status, _message(content))
        return content


def _message(answer: bytes) -> str:
    with suppress(ValueError, KeyError, TypeError):
        return str(json.loads(answer)["message"])
    return answer.decode(errors="replace").strip()
