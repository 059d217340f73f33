"""The parts of scheduled backups. A part is a restic snapshot with what one machine has saved for one time."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class SavedVolume:
    """A volume in a part, at `path` in its snapshot; `size` is in bytes. The other fields are those of a `Volume`."""

    kind: str
    name: str
    directory: str
    persistent_volume: str
    path: str
    size: int


@dataclass(frozen=True)
class SavedEtcd:
    """An uncompressed snapshot of etcd at `path`. `claims` are the cluster's uids, None if the API did not answer.

    `local_volumes` are the names of those with data on its machines, None likewise.
    """

    path: str
    revision: int
    size: int
    claims: tuple[str, ...] | None = None
    local_volumes: tuple[str, ...] | None = None


@dataclass(frozen=True)
class Part:
    """`time` is the backup's, in whole seconds since the epoch, and the same on all machines; `read` is the part's own.

    `id` is the snapshot's, and `identity` the environment's id.
    """

    id: str
    identity: str
    component: str
    machine: str
    time: int
    read: float
    volumes: tuple[SavedVolume, ...] = ()
    etcd: SavedEtcd | None = None
