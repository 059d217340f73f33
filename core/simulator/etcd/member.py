"""A member of an etcd cluster, and its running process."""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Iterable
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Process:
    """An etcd process.

    `address` is its machine's, `since` its start on the cluster's clock; `reachable` tells whether its machine can be
    reached now. It presents its `certificate` (PEM), which it reads again for each connection (etcd,
    client/pkg/transport/listener.go, `GetCertificate`), and accepts clients whose certificate `authority` issued.
    """

    name: str
    address: str
    clients: tuple[str, ...]
    since: float
    reachable: Callable[[], bool]
    certificate: Callable[[], bytes] = lambda: b""
    authority: bytes = b""


@dataclass(slots=True)
class Member:
    """A member of the cluster: `name` and `clients` are empty until its process has joined for the first time.

    `unused` is the number of bytes in its database that a defragmentation frees.
    """

    id: int
    peers: tuple[str, ...]
    name: str = ""
    clients: tuple[str, ...] = ()
    learner: bool = False
    process: Process | None = None
    unused: int = 0

    @property
    def up(self) -> bool:
        """Whether its process runs and can be reached."""
        return self.process is not None and self.process.reachable()

    @property
    def started(self) -> bool:
        """Whether it has ever joined."""
        return bool(self.name)


def member_id(peers: Iterable[str], token: str, moment: str = "") -> int:
    """A member's id: a hash of its peer URLs, the cluster's token and, if it was added later, the time of that.

    Source: etcd's membership/member.go, computeMemberID.
    """
    return _number("".join(sorted(peers)) + token + moment)


def cluster_id(members: Iterable[int]) -> int:
    """A cluster's id: a hash of its initial members' ids (membership/cluster.go, genID)."""
    return _number(b"".join(member.to_bytes(8, "big") for member in sorted(members)))


def _number(text: str | bytes) -> int:
    raw = text.encode() if isinstance(text, str) else text
    return int.from_bytes(hashlib.sha1(raw, usedforsecurity=False).digest()[:8], "big")
