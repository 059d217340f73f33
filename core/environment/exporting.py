"""Exports an environment with its keys to one encrypted file.

The file begins with a line that tells one that was cut off or damaged from a wrong passphrase. What is sealed after it
is a tar archive, whose first member says what the others are.
"""

from __future__ import annotations

import hashlib
import io
import json
import tarfile
import time
from collections.abc import Iterator, Mapping, Sequence
from importlib.metadata import version
from pathlib import Path
from typing import Any

from core.engine.lock import acquire
from core.environment.machine_ownership import EXPORTED, place_of
from core.providers.files import assignments_file
from core.store.documents import is_simulated
from core.store.home import home_identity
from core.store.keys import keys_directory, write_private
from core.store.sealed import seal
from core.store.store import Store
from core.support.errors import Refusal
from core.support.scratch import is_scratch

NAME = "gondolier-export"
"""The first word of the file; format, size of the rest and its SHA-256 follow."""

FORMAT = 1
"""To be raised when an older program could not import the file."""

MANIFEST, ROWS, HOSTS, KEYS = "manifest.json", "environment.sqlite", "inventory.json", "keys/"
"""The members: manifest, database rows, inventory assignments, and the prefix of keys."""

SNAPSHOTS = "snapshots/"
"""The prefix of etcd's snapshots, which only a backup has. Programs that do not know them leave them out."""

_LARGEST = 2**31 - 1
"""Bytes that can be encrypted at once (cryptography, ChaCha20Poly1305.encrypt)."""


def exported(store: Store, environment: str, passphrase: str, snapshots: Sequence[Path] = ()) -> bytes:
    """The file of an environment, as it is between two runs, with these snapshots of its clusters.

    Raises:
        Refusal: there is no such environment, a run of it is live, or the snapshots are too large.
    """
    store.environments.require(environment)
    lock = acquire(store, environment)
    try:
        members = dict(_members(store, environment))
    finally:
        lock.release()
    members |= {f"{SNAPSHOTS}{path.name}": path.read_bytes() for path in snapshots}
    packed = _packed(members)
    if len(packed) > _LARGEST:
        fix = "back up one cluster at a time, as ENVIRONMENT/CLUSTER"
        raise Refusal(f"the snapshots have {len(packed) / 1e9:.1f} GB, but a file can have 2", fix=fix)
    sealed = seal(packed, passphrase)
    return f"{NAME} {FORMAT} {len(sealed)} {hashlib.sha256(sealed).hexdigest()}\n".encode() + sealed


def export_to(store: Store, environment: str, file: Path, passphrase: str, snapshots: Sequence[Path] = ()) -> str:
    """Write the export file, readable by its owner only; returns a sentence."""
    content = exported(store, environment, passphrase, snapshots)
    if not _is_bound(store, environment):
        # First: as soon as the file exists, another home may import it.
        store.values.set(environment, "", EXPORTED, True)
    write_private(file.absolute(), content)
    return f"environment {environment} is in {file} with its keys: whoever has the file and the passphrase controls it"


def _members(store: Store, environment: str) -> Iterator[tuple[str, bytes]]:
    yield MANIFEST, json.dumps(_manifest(store, environment), indent=2).encode()
    yield ROWS, store.export_environment(environment)
    if (hosts := assignments_file(store.home, environment)).exists():
        yield HOSTS, hosts.read_bytes()
    keys = keys_directory(store.home, environment)
    for path in sorted(keys.rglob("*")):
        if path.is_file() and not is_scratch(path.relative_to(keys)):
            yield f"{KEYS}{path.relative_to(keys).as_posix()}", path.read_bytes()


def _manifest(store: Store, environment: str) -> dict[str, Any]:
    return {
        "format": FORMAT,
        "gondolier": version("gondolier"),
        "environment": environment,
        "home": home_identity(store.home),
        "place": place_of(store.home),
        "time": time.time(),
        "bound": _is_bound(store, environment),
    }


def _is_bound(store: Store, environment: str) -> bool:
    """Whether the environment's machines are files and processes of this home."""
    on_this_box = (store.home / "nspawn" / environment).is_dir() or is_simulated(store, environment)
    return on_this_box and bool(store.machines.list(environment))


def _packed(members: Mapping[str, bytes]) -> bytes:
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as archive:
        for name, content in members.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(content), 0o600
            archive.addfile(entry, io.BytesIO(content))
    return packed.getvalue()
