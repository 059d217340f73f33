"""Connects etcdctl to a member: endpoints, certificates, and the user named in the certificate."""

from __future__ import annotations

import time
from collections.abc import MutableMapping
from dataclasses import dataclass
from functools import lru_cache
from typing import Protocol
from urllib.parse import urlsplit

from core.simulator.certificates import is_trusted
from core.simulator.etcd import errors
from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.etcd.errors import EtcdError, TimedOut
from core.simulator.etcd.etcdctl.options import EtcdctlOptions, UsageError
from core.simulator.etcd.keys import Range
from core.simulator.etcd.member import Member


class ClientFiles(Protocol):
    """A machine's files."""

    def read(self, path: str) -> bytes | None:
        """A file's content, None if it does not exist."""

    def write(self, path: str, content: bytes, mode: int = 0o644) -> None:
        """Write a file."""


class ClientMachine(Protocol):
    """The machine on which etcdctl runs."""

    @property
    def address(self) -> str:
        """The machine's address."""

    @property
    def files(self) -> ClientFiles:
        """The machine's files."""


class ClientWorld(Protocol):
    """The world that contains the clusters."""

    @property
    def etcd_clusters(self) -> MutableMapping[str, EtcdCluster]:
        """Every etcd cluster."""

    @property
    def pace(self) -> float:
        """The factor for all durations."""


@dataclass(frozen=True, slots=True)
class EtcdClient:
    """An etcdctl client with its certificate."""

    world: ClientWorld
    machine: ClientMachine
    options: EtcdctlOptions

    @property
    def user(self) -> str:
        """The user named in the certificate. Raises `UsageError` if the file is missing."""
        return _common_name(self._file("cert"))

    def dial(self, endpoint: str) -> tuple[EtcdCluster, Member]:
        """The member at an endpoint. Raises `TimedOut` if it is unreachable, or if a certificate is not trusted."""
        address = urlsplit(endpoint if "//" in endpoint else f"//{endpoint}").hostname or ""
        address = self.machine.address if address in ("127.0.0.1", "localhost") else address
        for etcd_cluster in self.world.etcd_clusters.values():
            member = etcd_cluster.at(address)
            if member is not None and self._is_trusted(member):
                return etcd_cluster, member
        raise TimedOut(errors.DEADLINE)

    def connect(self) -> tuple[EtcdCluster, Member]:
        """Connect to the first endpoint that answers, for requests that need a quorum.

        Raises:
            TimedOut: no endpoint answers, or there is no quorum.
            EtcdError: the member is a learner.
        """
        etcd_cluster, member = self._dial_any()
        if member.learner:
            raise EtcdError(errors.NOT_FOR_LEARNER)
        etcd_cluster.require_leader()
        return etcd_cluster, member

    def administer(self) -> tuple[EtcdCluster, Member]:
        """Like `connect`, for requests that require an administrator."""
        etcd_cluster, member = self.connect()
        etcd_cluster.access.require_administrator(self.user)
        return etcd_cluster, member

    def authorize(self, keys: Range, *, write: bool) -> tuple[EtcdCluster, Member]:
        """Like `connect`, for reading or writing keys."""
        etcd_cluster, member = self.connect()
        etcd_cluster.access.require(self.user, keys, write=write)
        return etcd_cluster, member

    def _dial_any(self) -> tuple[EtcdCluster, Member]:
        for endpoint in self.options.endpoints:
            try:
                return self.dial(endpoint)
            except TimedOut:
                continue
        raise TimedOut(errors.DEADLINE)

    def _is_trusted(self, member: Member) -> bool:
        process = member.process
        assert process is not None
        self._file("key")
        client_certificate, server_certificate, now = self._file("cert"), process.certificate(), time.time()
        return is_trusted(client_certificate, process.authority, now) and is_trusted(
            server_certificate, self._file("cacert"), now
        )

    def _file(self, flag: str) -> bytes:
        path = self.options.flags.get(flag, "")
        content = self.machine.files.read(path) if path else b""
        if content is None:
            raise UsageError(f"open {path}: no such file or directory")
        return content


@lru_cache(maxsize=512)
def _common_name(certificate: bytes) -> str:
    from cryptography import x509
    from cryptography.x509.oid import NameOID

    names = x509.load_pem_x509_certificate(certificate).subject.get_attributes_for_oid(NameOID.COMMON_NAME)
    return str(names[0].value) if names else ""
