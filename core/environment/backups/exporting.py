"""Writes an environment with its keys to one encrypted file: an export, or with snapshots and volumes a backup."""

from __future__ import annotations

import json
import shutil
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from importlib.metadata import version
from pathlib import Path
from typing import IO, Any
from zipfile import ZIP_STORED, ZipFile

from core.cluster.etcd.snapshots import cluster_of
from core.engine.lock import acquire
from core.environment.access.ownership_marks import EXPORTED, home_location
from core.environment.backups.named_secrets import named_secrets
from core.providers.state_files import assignments_file
from core.store.buckets.path import Location
from core.store.documents import is_simulated
from core.store.export_file import FORMAT, Label, new_archive
from core.store.home import home_identity
from core.store.images.keeping import kept_images, running_images, stored_layers
from core.store.images.layers import Layer
from core.store.keys import keys_directory
from core.store.store import Store
from core.support.scratch import is_scratch

MANIFEST, ROWS, HOSTS, KEYS = "manifest.json", "environment.sqlite", "inventory.json", "keys/"
"""The members: manifest, database rows, inventory assignments, and the prefix of keys."""

SNAPSHOTS = "snapshots/"
"""The prefix of etcd's snapshots, which only a backup has."""


LAYERS = "layers/"
"""The prefix of own images' layers, each under the hexadecimal digits of its id."""


def export_to(store: Store, environment: str, file: Location, passphrase: str, snapshots: Sequence[Path] = ()) -> str:
    """Write the environment as it is between two runs; returns a message.

    Raises:
        Refusal: there is no such environment, or a run of it is live.
    """
    store.environments.require(environment)
    lock = acquire(store, environment)
    try:
        with export_archive(store, environment, file, passphrase, snapshots):
            return describe_file(environment, file)
    finally:
        lock.release()


def new_label(store: Store, environment: str, snapshots: Sequence[Path]) -> Label:
    """The label of a file that is written now, and has no volumes."""
    # Records know a backup by its time, which must be the same when the label is read back.
    now = round(time.time(), 3)
    return Label(environment, store.environments.require(environment).id, now, tuple(map(cluster_of, snapshots)))


@contextmanager
def export_archive(
    store: Store,
    environment: str,
    file: Location,
    passphrase: str,
    snapshots: Sequence[Path],
    *,
    label: Label | None = None,
) -> Iterator[ZipFile]:
    """Write the environment, whose lock the caller holds; the block adds the volumes of a `label` to the archive.

    Raises:
        Trouble: the file cannot be written; nothing is left of it.
    """
    # A backup has to bring back what runs; an export also takes the earlier versions to another home.
    images = (running_images if label else kept_images)(store, environment)
    label = label or new_label(store, environment, snapshots)
    with new_archive(file.absolute(), label, passphrase) as archive:
        for name, content in export_members(store, environment):
            archive.writestr(name, content)
        for snapshot in snapshots:
            with snapshot.open("rb") as source, large_member(archive, f"{SNAPSHOTS}{snapshot.name}") as member:
                shutil.copyfileobj(source, member)
        for layer in stored_layers(store, environment, images):
            write_layer(archive, layer)
        yield archive
        if not is_bound(store, environment):
            # Now: as soon as the file exists, another home may import it.
            store.values.set(environment, "", EXPORTED, True)


def write_layer(archive: ZipFile, layer: Layer) -> None:
    """Add a layer of an own image, which is compressed already."""
    archive.write(layer.file, f"{LAYERS}{layer.id.partition(':')[2]}", ZIP_STORED)


def large_member(archive: ZipFile, name: str) -> IO[bytes]:
    """A new member of any size."""
    return archive.open(name, mode="w", force_zip64=True)


def describe_file(environment: str, file: Location) -> str:
    """The message about a newly written file."""
    return f"environment {environment} is in {file} with its keys: whoever has the file and the passphrase controls it"


def export_members(store: Store, environment: str) -> Iterator[tuple[str, bytes]]:
    """The names and contents of an export's members."""
    yield MANIFEST, json.dumps(_manifest(store, environment), indent=2).encode()
    yield ROWS, store.export_environment(environment)
    if (hosts := assignments_file(store.home, environment)).exists():
        yield HOSTS, hosts.read_bytes()
    for name, content in (_keys(store, environment) | named_secrets(store, environment)).items():
        yield f"{KEYS}{name}", content


def _keys(store: Store, environment: str) -> dict[str, bytes]:
    keys = keys_directory(store.home, environment)
    files = {path.relative_to(keys): path for path in sorted(keys.rglob("*")) if path.is_file()}
    return {name.as_posix(): path.read_bytes() for name, path in files.items() if not is_scratch(name)}


def _manifest(store: Store, environment: str) -> dict[str, Any]:
    return {
        "format": FORMAT,
        "gondolier": version("gondolier"),
        "environment": environment,
        "home": home_identity(store.home),
        "place": home_location(store),
        "time": time.time(),
        "bound": is_bound(store, environment),
    }


def is_bound(store: Store, environment: str) -> bool:
    """Whether the environment's machines are files and processes of this home."""
    is_local = (store.home / "nspawn" / environment).is_dir() or is_simulated(store, environment)
    return is_local and bool(store.machines.list(environment))
