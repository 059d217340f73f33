"""Rotates a cluster's certificate authorities and its encryption key without an outage.

A file holds the key that is in use and, during a rotation, a second one that every component accepts too. The order
in the file is the state: a killed run leaves one of the phases, and the cluster works in each. Sources:
kubernetes.io, "Manual Rotation of CA Certificates" and "Encrypting Confidential Data at Rest".
"""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from typing import Literal, Protocol

from cryptography import x509

from core.cluster.spec.certificates import AUTHORITIES
from core.cluster.spec.keyring import Keyring, new_key
from core.cluster.spec.pki import BACKDATED, Pki, generation_of
from core.store.keys import read_private, write_private

Phase = Literal["settled", "announced", "in use"]
"""One key; a successor that is accepted beside it; the successor in use, with the former key still accepted."""

FIRST_AUTHORITY = "first-ca.crt"
"""The cluster's original authority, which permanently identifies it in its machines' ownership marks."""


class RotatingKey(Protocol):
    """A key that can be rotated; each change is one atomic write."""

    @property
    def phase(self) -> Phase: ...

    def announce(self) -> None:
        """Create a successor, to be accepted beside the key in use."""

    def activate(self) -> None:
        """Put the successor into use; the former key is still accepted."""

    def retire(self) -> None:
        """Stop accepting the former key."""


def phase_of(generations: Sequence[int]) -> Phase:
    """The phase of a file whose keys have these generations, in its order; the first one is in use."""
    if len(generations) < 2:
        return "settled"
    return "announced" if generations[0] < generations[1] else "in use"


class Authority:
    """One of a cluster's certificate authorities."""

    def __init__(self, pki: Pki, name: str) -> None:
        self._pki = pki
        self._name = name

    @property
    def phase(self) -> Phase:
        return phase_of(self._pki.generations(self._name))

    def announce(self) -> None:
        first = self._pki.directory / FIRST_AUTHORITY
        if self._name == "ca" and not first.exists():
            write_private(first, self._pki.authority("ca"))
        self._pki.add_successor(self._name, AUTHORITIES[self._name])

    def activate(self) -> None:
        self._pki.keep_authorities(self._name, lambda certificates: certificates[::-1])

    def retire(self) -> None:
        self._pki.keep_authorities(self._name, lambda certificates: certificates[:1])


class EncryptionKey:
    """The key that encrypts Secrets in etcd; the API servers write with the first one and read with all."""

    def __init__(self, pki: Pki) -> None:
        self._keyring = Keyring(pki.directory)

    @property
    def phase(self) -> Phase:
        return phase_of([key.generation for key in self._keyring.active])

    def announce(self) -> None:
        keyring = self._keyring
        successor = new_key(max(key.generation for key in keyring.known) + 1)
        keyring.configure([keyring.active[0], successor], keyring.borrowed)

    def activate(self) -> None:
        self._keyring.configure(self._keyring.active[::-1], self._keyring.borrowed)

    def retire(self) -> None:
        """All Secrets are re-encrypted by now, so borrowed keys go as well; snapshots may still need them."""
        self._keyring.configure(self._keyring.active[:1])


ROTATIONS: Mapping[str, Callable[[Pki], Sequence[RotatingKey]]] = {
    "authorities": lambda pki: [Authority(pki, name) for name in AUTHORITIES],
    "encryption-key": lambda pki: [EncryptionKey(pki)],
}
"""What can be rotated, by its name on the command line."""


def cluster_created_at(pki: Pki) -> float:
    """When the cluster got its first authority, in seconds since 1970; infinite if it has none yet."""
    first = read_private(pki.directory / FIRST_AUTHORITY) or read_private(pki.directory / "ca.crt")
    return (x509.load_pem_x509_certificate(first).not_valid_before_utc + BACKDATED).timestamp() if first else math.inf


def has_newer_authority(pki: Pki, trusted: bytes) -> bool:
    """Whether a machine's file has an authority that is neither the home's nor one that the home has retired."""
    try:
        on_machine, local = (
            x509.load_pem_x509_certificates(trusted),
            x509.load_pem_x509_certificates(pki.authority("ca")),
        )
    except (ValueError, FileNotFoundError):
        return False
    oldest = min(map(generation_of, local))
    # The first authorities of two clusters are distinguished by the machines' marks.
    return any(authority not in local and generation_of(authority) >= max(oldest, 2) for authority in on_machine)


def unfinished_rotations(pki: Pki) -> list[str]:
    """The rotations that are in progress, or were when a run was killed."""
    return [kind for kind, keys in ROTATIONS.items() if any(key.phase != "settled" for key in keys(pki))]


def begin(keys: Sequence[RotatingKey]) -> None:
    """Announce all successors, unless an earlier rotation must be finished first."""
    if not any(key.phase == "in use" for key in keys):
        for key in keys:
            if key.phase == "settled":
                key.announce()


def activate(keys: Sequence[RotatingKey]) -> None:
    """Put all announced successors into use."""
    for key in keys:
        if key.phase == "announced":
            key.activate()


def finish(keys: Sequence[RotatingKey]) -> None:
    """Retire all former keys."""
    for key in keys:
        if key.phase == "in use":
            key.retire()
