"""Exchanges a cluster's authorities and its encryption key without an outage.

A file holds the key that is in use and, while it is exchanged, a second one that everybody accepts as well. The order
in the file is the state: a kill between two phases leaves one of them, in which the cluster works. Sources:
kubernetes.io, "Manual Rotation of CA Certificates" and "Encrypting Confidential Data at Rest".
"""

from __future__ import annotations

import base64
import secrets
from collections.abc import Callable, Mapping, Sequence
from typing import Literal, Protocol

import yaml

from core.cluster.certificates import AUTHORITIES
from core.cluster.pki import Pki
from core.store.keys import write_private

Phase = Literal["settled", "announced", "in use"]
"""One key; a successor that is accepted beside it; the successor in use, with the former key still accepted."""

ENCRYPTION = "encryption.yaml"
FIRST_AUTHORITY = "first-ca.crt"
"""The authority that the cluster began with: it identifies the cluster in its machines' marks for ever."""


class Succession(Protocol):
    """A key that can be exchanged; each change is one atomic write."""

    @property
    def phase(self) -> Phase: ...

    def announce(self) -> None:
        """Create a successor, to be accepted beside the key in use."""

    def use(self) -> None:
        """Put the successor into use; the former key is still accepted."""

    def retire(self) -> None:
        """Accept the former key no longer."""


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

    def use(self) -> None:
        self._pki.keep_authorities(self._name, lambda certificates: certificates[::-1])

    def retire(self) -> None:
        self._pki.keep_authorities(self._name, lambda certificates: certificates[:1])


class EncryptionKey:
    """The key that encrypts Secrets in etcd; the API servers write with the first one and read with all."""

    def __init__(self, pki: Pki) -> None:
        self._pki = pki

    @property
    def phase(self) -> Phase:
        return phase_of([_generation(key["name"]) for key in self._keys])

    @property
    def name(self) -> str:
        """The name of the key in use, which etcd's values begin with."""
        return self._keys[0]["name"]

    def announce(self) -> None:
        successor = {
            "name": f"key-{_generation(self.name) + 1}",
            "secret": base64.b64encode(secrets.token_bytes(32)).decode(),
        }
        self._write([self._keys[0], successor])

    def use(self) -> None:
        self._write(self._keys[::-1])

    def retire(self) -> None:
        self._write(self._keys[:1])

    @property
    def _keys(self) -> list[dict[str, str]]:
        found: list[dict[str, str]] = self._document()["resources"][0]["providers"][0]["secretbox"]["keys"]
        return found

    def _document(self) -> dict[str, list[dict[str, list[dict[str, dict[str, list[dict[str, str]]]]]]]]:
        return yaml.safe_load(self._pki.secret(ENCRYPTION))  # type: ignore[no-any-return]

    def _write(self, keys: list[dict[str, str]]) -> None:
        document = self._document()
        document["resources"][0]["providers"][0]["secretbox"]["keys"] = keys
        write_private(self._pki.directory / ENCRYPTION, yaml.safe_dump(document, sort_keys=False).encode())


def _generation(name: str) -> int:
    return int(name.rpartition("-")[2])


ROTATIONS: Mapping[str, Callable[[Pki], Sequence[Succession]]] = {
    "authorities": lambda pki: [Authority(pki, name) for name in AUTHORITIES],
    "encryption-key": lambda pki: [EncryptionKey(pki)],
}
"""What can be exchanged, by the name that users give."""


def unfinished(pki: Pki) -> list[str]:
    """What is being exchanged, or was when a run was killed."""
    return [what for what, keys in ROTATIONS.items() if any(key.phase != "settled" for key in keys(pki))]


def begin(keys: Sequence[Succession]) -> None:
    """Announce all successors, unless a former exchange is to be finished first."""
    if not any(key.phase == "in use" for key in keys):
        for key in keys:
            if key.phase == "settled":
                key.announce()


def turn(keys: Sequence[Succession]) -> None:
    """Put all announced successors into use."""
    for key in keys:
        if key.phase == "announced":
            key.use()


def finish(keys: Sequence[Succession]) -> None:
    """Retire all former keys."""
    for key in keys:
        if key.phase == "in use":
            key.retire()
