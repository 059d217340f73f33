"""Receives the provider's answer, which the browser brings to a loopback port (RFC 8252, section 7.3)."""

from __future__ import annotations

import secrets
import time
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import parse_qsl, urlsplit

from core.support.errors import Refusal

BROWSER_SECONDS = 300


class Receiver(HTTPServer):
    """Waits for the one request that has the `state` of this login; `url` is the redirect address with its port."""

    timeout = 0.5

    def __init__(self, redirect_uri: str) -> None:
        """Listen on the address's port, or on any free port if it has none. Raises `Refusal` if that fails."""
        address = urlsplit(redirect_uri)
        try:
            super().__init__(("127.0.0.1", address.port or 0), _Page)
        except OSError as error:
            fix = "end the program that has this port, or use --device"
            raise Refusal(f"cannot wait for the browser: {error.strerror}", where=redirect_uri, fix=fix) from None
        self.url = f"http://{address.hostname}:{self.server_port}{address.path}"
        self.state = secrets.token_urlsafe(24)
        self.answer: dict[str, str] = {}

    def wait(self) -> dict[str, str]:
        """Wait for the browser to bring the provider's answer.

        Raises `Refusal` after a timeout, as when a provider does not know the redirect address and only shows an error.
        """
        deadline = time.monotonic() + BROWSER_SECONDS
        while not self.answer:
            if time.monotonic() > deadline:
                fix = "if the provider has refused this address, an administrator can set `server.oidc.redirect_uri`"
                raise Refusal(f"no browser came back within {BROWSER_SECONDS // 60} minutes", where=self.url, fix=fix)
            self.handle_request()
        return self.answer


class _Page(BaseHTTPRequestHandler):
    server: Receiver
    timeout = 2
    """Browsers open connections in advance, and send nothing on them."""

    def do_GET(self) -> None:
        answer = dict(parse_qsl(urlsplit(self.path).query))
        if not secrets.compare_digest(answer.get("state", "").encode(), self.server.state.encode()):
            self.send_error(404)
            return
        self.server.answer = answer
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; charset=utf-8")
        self.end_headers()
        self.wfile.write(b"You can close this page, and return to the terminal.\n")

    def log_message(self, format: str, *args: object) -> None:
        """The log would show the code."""
