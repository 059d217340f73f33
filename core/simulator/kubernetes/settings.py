"""The settings of an API server."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass

from core.simulator.kubernetes.encryption import EncryptionKey
from core.simulator.kubernetes.errors import ApiError


def _ready() -> ApiError | None:
    return None


def _uncounted(address: str) -> AbstractContextManager[None]:
    return nullcontext()


@dataclass(frozen=True)
class ServerSettings:
    """Address, identity and trusted authority of an API server; certificates and keys are PEM.

    `signing_key` signs and verifies service account tokens; without it none are issued. `outage` returns the error
    for all requests while the server is unavailable (its etcd has no quorum), else None. `track_request` counts a
    request while it is in progress, by its source address. Times are in seconds. `shared` is the real socket where
    several machines share an address. Secrets are read with any of `keys`, and written with the first.
    """

    address: str
    port: int
    certificate: bytes
    key: bytes
    client_ca: bytes
    service_cidr: str = "10.96.0.0/12"
    version: str = "1.36.4"
    advertised: str = ""
    signing_key: bytes = b""
    issuer: str = "https://kubernetes.default.svc.cluster.local"
    outage: Callable[[], ApiError | None] = _ready
    track_request: Callable[[str], AbstractContextManager[None]] = _uncounted
    bookmarks: float = 30.0
    longest_watch: float = 1800.0
    shared: tuple[str, int] | None = None
    keys: tuple[EncryptionKey, ...] = ()

    @property
    def socket(self) -> tuple[str, int]:
        """The socket that it really listens on: its own address, or the one that machines share."""
        return self.shared or (self.address, self.port)
