"""What the agent does on its machine: it keeps records, answers challenges, and tries the way that they take."""

from __future__ import annotations

import http.client
import re
import secrets
import socket
import urllib.request
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import ThreadingTCPServer

from core.agent.certificates.lego import Lego
from core.agent.certificates.records import Records, decode_or_empty, encode
from core.agent.certificates.settings import CHALLENGES
from core.agent.common.files import write_file

_CHALLENGE = re.compile(re.escape(CHALLENGES) + r"[A-Za-z0-9_-]{1,200}")
_TRIALS = 4
"""Requests in a row that must arrive: each replica of the ingress controller learns a route by itself."""


class Responder(ThreadingTCPServer):
    """Serves the answers to challenges in a webroot, and nothing else."""

    allow_reuse_address = daemon_threads = True
    request_queue_size = 64

    def __init__(self, address: tuple[str, int], webroot: Path) -> None:
        super().__init__(address, _Handler)
        self.webroot = webroot


class _Handler(BaseHTTPRequestHandler):
    server: Responder
    timeout = 10

    def do_GET(self) -> None:
        file = self.server.webroot / self.path.lstrip("/")
        content = file.read_bytes() if _CHALLENGE.fullmatch(self.path) and file.exists() else b""
        self.send_response_only(200 if content else 404)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)


class LocalMachine:
    """A control plane, with its copy of the records in `file`."""

    def __init__(self, lego: Lego, file: Path) -> None:
        self._lego, self._file = lego, file
        self._token = secrets.token_hex(16)
        folder = lego.webroot / CHALLENGES.strip("/")
        folder.mkdir(parents=True, exist_ok=True)
        (folder / self._token).write_text(self._token, encoding="utf-8")

    def load(self) -> Records:
        return decode_or_empty(self._file.read_bytes()) if self._file.exists() else {}

    def save(self, records: Records) -> None:
        write_file(self._file, encode(records).decode(), 0o600)

    def resolve(self, host: str) -> list[str]:
        try:
            # With the dot, neither a search domain nor the machine's own name in /etc/hosts answers.
            return sorted({str(entry[4][0]) for entry in socket.getaddrinfo(f"{host}.", 80)})
        except OSError:
            return []

    def is_reached(self, host: str, gateway: str = "") -> bool:
        opener = urllib.request.OpenerDirector()
        # Without the other handlers, it follows no redirection of whoever has the name now.
        proxy = urllib.request.ProxyHandler({} if gateway else None)
        for handler in (proxy, urllib.request.HTTPHandler(), urllib.request.HTTPSHandler()):
            opener.add_handler(handler)
        # Only a proxy may know a name that the machine does not.
        is_known = bool(gateway or urllib.request.getproxies().get("http") or self.resolve(host))
        return is_known and all(self._answers(opener, gateway or host, host) for _ in range(_TRIALS))

    def run_lego(self, host: str, records: Records) -> tuple[Records, str]:
        return self._lego.run(host, records)

    def _answers(self, opener: urllib.request.OpenerDirector, address: str, host: str) -> bool:
        place = f"[{address}]" if ":" in address else address
        request = urllib.request.Request(f"http://{place}{CHALLENGES}{self._token}", headers={"Host": host})
        try:
            with opener.open(request, timeout=3) as answer:
                return bool(answer.read(100) == self._token.encode())
        except (OSError, http.client.HTTPException):
            return False
