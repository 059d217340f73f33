"""Requests to Kubernetes' API, and the election of the control plane whose duties act."""

from __future__ import annotations

import http.client
import json
import math
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import closing

from .settings import JSON, LEASE

LEASE_SECONDS = 30


class ApiError(OSError):
    """The API did not do what was asked."""


class ServerError(ApiError):
    """The API server failed, as it does without etcd; another one may not."""


class NoAnswer(OSError):
    """The API server cannot be reached."""


class NotLeader(Exception):
    """Another agent holds the lease."""


class Api:
    """Makes each request on a new connection."""

    def __init__(self, connect: Callable[[], http.client.HTTPConnection]) -> None:
        self._connect = connect

    def find(self, path: str) -> JSON | None:
        return self.request("GET", path, None)

    def get(self, path: str) -> JSON:
        if (live := self.find(path)) is None:
            raise ApiError(f"{path} does not exist; a deployment creates it")
        return live

    def patch(self, path: str, body: JSON, *, over: JSON | None = None) -> None:
        """With `over`, it fails if the object has changed since that was read."""
        version = {"resourceVersion": over["metadata"]["resourceVersion"]} if over else {}
        self.request("PATCH", path, {**body, "metadata": {**body.get("metadata", {}), **version}})

    def request(self, method: str, path: str, body: JSON | None) -> JSON | None:
        headers = {"Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"}
        try:
            with closing(self._connect()) as connection:
                connection.request(method, path, json.dumps(body) if body else None, headers)
                answer = connection.getresponse()
                content = answer.read()
        except (OSError, http.client.HTTPException) as error:
            raise NoAnswer(str(error)) from error
        if answer.status < 300:
            return dict(json.loads(content))
        if (method, answer.status) != ("GET", 404):
            # The answer's text may quote a key.
            raise (ServerError if answer.status >= 500 else ApiError)(
                f"{method} {path}: {answer.status} {answer.reason}"
            )
        return None


class AnyApi(Api):
    """Asks several API servers in turn, beginning with the one that worked last."""

    def __init__(self, servers: Sequence[Api]) -> None:
        self._servers: Sequence[Api] = servers
        self._working: int = 0

    def request(self, method: str, path: str, body: JSON | None) -> JSON | None:
        first, failures = self._working, list[OSError]()
        for index in (*range(first, len(self._servers)), *range(first)):
            try:
                answer: JSON | None = self._servers[index].request(method, path, body)
            except (NoAnswer, ServerError) as failure:
                failures.append(failure)
            else:
                self._working = index
                return answer
        raise failures[0]


class Lease:
    """As in client-go, a lease expires when it was seen unchanged for its duration, so clocks need not agree.

    The duties share it, each from its own thread; it lasts for the longest work that one of them has announced.
    """

    def __init__(self, api: Api, holder: str) -> None:
        self.api, self._holder = api, holder
        self._lock, self._busy_until = threading.Lock(), dict[int, float]()
        self._version, self._since = "", 0.0

    def hold(self, seconds: int = 0) -> None:
        """Take or renew the lease, for work of this duration. Raises `NotLeader`."""
        with self._lock:
            now = time.monotonic()
            self._busy_until[threading.get_ident()] = now + seconds
            self._renew(math.ceil(max(self._busy_until.values()) - now))

    def _renew(self, seconds: int) -> None:
        live = self.api.get(LEASE)
        if self._is_taken(live):
            raise NotLeader
        now = time.strftime("%Y-%m-%dT%H:%M:%S.000000Z", time.gmtime(time.time()))
        spec = {"holderIdentity": self._holder, "leaseDurationSeconds": seconds + LEASE_SECONDS, "renewTime": now}
        self.api.patch(LEASE, {"spec": spec}, over=live)

    def _is_taken(self, live: JSON) -> bool:
        spec, version = live.get("spec", {}), live["metadata"]["resourceVersion"]
        if version != self._version:
            self._version, self._since = version, time.monotonic()
        is_fresh = time.monotonic() - self._since < spec.get("leaseDurationSeconds", 0)
        return bool(is_fresh and spec.get("holderIdentity") != self._holder)


class Election:
    """The duty that keeps the lease while the others are busy, and knows how this control plane stands."""

    pause = 2.0

    def __init__(self, lease: Lease) -> None:
        self.api, self.is_won = lease.api, False
        self._lease, self._decided, self._error = lease, time.monotonic(), ""

    @property
    def failure(self) -> str:
        """Why nobody is known to be elected, or "". The last result stands for less time than a lease lasts."""
        return (self._error or "no answer") if time.monotonic() - self._decided > LEASE_SECONDS * 2 / 3 else ""

    def tick(self) -> None:
        try:
            self._lease.hold()
            self.is_won = True
        except NotLeader:
            self.is_won = False
        except OSError as error:
            self._error = str(error)
            return
        self._decided, self._error = time.monotonic(), ""
