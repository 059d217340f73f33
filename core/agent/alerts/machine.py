"""What the duty that sends alerts does on its machine: files, disks and requests."""

from __future__ import annotations

import base64
import http.client
import ipaddress
import os
import time
import urllib.request
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from urllib.parse import SplitResult, unquote, urlsplit

from core.agent.common.disk_space import Disk
from core.agent.common.files import age_of, read_file, write_file
from core.agent.common.probe import REFUSED, Answer, Request, ask

_TIMEOUT, _API_PORT = 10, 6443


class AlertingMachine:
    """Implements `Machine`, with the ledger in `file`."""

    def __init__(self, file: Path) -> None:
        self._file = file

    def now(self) -> float:
        return time.time()

    read, age = staticmethod(read_file), staticmethod(age_of)

    def load(self) -> str:
        return self.read(str(self._file))

    def save(self, ledger: str) -> None:
        write_file(self._file, ledger)

    def disks(self, paths: Sequence[str]) -> list[Disk]:
        disks: dict[int, Disk] = {}
        for path in paths:
            # Most machines lack some of the folders.
            with suppress(FileNotFoundError, PermissionError):
                device, disk = Path(path).stat().st_dev, _disk(path)
                disks[device] = replace(disk, paths=(*disks[device].paths, path)) if device in disks else disk
        return list(disks.values())

    def probe(self, requests: Sequence[Request]) -> list[Answer]:
        return ask(requests)

    def is_alive(self, address: str) -> bool:
        return ask([Request(address, _API_PORT)])[0].error in ("", REFUSED)

    def call(self, url: str, body: bytes | None, headers: Mapping[str, str]) -> int:
        parts = urlsplit(url)
        headers = {"User-Agent": "gondolier", **headers, **_login(parts)}
        try:
            request = urllib.request.Request(
                url.replace(parts.netloc, parts.netloc.rpartition("@")[2], 1), body, headers
            )
            with _opener(parts.hostname or "").open(request, timeout=_TIMEOUT) as answer:
                return int(answer.status)
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise OSError(_describe(getattr(error, "reason", error))) from None


def _disk(path: str) -> Disk:
    stats = os.statvfs(path)
    return Disk((path,), stats.f_blocks * stats.f_frsize, stats.f_bavail * stats.f_frsize, stats.f_files, stats.f_ffree)


def _login(url: SplitResult) -> dict[str, str]:
    """urllib ignores a URL's user and password."""
    login = unquote(f"{url.username}:{url.password or ''}").encode()
    return {} if url.username is None else {"Authorization": f"Basic {base64.b64encode(login).decode()}"}


def _opener(host: str) -> urllib.request.OpenerDirector:
    """Without the other handlers, every status is an answer, and no redirect is followed: it would drop the event."""
    opener, proxy = urllib.request.OpenerDirector(), urllib.request.ProxyHandler({} if _is_exempt(host) else None)
    for handler in (proxy, urllib.request.HTTPHandler(), urllib.request.HTTPSHandler()):
        opener.add_handler(handler)
    return opener


def _is_exempt(host: str) -> bool:
    """Whether `no_proxy` has a network with this address; urllib itself compares only names."""
    for entry in urllib.request.getproxies().get("no", "").split(","):
        with suppress(ValueError):
            if ipaddress.ip_address(host) in ipaddress.ip_network(entry, strict=False):
                return True
    return False


def _describe(error: object) -> str:
    """Not the error's own text, which may quote the URL."""
    if reason := getattr(error, "verify_message", ""):
        return "its certificate is not for this name" if "mismatch" in reason else f"untrusted certificate ({reason})"
    return "no answer" if isinstance(error, TimeoutError) else getattr(error, "strerror", "") or type(error).__name__
