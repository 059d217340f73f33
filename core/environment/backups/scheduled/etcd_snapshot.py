"""Turns the bare snapshot that a machine has saved into the labelled file that restores read."""

from __future__ import annotations

import gzip
import shutil
import tempfile
from collections.abc import Mapping, Sequence
from typing import IO

from msgspec.structs import replace

from core.agent.backups.parts import SavedEtcd
from core.cluster.encryption.snapshot_keys import required_keys
from core.cluster.encryption.snapshot_label import SnapshotLabel
from core.cluster.immutable_options import OPTIONS
from core.cluster.spec.keyring import Key
from core.cluster.spec.versions import recorded_versions
from core.store.home import home_directory

_CHUNK = 1 << 20


def bare_label(environment: str, name: str, saved: SavedEtcd, stored: Mapping[str, object]) -> SnapshotLabel:
    """A label without keys; `stored` are the cluster's values of that time."""
    options = stored.get(OPTIONS)
    claims, volumes = (None if names is None else [*names] for names in (saved.claims, saved.local_volumes))
    return SnapshotLabel(
        environment, name, {}, options if isinstance(options, dict) else {}, recorded_versions(stored), claims, volumes
    )


def labelled_snapshot(
    database: IO[bytes], label: SnapshotLabel, accepted: Sequence[Key], others: Sequence[Key]
) -> IO[bytes]:
    """The file, which has no name and is gone when it is closed.

    A machine does not say which keys it had. So the label gets those that were `accepted` then, and those of the
    `others` whose names occur in the database. A name that no key has stands for itself, and so counts as missing.
    """
    with _nameless_file() as packed:
        with gzip.GzipFile(filename="", fileobj=packed, mode="wb", compresslevel=1, mtime=0) as compressor:
            shutil.copyfileobj(database, compressor, _CHUNK)
        packed.seek(0)
        needs = required_keys(packed, [*accepted, *others])
        keys = {key.fingerprint: key.name for key in (*accepted, *needs.keys)} | {name: name for name in needs.missing}
        labelled = _nameless_file()
        labelled.write(replace(label, keys=keys).encoded())
        packed.seek(0)
        shutil.copyfileobj(packed, labelled, _CHUNK)
    return labelled


def _nameless_file() -> IO[bytes]:
    """In the home, where snapshots belong: the usual temporary directory may be memory."""
    return tempfile.TemporaryFile(dir=home_directory())
