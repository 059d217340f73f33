"""The keys that the Secrets in a snapshot need."""

from __future__ import annotations

import gzip
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import IO

from core.cluster.encryption.snapshot_label import read_label
from core.cluster.spec.keyring import Key

_NUMBER = rb"[\x80-\xff]{0,9}[\x00-\x7f]"
_SECRET = re.compile(
    rb"/registry/secrets/(?P<path>[a-z0-9./-]{3,320})\x10%b\x18(?P<revision>%b)\x20%b\x2a%b" % ((_NUMBER,) * 4)
    + rb"k8s:enc:secretbox:v1:(?P<name>[\w.-]{1,64}):"
)
"""The beginning of a Secret in etcd's database: the protocol buffer `KeyValue` (etcd, api/mvccpb/kv.proto)."""

_CHUNK, _OVERLAP = 1 << 20, 1024


@dataclass(frozen=True, slots=True)
class RequiredKeys:
    """The available `keys` that a snapshot needs, and the names of those that are `missing`.

    Without a label, it is unknown whether the keys named `doubtful` encrypt Secrets, or only remains of deleted ones.
    """

    keys: Sequence[Key]
    missing: Sequence[str]
    doubtful: Sequence[str] = field(default_factory=list)


def required_keys(snapshot: IO[bytes], available: Sequence[Key]) -> RequiredKeys:
    """The keys that the label lists; without a label, all keys whose names occur in the database."""
    if label := read_label(snapshot):
        keys = {key.fingerprint: key for key in available if key.fingerprint in label.keys}
        return RequiredKeys(
            list(keys.values()), [name for fingerprint, name in label.keys.items() if fingerprint not in keys]
        )
    names = _key_names(snapshot)
    absent = [name for name in names if all(key.name != name for key in available)]
    return RequiredKeys(
        [key for key in available if key.name in names],
        missing=[name for name in absent if name == names[0]],
        doubtful=[name for name in absent if name != names[0]],
    )


def missing_keys(snapshot: IO[bytes], available: Sequence[Key]) -> Sequence[str]:
    """The names of the keys without which the snapshot cannot be restored."""
    return required_keys(snapshot, available).missing


def _key_names(snapshot: IO[bytes]) -> list[str]:
    """The key names of each Secret's latest value, the most recently used first."""
    latest: dict[bytes, tuple[int, str]] = {}
    for value in _secret_values(snapshot):
        revision_and_key = _decode_varint(value["revision"]), value["name"].decode()
        latest[value["path"]] = max(revision_and_key, latest.get(value["path"], revision_and_key))
    return list(dict.fromkeys(name for _, name in sorted(latest.values(), reverse=True)))


def _secret_values(snapshot: IO[bytes]) -> Iterator[re.Match[bytes]]:
    window = b""
    with gzip.open(snapshot) as database:
        while chunk := database.read(_CHUNK):
            window = window[-_OVERLAP:] + chunk
            yield from _SECRET.finditer(window)


def _decode_varint(varint: bytes) -> int:
    return sum((byte & 0x7F) << 7 * position for position, byte in enumerate(varint))
