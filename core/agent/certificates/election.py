"""The election of the control plane whose duties act."""

from __future__ import annotations

import math
import threading
import time

from core.agent.certificates.settings import LEASE
from core.agent.common.kubernetes import Api
from core.agent.common.records import JSON

LEASE_SECONDS = 30


class NotLeader(Exception):
    """Another agent holds the lease."""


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
