"""Downloads from mirrors and publishers; interrupted downloads are resumed, and the caller verifies the result."""

from __future__ import annotations

import asyncio
import shutil
from base64 import b64encode
from pathlib import Path
from typing import TYPE_CHECKING, BinaryIO
from urllib.parse import unquote, urlsplit

from core.engine.metering import Meter
from core.machines.artifacts.tokens import with_token
from core.support.errors import Transient, Trouble
from core.support.http.proxies import with_netrc, with_proxy
from core.support.http.trust import client_tls

if TYPE_CHECKING:
    from aiohttp import ClientResponse, ClientSession

_ATTEMPTS = 4
"""Attempts per source; each one resumes the previous download."""

_PAUSE = 0.2
_CHUNK = 1 << 18
_SMALL = 1 << 22


class Missing(Trouble):
    """The source does not have the file."""


class Downloads:
    """Downloads file, http and https URLs over one HTTP session; `login` is a user and password for small files."""

    def __init__(self, login: tuple[str, str] | None = None) -> None:
        self._login = {"Authorization": f"Basic {b64encode(':'.join(login).encode()).decode()}"} if login else {}
        self._session: ClientSession | None = None

    async def content(self, url: str, *, accept: str = "*/*", limit: int = _SMALL) -> bytes:
        """Download a small file, or the first `limit` bytes of a larger one.

        Raises:
            Missing: the source does not have the file.
            Transient: the source does not respond.
        """
        if local := local_path(url):
            return await asyncio.to_thread(_read, local, url, limit)
        return await self._content(url, accept, limit)

    async def file(self, url: str, part: Path) -> bool:
        """Download a file to `part`, which may contain the beginning of it from an earlier attempt.

        Returns whether the download was resumed: the existing part may belong to another file.

        Raises:
            Missing: the source does not have the file.
            Transient: the source does not respond, or the connection broke repeatedly.
        """
        if local := local_path(url):
            await asyncio.to_thread(_copy, local, url, part)
            return False
        return await self._complete(url, part)

    async def close(self) -> None:
        """Close the HTTP session."""
        if self._session is not None:
            await self._session.close()
            self._session = None

    async def _content(self, url: str, accept: str, limit: int) -> bytes:
        from aiohttp import ClientError

        content = b""
        try:
            async with self._http().get(url, headers={"Accept": accept, **self._login}) as response:
                _check_status(response, url)
                while len(content) < limit and (chunk := await response.content.read(limit - len(content))):
                    content += chunk
        except (ClientError, OSError) as error:
            raise Transient(f"{url}: {_describe(error)}") from error
        return content

    async def _complete(self, url: str, part: Path) -> bool:
        resumed, last_error = False, ""
        for attempt in range(_ATTEMPTS):
            await asyncio.sleep(_PAUSE * attempt)
            before = _size(part)
            last_error = await self._attempt(url, part)
            if not last_error:
                return resumed or before > 0
            resumed = resumed or before > 0
        raise Transient(f"{url}: {last_error}")

    async def _attempt(self, url: str, part: Path) -> str:
        """Send one request; return the error that interrupted it, or "" if the file is complete."""
        from aiohttp import ClientError

        start = _size(part)
        headers = {"Range": f"bytes={start}-"} if start else {}
        try:
            async with self._http().get(url, headers=headers) as response:
                if response.status == 416:
                    return _handle_no_range(response, part, start)
                _check_status(response, url)
                continues = response.status == 206 and _starts_at(response, start)
                await _write(response, part, append=continues)
        except (ClientError, OSError) as error:
            return _describe(error)
        return ""

    def _http(self) -> ClientSession:
        from aiohttp import ClientSession, ClientTimeout, TCPConnector

        if self._session is None:
            # There is no total limit: a slow connection is acceptable, a silent one is not.
            timeout = ClientTimeout(total=None, sock_connect=10, sock_read=30)
            headers = {"Accept-Encoding": "identity"}
            self._session = ClientSession(
                connector=TCPConnector(ssl=client_tls()),
                timeout=timeout,
                headers=headers,
                auto_decompress=False,
                # A redirect's signature may cover its literal query.
                requote_redirect_url=False,
                middlewares=(with_proxy, with_netrc, with_token),
            )
        return self._session


def local_path(url: str) -> Path | None:
    """The path of a file:// URL, or None for any other URL."""
    parts = urlsplit(url)
    return Path(unquote(parts.path)) if parts.scheme == "file" else None


def _read(path: Path, url: str, limit: int) -> bytes:
    try:
        with path.open("rb") as stream:
            return stream.read(limit)
    except OSError as error:
        raise Missing(f"{url}: {error.strerror}") from error


def _copy(source: Path, url: str, part: Path) -> None:
    if not source.is_file():
        raise Missing(f"{url}: no such file")
    shutil.copyfile(source, part)


def _check_status(response: ClientResponse, url: str) -> None:
    if response.status in (404, 403, 410):
        raise Missing(f"{url}: {response.status} {response.reason}")
    if response.status not in (200, 206):
        raise Transient(f"{url}: {response.status} {response.reason}")


def _handle_no_range(response: ClientResponse, part: Path, start: int) -> str:
    """Handle a server that has no data after `start`: the part is complete, or belongs to another file."""
    if response.headers.get("Content-Range", "").endswith(f"/{start}"):
        return ""
    part.unlink(missing_ok=True)
    return "the partial download does not match the server's file"


def _starts_at(response: ClientResponse, start: int) -> bool:
    return response.headers.get("Content-Range", "").startswith(f"bytes {start}-")


async def _write(response: ClientResponse, part: Path, *, append: bool) -> None:
    with _open(part, append) as stream:
        done, length = _size(part), response.content_length
        meter = Meter(f"downloading {part.stem}", done + length if length else 0, done=done)
        async for chunk in response.content.iter_chunked(_CHUNK):
            _append(stream, chunk, part)
            meter.add(len(chunk))


def _open(part: Path, append: bool) -> BinaryIO:
    return part.open("ab" if append else "wb")


def _append(stream: BinaryIO, chunk: bytes, part: Path) -> None:
    try:
        stream.write(chunk)
    except OSError as error:
        raise Trouble(
            f"{part} cannot be written: {error.strerror}", where="this machine", fix="free up disk space"
        ) from error


def _size(path: Path) -> int:
    return path.stat().st_size if path.exists() else 0


def _describe(error: BaseException) -> str:
    return str(error) or type(error).__name__
