"""What a snapshot says about itself, wherever it is copied to.

The label is the comment of an empty member at the beginning of the file, which is gzip all the same (RFC 1952, 2.2
and 2.3): every program that unpacks it gets etcd's snapshot alone. It holds no key.
"""

from __future__ import annotations

from typing import IO

import msgspec

from core.support.errors import Refusal

_HEADER = b"\x1f\x8b\x08\x10\x00\x00\x00\x00\x00\xff" + b"gondolier-snapshot "
_EMPTY_MEMBER = b"\x03\x00" + bytes(8)
_LONGEST = 1 << 22


class SnapshotLabel(msgspec.Struct, frozen=True):
    """`snapshot` is the file's name in the home, and `keys` are the names of the Secrets' keys by fingerprint.

    `options` are the cluster's fixed ones, and `versions` those that were installed. `claims` are the uids of its
    volume claims, None if the API did not tell them.
    """

    environment: str
    snapshot: str
    keys: dict[str, str]
    options: dict[str, str] = {}
    versions: dict[str, str] = {}
    claims: list[str] | None = None

    def encoded(self) -> bytes:
        """What the file begins with."""
        return _HEADER + msgspec.json.encode(self) + b"\0" + _EMPTY_MEMBER


def read_label(snapshot: IO[bytes]) -> SnapshotLabel | None:
    """The label at the beginning of a file, to which it returns; None if it has none, as older snapshots.

    Raises:
        Refusal: the label is damaged.
    """
    beginning = snapshot.read(_LONGEST)
    snapshot.seek(0)
    if not beginning.startswith(_HEADER):
        return None
    try:
        return msgspec.json.decode(beginning.removeprefix(_HEADER).partition(b"\0")[0], type=SnapshotLabel)
    except (msgspec.DecodeError, UnicodeDecodeError) as error:
        raise Refusal(f"the snapshot's label is damaged: {error}", fix="use another copy of it") from error
