"""A scheduled backup, which has the members of a backup's file: the parts of one time, and a small part."""

from __future__ import annotations

import io
import json
import threading
import weakref
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import asdict
from typing import IO, Any, cast

from core.agent.backups.parts import Part, SavedVolume, backup_at
from core.cluster.etcd.snapshots import snapshot_name
from core.cluster.spec.keyring import ENCRYPTION, RETIRED, Key, configuration, keys_in, read_keys
from core.environment.backups.exporting import KEYS, LAYERS, ROWS, SNAPSHOTS
from core.environment.backups.importing import UnlockedExport
from core.environment.backups.scheduled.etcd_snapshot import bare_label, labelled_snapshot
from core.environment.backups.scheduled.folder import Series
from core.environment.backups.scheduled.layers import NEEDED, SavedLayers
from core.environment.backups.scheduled.reading import Repositories, parts_at
from core.environment.backups.volume_index import VOLUMES, Volume
from core.model.environment import Environment
from core.store.documents import parse_stored
from core.store.export_file import Label
from core.store.surroundings import is_wanted
from core.store.transfer import read_rows
from core.support.times import local_time


def document_in(small_part: UnlockedExport) -> Environment:
    """The document that was deployed when a small part was written."""
    return parse_stored(read_rows(small_part.read(ROWS))["environments"][0]["document"], small_part.environment)


def saving_components(declared: Environment) -> list[str]:
    """The names of the components whose machines write parts."""
    return [component.name for component in (*declared.clusters(), *declared.hosts())]


def volume_of(part: Part, saved: SavedVolume) -> Volume:
    kind = cast("Any", saved.kind)
    return Volume(kind, part.component, saved.name, part.machine, saved.directory, saved.persistent_volume)


def label_of(series: Series, declared: Environment, moment: int, parts: Sequence[Part]) -> Label:
    """The label of the backup of a time, from all parts of its components."""
    chosen = backup_at(parts, moment)
    clusters = tuple(sorted(part.component for part in chosen if part.etcd))
    volumes = sum(len(part.volumes) for part in chosen)
    current = [part for part in parts if part.time == moment]
    unsaved = tuple(sorted(_unsaved(chosen, current)))
    omitted = unsaved if unsaved or _list_all_data(declared, current) else None
    return Label(series.environment, series.identity, moment, clusters, volumes, omitted, with_volumes=True)


def _list_all_data(declared: Environment, current: Sequence[Part]) -> bool:
    """Whether every machine has written its part of a time, and every cluster's API has named its claims."""
    answered = {part.component for part in current if part.etcd and part.etcd.foreign_volumes is not None}
    return (
        answered >= {cluster.name for cluster in declared.clusters()}
        and {part.component for part in current} >= {host.name for host in declared.hosts()}
        and {part.machine for part in current} >= {machine for part in current for machine in part.machines}
    )


def _unsaved(parts: Sequence[Part], current: Sequence[Part]) -> set[str]:
    """The volumes that a backup's parts lack, by their names in losses; the `current` parts are those of its time."""
    claims = {f"{part.component}/{name}" for part in (*parts, *current) for name in _claims_in(part)}
    others = ((part, _named(key)) for part in current for key in part.others)
    # A cluster knows its claims better than a machine, which may have a directory that is left over.
    named = {volume_of(part, other).path for part, other in others if other.kind != "claim"}
    return (claims | named) - {volume_of(part, saved).path for part in parts for saved in part.volumes}


def _claims_in(part: Part) -> tuple[str, ...]:
    listed = (*(part.etcd.local_volumes or ()), *(part.etcd.foreign_volumes or ())) if part.etcd else ()
    return *listed, *part.foreign


def _named(key: str) -> SavedVolume:
    """The volume of a key; a host path's name ends with its directory."""
    kind, _, name = key.partition(" ")
    return SavedVolume(kind, name, name[name.find("/") :], "", "", 0)


