"""Watches collections of Kubernetes' API, and sends it the gateway's reports."""

from __future__ import annotations

import contextlib
import http.client
import json
import queue
import random
import socket
import threading
import time
from collections.abc import Callable, Iterable
from typing import Generic, TypeVar
from urllib.parse import urlencode, urlsplit

from core.agent.common.kubernetes import ApiError, client_tls, send
from core.agent.common.records import JSON
from core.agent.gateway.reports import Report
from core.agent.gateway.settings import GatewaySettings

T = TypeVar("T")

_GONE = 410
"""The status for a version that has expired, which is part of a watch's life if it comes alone."""


def connect(settings: GatewaySettings) -> http.client.HTTPSConnection:
    """A new connection, for which the certificate is read anew."""
    place = urlsplit(settings.server)
    context = client_tls(settings.ca, settings.cert, settings.key)
    connection = http.client.HTTPSConnection(place.hostname or "", place.port or 443, timeout=15, context=context)
    connection.connect()
    # A control plane that vanished without a word must be noticed long before the watch's own end.
    connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for option, value in ((socket.TCP_KEEPIDLE, 10), (socket.TCP_KEEPINTVL, 5), (socket.TCP_KEEPCNT, 3)):
        connection.sock.setsockopt(socket.IPPROTO_TCP, option, value)
    return connection


class Watch(threading.Thread, Generic[T]):
    """Keeps `objects` equal to one collection of the API, for ever, and tells `changes` what changed."""

    def __init__(
        self,
        settings: GatewaySettings,
        path: str,
        project: Callable[[JSON], T],
        changes: queue.SimpleQueue[str],
        **query: str,
    ) -> None:
        super().__init__(name=path, daemon=True)
        self.settings, self.path, self.project, self.changes = settings, path, project, changes
        self.objects: dict[tuple[str, str], T] = {}
        self.query = query
        self.synced = False
        self.connected = False
        self.error = "not connected yet"
        self._version = ""
        self._relist_at = 0.0
        self._failures = 0

    def run(self) -> None:
        while True:
            wait = 0.0
            try:
                self._follow()
            except Exception as error:  # whatever the other side sent: said in the status, tried again
                wait = self._lost(error)
            time.sleep(wait)

    def snapshot(self) -> list[T]:
        return list(self.objects.copy().values())

    def _lost(self, error: Exception) -> float:
        """Note the failure; the answer is how long to wait, grown with every failure in a row and jittered."""
        self._failures += 1
        if self._failures > 1 or not (isinstance(error, ApiError) and error.status == _GONE):
            reason = f"{error}: {error.detail}" if isinstance(error, ApiError) and error.detail else str(error)
            self.connected, self.error = False, reason or type(error).__name__
            self.changes.put("")
        asked = error.retry_after if isinstance(error, ApiError) else 0
        grown: float = min(self.settings.longest_pause, self.settings.pause * 2 ** min(self._failures - 1, 10))
        return max(asked, grown * random.uniform(0.5, 1))

    def _follow(self) -> None:
        """List where that is due, then watch until the server ends it."""
        with contextlib.closing(connect(self.settings)) as connection:
            resumes = bool(self._version) and time.monotonic() < self._relist_at
            if not resumes:
                self._list(connection)
            try:
                self._watch(connection)
            except ApiError as error:
                # An API server that was restarted knows no version from before: it answers, and is asked anew at once.
                if not (resumes and error.status == _GONE and not self._version):
                    raise
            self._failures = 0

    def _get(self, connection: http.client.HTTPSConnection, **query: str) -> http.client.HTTPResponse:
        try:
            return send(connection, "GET", f"{self.path}?{urlencode(self.query | query)}")
        except ApiError as error:
            # An API that is only busy goes on from the same version; with any other answer ours is not worth keeping.
            self._version = self._version if error.status in (429, 503) else ""
            raise

    def _list(self, connection: http.client.HTTPSConnection) -> None:
        listed: dict[tuple[str, str], T] = {}
        query = {"limit": "500"}
        while True:
            page: JSON = json.loads(self._get(connection, **query).read())
            listed.update((_key(item), self.project(item)) for item in page.get("items") or ())
            if not page["metadata"].get("continue"):
                break
            query["continue"] = page["metadata"]["continue"]
        self._version = page["metadata"]["resourceVersion"]
        self._relist_at = time.monotonic() + self.settings.resync
        before, self.objects, self.synced = self.objects, listed, True
        reasons = {_reason(before.get(key), listed.get(key)) for key in before.keys() | listed.keys()}
        for reason in sorted(reasons - {""}) or [""]:
            self.changes.put(reason)

    def _watch(self, connection: http.client.HTTPSConnection) -> None:
        seconds = max(1, round(self._relist_at - time.monotonic()))
        answer = self._get(
            connection,
            watch="1",
            allowWatchBookmarks="true",
            resourceVersion=self._version,
            timeoutSeconds=str(seconds),
        )
        end = time.monotonic() + seconds - 1
        if connection.sock:
            connection.sock.settimeout(seconds + 15)
        self.connected, self.error = True, ""
        self.changes.put("")
        for line in iter(answer.readline, b""):
            self._take(json.loads(line))
            self._failures = 0
        if time.monotonic() < end:
            raise ApiError(f"{self.path}: the server ended the watch early", _GONE)

    def _take(self, event: JSON) -> None:
        kind, item = event["type"], event["object"]
        if kind == "ERROR":
            self._version = ""
            raise ApiError(f"{self.path}: {item.get('code')} {item.get('message', '')}", item.get("code", 0))
        self._version = item["metadata"]["resourceVersion"]
        if kind == "BOOKMARK":
            return
        key = _key(item)
        before, after = self.objects.get(key), None if kind == "DELETED" else self.project(item)
        if after is None:
            self.objects.pop(key, None)
        else:
            self.objects[key] = after
        if reason := _reason(before, after):
            self.changes.put(reason)


