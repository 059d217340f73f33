"""The parts of scheduled backups. A part is a restic snapshot with what one machine has saved for one time."""

from __future__ import annotations

import base64
import json
import zlib
from collections.abc import Iterable, Sequence
from dataclasses import asdict, dataclass, replace
from itertools import groupby

from core.agent.common.records import JSON, from_fields

_TAG = "gondolier-part-1="
_DAY = 86400


@dataclass(frozen=True)
class SavedVolume:
    """A volume in a part, at `path` in its snapshot; `size` is in bytes. The fields before are those of a `Volume`.

    `listing` is the path of the file with its entries, and `stamp` the time of the move that brought it to its machine.
    """

    kind: str
    name: str
    directory: str
    persistent_volume: str
    path: str
    size: int
    listing: str = ""
    stamp: int = 0

    @property
    def key(self) -> str:
        return f"{self.kind} {self.name}"


@dataclass(frozen=True)
class SavedEtcd:
    """An uncompressed snapshot of etcd at `path`. `claims` are the cluster's uids, None if the API did not answer.

    `local_volumes` are the names of those with data on its machines, None likewise; `places` has their "NODE:PATH".
    `foreign_volumes` are the names of the other bound claims, which no backup can hold.
    """

    path: str
    revision: int
    size: int
    claims: tuple[str, ...] | None = None
    local_volumes: tuple[str, ...] | None = None
    places: tuple[str, ...] | None = None
    foreign_volumes: tuple[str, ...] | None = None


@dataclass(frozen=True)
class Part:
    """`time` is the backup's, in whole seconds since the epoch, and the same on all machines; `read` is the part's own.

    `id` is the snapshot's, and `identity` the environment's id. `others` are the keys of the volumes that the machine
    has or should have, and that are not in this part. `origin` differs for a new machine with the same name, and
    `machines` are all of the component that write parts. `foreign` names the machine's volumes that no backup can hold.
    """

    id: str
    identity: str
    component: str
    machine: str
    time: int
    read: float
    volumes: tuple[SavedVolume, ...] = ()
    etcd: SavedEtcd | None = None
    others: tuple[str, ...] = ()
    origin: str = ""
    machines: tuple[str, ...] = ()
    foreign: tuple[str, ...] = ()


@dataclass(frozen=True)
class Counts:
    """What restic's summary says of a snapshot that has exactly what was prepared for it."""

    total_files_processed: int
    total_bytes_processed: int
    files_unmodified: int | None = None

    def match(self, summary: JSON) -> bool:
        return all(count in (None, summary.get(name)) for name, count in asdict(self).items())


def encode_tag(part: Part, counts: Counts | None) -> str:
    """The tag of a part's snapshot; without `counts`, it is never complete. restic splits tags at commas."""
    fields = asdict(part) | {"counts": counts and asdict(counts)}
    return _TAG + base64.urlsafe_b64encode(zlib.compress(json.dumps(fields).encode())).decode()


def decode_snapshot(snapshot: JSON) -> tuple[Part, bool] | None:
    """The part in an entry of `restic snapshots --json`, and whether it is complete; None for any other snapshot."""
    tag = next((tag for tag in snapshot.get("tags") or () if tag.startswith(_TAG)), "")
    try:
        fields = json.loads(zlib.decompress(base64.urlsafe_b64decode(tag.removeprefix(_TAG))))
        volumes = [from_fields(SavedVolume, volume) for volume in fields["volumes"]]
        etcd = from_fields(SavedEtcd, fields["etcd"]) if fields["etcd"] else None
        part = from_fields(Part, fields | {"id": snapshot["id"], "volumes": volumes, "etcd": etcd})
        return part, bool(fields["counts"]) and from_fields(Counts, fields["counts"]).match(snapshot.get("summary", {}))
    except (ValueError, KeyError, TypeError, zlib.error):
        return None


def backup_times(parts: Iterable[Part]) -> list[int]:
    """The times of the backups, the oldest first. A time at which no machine had anything to save is none."""
    return sorted({part.time for part in parts if part.volumes or part.etcd})


def backup_at(parts: Iterable[Part], time: int) -> list[Part]:
    """etcd and each volume that existed then, from the newest part at or before that time.

    Each part that is returned has only what is to be taken from it.
    """
    return [part for own in _by_component(parts) for part in _select([part for part in own if part.time <= time])]