class ScheduledBackup(UnlockedExport):
    """Volumes are streamed from their repositories; a snapshot of etcd is fetched once, when it is first read.

    `added` are private files that the `small_part` lacks, or has in an older state.
    """

    def __init__(
        self,
        small_part: UnlockedExport,
        added: Mapping[str, bytes],
        repositories: Repositories,
        parts: Sequence[Part],
        moment: int,
    ) -> None:
        vars(self).update(vars(small_part))
        declared, series = document_in(small_part), repositories.series
        self._small_part, self._repositories = small_part, repositories
        self._parts = parts_at(parts, saving_components(declared), moment)
        own = [part for part in parts if part.component in saving_components(declared)]
        self.file, self.label = series.name_at(moment), label_of(series, declared, moment, own)
        self._etcd = {_snapshot_member(part): part for part in self._parts if part.etcd}
        self._volumes = {volume_of(part, saved): (part, saved) for part in self._parts for saved in part.volumes}
        self._texts = {f"{KEYS}{name}": content for name, content in added.items()}
        if self._volumes:
            self._texts[VOLUMES] = json.dumps([asdict(volume) for volume in self._volumes]).encode()
        archives = (volume.member for volume in self._volumes)
        needed = small_part.read(NEEDED).decode().split() if NEEDED in small_part.members else []
        self._layers = SavedLayers.of(series, small_part.keys if needed else {})
        layers = [f"{LAYERS}{layer.partition(':')[2]}" for layer in self._layers.present(needed)]
        self.members = [*dict.fromkeys([*small_part.members, *self._texts, *self._etcd, *archives, *layers])]
        self.notes = [*self._earlier_data(moment), *self._missing_data(declared)]
        if len(layers) < len(needed):
            self.notes.append("layers of own images are gone from the folder: `gondolier up FILE` brings them again")
        self._fetched: dict[str, IO[bytes]] = {}
        self._turn = threading.Lock()

    @property
    def keys(self) -> dict[str, bytes]:
        added = {name.removeprefix(KEYS): content for name, content in self._texts.items() if name.startswith(KEYS)}
        return self._small_part.keys | {name: content for name, content in added.items() if is_wanted(name)}

    @property
    def times(self) -> dict[Volume, int]:
        """When each volume was saved."""
        return {volume: part.time for volume, (part, _) in self._volumes.items()}

    @contextmanager
    def member(self, name: str) -> Iterator[IO[bytes]]:
        archives = {volume.member: place for volume, place in self._volumes.items()}
        if name in self._texts:
            yield io.BytesIO(self._texts[name])
        elif name in self._etcd:
            with self._turn:
                yield self._snapshot(name)
        elif name.startswith(LAYERS):
            with self._layers.open(f"sha256:{name.removeprefix(LAYERS)}") as content:
                yield content
        elif name in archives:
            part, saved = archives[name]
            with self._repositories.restic(part.component) as restic, restic.open_archive(part, saved) as archive:
                yield archive
        else:
            with self._small_part.member(name) as content:
                yield content

    def size_of(self, name: str) -> int:
        return next(saved.size for volume, (_, saved) in self._volumes.items() if volume.member == name)

    def _snapshot(self, name: str) -> IO[bytes]:
        if name not in self._fetched:
            self._fetched[name] = self._fetch(name.removeprefix(SNAPSHOTS), self._etcd[name])
            weakref.finalize(self, self._fetched[name].close)
        self._fetched[name].seek(0)
        return self._fetched[name]

    def _fetch(self, name: str, part: Part) -> IO[bytes]:
        assert part.etcd is not None
        cluster, keys, rows = part.component, self.keys, read_rows(self.read(ROWS))["values"]
        stored = {row["key"]: json.loads(row["value"]) for row in rows if row["component"] == cluster}
        accepted = [key for group in read_keys(keys.get(f"clusters/{cluster}/{ENCRYPTION}"), name) for key in group]
        label = bare_label(self.environment, name, part.etcd, stored)
        with self._repositories.restic(cluster) as restic, restic.open_file(part, part.etcd.path) as database:
            return labelled_snapshot(database, label, accepted, keys_in(keys, cluster))

    def _earlier_data(self, moment: int) -> Iterator[str]:
        titles = [(part, f"etcd of {part.component}") for part in self._etcd.values()]
        titles += [(part, volume.title) for volume, (part, _) in self._volumes.items()]
        for part, title in titles:
            if part.time != moment:
                yield f"{title} was not saved then: it comes from the earlier backup of {local_time(part.time)}"

    def _missing_data(self, declared: Environment) -> Iterator[str]:
        saved = {part.component for part in self._etcd.values()}
        yield from (
            f"no backup until then has etcd of {each.name}" for each in declared.clusters() if each.name not in saved
        )
        yield from (f"no backup until then has {path}" for path in (self.label and self.label.omitted) or ())
        for host in declared.hosts():
            has_claims = any(application.writable_claims for application in host.applications)
            if has_claims and all(part.component != host.name for part in self._parts):
                yield f"no backup until then has a volume of {host.name}"


def _snapshot_member(part: Part) -> str:
    assert part.etcd is not None
    return SNAPSHOTS + snapshot_name(part.component, part.read, part.etcd.revision)


def later_keys(own: Mapping[str, bytes], following: Mapping[str, bytes], clusters: Sequence[str]) -> dict[str, bytes]:
    """What the next small part adds to the `own` private files, since a backup may have been written during its run.

    Those are generated credentials, and encryption keys, which count as retired.
    """
    added = {name: content for name, content in following.items() if name.startswith("secrets/") and name not in own}
    for cluster in clusters:
        name, known = f"clusters/{cluster}/{RETIRED}", keys_in(own, cluster)
        retired: list[Key] = [key for group in read_keys(own.get(name), name) for key in group]
        if new := [key for key in keys_in(following, cluster) if key not in known]:
            added[name] = configuration([*retired, *new])
    return added
