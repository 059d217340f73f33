"""Lets the console's first list skip the import of aiohttp, which takes a tenth of the time to its rows.

Only a direct request that succeeds is handled here. Any other is left to aiohttp, with its retries and messages.
"""

from __future__ import annotations

import asyncio
import ssl
import sys
import time
import zlib
from collections.abc import Iterable
from contextlib import closing
from urllib.parse import urlsplit

_SECONDS = 0.2
"""The delay from the start of the request to aiohttp's import, so that a nearby cluster's rows are painted first."""

_SILENCE_SECONDS = 2.0
"""The timeout for the server's answer. It is short because a thread cannot be cancelled."""

_GZIP = 16 + zlib.MAX_WBITS


class HeadStart:
    """Sends one request without aiohttp: at most once per process, and only if that was `offered`."""

    def __init__(self) -> None:
        self.offered = False
        self._end = 0.0

    def take(self) -> bool:
        """Claim the head start; returns whether the caller may `fetch`."""
        offered, self.offered = self.offered, False
        return offered and "aiohttp" not in sys.modules

    async def fetch(self, url: str, headers: Iterable[tuple[str, str]], tls: ssl.SSLContext) -> bytes | None:
        """The body of a successful answer to a GET, otherwise None."""
        self._end = time.monotonic() + _SECONDS
        body = await asyncio.to_thread(_get, url, headers, tls)
        if body is None:
            self._end = 0.0
        return body

    async def wait(self) -> None:
        """Return when aiohttp may be imported."""
        if (remaining := self._end - time.monotonic()) > 0:
            await asyncio.sleep(remaining)


def _get(url: str, headers: Iterable[tuple[str, str]], tls: ssl.SSLContext) -> bytes | None:
    from http.client import HTTPException, HTTPSConnection

    try:
        address = urlsplit(url)
        with closing(HTTPSConnection(address.netloc, context=tls, timeout=_SILENCE_SECONDS)) as connection:
            connection.putrequest("GET", f"{address.path}?{address.query}", skip_accept_encoding=True)
            for name, value in (*headers, ("Accept-Encoding", "gzip")):
                connection.putheader(name, value.encode())
            connection.endheaders()
            with connection.getresponse() as response:
                if response.status != 200:
                    return None
                is_packed = response.getheader("Content-Encoding") == "gzip"
                return zlib.decompress(response.read(), _GZIP) if is_packed else response.read()
    except (OSError, HTTPException, ValueError, zlib.error):
        # The request is repeated with aiohttp, which reports the error.
        return None


HEAD_START = HeadStart()
