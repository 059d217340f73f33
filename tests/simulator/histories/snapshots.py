"""Whether a home has the keys of a snapshot, by the simulator's own record of how each Secret was sealed."""

from __future__ import annotations

import gzip
import hashlib
import re
from pathlib import Path

import msgspec

from core.simulator.etcd.snapshots import read
from core.simulator.kubernetes.encryption import EncryptionKey
from core.simulator.kubernetes.objects import ENCRYPTION_KEYS

_KEY = re.compile(rb"[A-Za-z0-9+/]{43}=")
"""32 bytes in base64."""


def missing_keys(home: Path, snapshot: Path) -> set[str]:
    """The names of the keys that the snapshot's Secrets need, and that no file of the home has."""
    objects = read(gzip.decompress(snapshot.read_bytes()), checked=True).objects
    seals = {
        msgspec.json.decode(raw, type=EncryptionKey)
        for path, raw in objects.items()
        if path.startswith(ENCRYPTION_KEYS)
    }
    files = [path for place in ("keys", "trash") for path in (home / place).rglob("*.yaml")]
    kept = {hashlib.sha256(key).hexdigest() for path in files for key in _KEY.findall(path.read_bytes())}
    return {seal.name for seal in seals if seal.digest not in kept}