class Reporter(threading.Thread):
    """Sends the newest reports beside the serving, which a slow API must not hold up.

    What failed comes again with the next pass. What was sent is repeated after a while, since events expire.
    """

    def __init__(self, settings: GatewaySettings) -> None:
        super().__init__(name="reports", daemon=True)
        self.settings = settings
        self._wanted: dict[str, Report] = {}
        self._sent: dict[str, float] = {}
        self._news = threading.Event()

    def tell(self, reports: Iterable[Report]) -> None:
        self._wanted = {report.key: report for report in reports}
        self._news.set()

    def run(self) -> None:
        while self._news.wait():
            self._news.clear()
            self._sent = {key: at for key, at in self._sent.items() if time.monotonic() - at < self.settings.resync}
            try:
                self._send([report for key, report in self._wanted.items() if key not in self._sent])
            except (OSError, http.client.HTTPException) as error:
                print(f"error: reports were not sent: {error}", flush=True)

    def _send(self, reports: list[Report]) -> None:
        if not reports:
            return
        with contextlib.closing(connect(self.settings)) as connection:
            for report in reports:
                try:
                    send(connection, report.method, report.path, report.body).read()
                except ApiError as error:
                    # 404, 409: the Service is gone or has changed, which the watch will tell; or the event exists.
                    if error.status not in (404, 409):
                        print(f"error: {error}: {error.detail}", flush=True)
                        continue
                self._sent[report.key] = time.monotonic()


def _key(item: JSON) -> tuple[str, str]:
    return item["metadata"]["namespace"], item["metadata"]["name"]


def _reason(before: object, after: object) -> str:
    """What happened to an object in words; nothing where it stayed the same to us."""
    if before == after:
        return ""
    verb = "added" if before is None else "removed" if after is None else "changed"
    return f"{after or before} {verb}"