def expired(parts: Iterable[Part], keep: int, days: int) -> list[Part]:
    """The parts that no kept backup needs; each environment's and component's are judged by themselves.

    Kept are the newest `keep` complete backups within `days` of the newest one, and all that are later than the oldest
    of those. So is, for `days`, the last copy that a machine made of a volume: its successor may have begun empty.
    """
    return [part for own in _by_component(parts) for part in _expired(own, keep, days)]


def _expired(parts: Sequence[Part], keep: int, days: int) -> list[Part]:
    backups = {time: _select([part for part in parts if part.time <= time]) for time in backup_times(parts)}
    complete = [time for time, backup in backups.items() if {part.time for part in backup} == {time}]
    newest = parts[-1].time
    oldest = max(complete, default=0) - days * _DAY
    first = min((time for time in complete[-keep:] if time >= oldest), default=0)
    needed = {part.id for time, backup in backups.items() if time >= first for part in backup}
    needed |= {part.id for part in _select(parts)} | {part.id for part in _last_copies(parts) if part.time >= oldest}
    # Which volumes existed at a time, and where, is known from each machine's last part and the cluster's lists.
    for time in (newest, *(time for time in backups if time >= first)):
        earlier = [part for part in parts if part.time <= time]
        needed |= {part.id for part in (*_last_parts(earlier), *list(_lists(earlier).values())[-1:])}
    times = {part.time for part in parts if part.id in needed}
    needed |= {part.id for time, part in _lists(parts).items() if time in times}
    return [part for part in parts if part.id not in needed]


def _last_copies(parts: Sequence[Part]) -> Iterable[Part]:
    volumes = {(part.origin, volume.key, volume.directory): part for part in parts for volume in part.volumes}
    return [*volumes.values(), *{part.origin: part for part in parts if part.etcd}.values()]


def _last_parts(parts: Sequence[Part]) -> list[Part]:
    """Of each machine that the component still has."""
    last = {part.machine: part for part in parts}
    return [part for part in last.values() if part.machine in (parts[-1].machines or last)]


def _lists(parts: Sequence[Part]) -> dict[int, Part]:
    """By time, a part that says where the cluster had its claims."""
    return {part.time: part for part in parts if _places(part) is not None}


def _places(part: Part | None) -> tuple[str, ...] | None:
    return part.etcd.places if part and part.etcd else None


def _by_component(parts: Iterable[Part]) -> list[list[Part]]:
    """Each list has the oldest first."""
    ordered = sorted(parts, key=lambda part: (part.identity, part.component, part.time, part.read, part.id))
    return [list(own) for _, own in groupby(ordered, lambda part: (part.identity, part.component))]


def _select(parts: Sequence[Part]) -> list[Part]:
    etcd = next((part for part in reversed(parts) if part.etcd), None)
    etcd = etcd and _lists(parts).get(etcd.time, etcd)
    chosen: dict[str, list[SavedVolume]] = {etcd.id: []} if etcd else {}
    for part, volume in _newest_copies(parts):
        chosen.setdefault(part.id, []).append(volume)
    return [
        replace(part, volumes=tuple(chosen[part.id]), etcd=part.etcd if part is etcd else None)
        for part in parts
        if part.id in chosen
    ]


def _newest_copies(parts: Sequence[Part]) -> Iterable[tuple[Part, SavedVolume]]:
    lists = _lists(parts)
    last_list = lists[max(lists)] if lists else None
    present = {key for part in _last_parts(parts) for key in (*part.others, *(volume.key for volume in part.volumes))}
    copies = [
        (part, volume)
        for part in parts
        for volume in part.volumes
        if (_is_claimed(part, volume, last_list) if volume.kind == "claim" else volume.key in present)
    ]
    copies.sort(key=lambda copy: (_is_in_place(copy[0], copy[1], lists), copy[0].time, copy[1].stamp))
    return {volume.key: (part, volume) for part, volume in copies}.values()


def _is_claimed(part: Part, volume: SavedVolume, last_list: Part | None) -> bool:
    """The cluster knows its claims, also those of a machine that is dead."""
    places = _places(last_list) if last_list and last_list.time >= part.time else None
    return places is None or any(place.endswith(f":{volume.directory}") for place in places)


def _is_in_place(part: Part, volume: SavedVolume, lists: dict[int, Part]) -> bool:
    """False if the cluster had the claim on another machine, as after a move that was interrupted."""
    places = _places(lists.get(part.time))
    return volume.kind != "claim" or places is None or f"{part.machine}:{volume.directory}" in places
