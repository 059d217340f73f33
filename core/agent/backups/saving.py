"""One attempt to write a machine's parts of a backup: one for etcd and all shadows, one for each group without room."""

from __future__ import annotations

import os
import secrets
import shutil
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, nullcontext, suppress
from dataclasses import dataclass, field, replace
from pathlib import Path

from core.agent.backups.barrier import Barrier
from core.agent.backups.parts import Counts, Part, SavedEtcd, SavedVolume
from core.agent.backups.repository import Writer
from core.agent.backups.restic import ResticError
from core.agent.backups.service import Outcome, Postponed
from core.agent.backups.settings import BackupSettings
from core.agent.backups.shadow import Shadow, discard_shadows
from core.agent.backups.sources import Source, Volumes
from core.agent.common.kubernetes import Api
from core.agent.common.records import JSON
from core.agent.volumes.copier import catch_up
from core.agent.volumes.freezing import Freezer, find_consumers, group_by_ties
from core.agent.volumes.storage import NO_ROOM, RESERVE
from core.agent.volumes.trees import Changed, list_in_place, require_unchanged, write_back


class _LostParent(ResticError):
    """restic did not take the hollow files from their snapshot."""


@dataclass
class Saver:
    """`folder` is the service's own. `etcd` saves a snapshot to a file, on a control plane. A node has an `api`."""

    settings: BackupSettings
    writer: Writer
    folder: Path
    freezer: Freezer
    etcd: Callable[[Path], SavedEtcd] | None = None
    api: Callable[[], Api] | None = None
    reserve: float = RESERVE

    def save(self, moment: int, present: Volumes, is_disturbed: Callable[[], bool]) -> Outcome:
        """Raises `Postponed` if `is_disturbed` once a volume is read, and `OSError` if nothing was saved."""
        try:
            return self._attempt(moment, present, is_disturbed)
        except _LostParent:
            return self._attempt(moment, present, is_disturbed)

    def _attempt(self, moment: int, present: Volumes, is_disturbed: Callable[[], bool]) -> Outcome:
        self.clean_up()
        for name in ("work", "shadows"):
            (self.folder / name).mkdir(0o700, parents=True, exist_ok=True)
        settings, keys = self.settings, (*present.declared, *(source.key for source in present.sources))
        part = Part("", settings.identity, settings.component, settings.machine, moment, time.time())
        part = replace(
            part, others=keys, origin=self._origin(), machines=settings.machines, foreign=(*present.omitted,)
        )
        barrier, outcome = self._barrier(moment, present.sources), Outcome(omitted=dict(present.omitted))
        try:
            with barrier.joined() if barrier else nullcontext():
                _Attempt(self, part, is_disturbed, outcome, barrier).run(present.sources)
        finally:
            self.clean_up()
        return replace(outcome, missed=sorted(barrier.missed) if barrier else [])

    def _barrier(self, moment: int, sources: Sequence[Source]) -> Barrier | None:
        machines, sets = self.settings.machines, {source.replica_of for source in sources} - {""}
        return Barrier(self.api, self.settings.machine, machines, moment, sets) if self.api and machines[1:] else None

    def clean_up(self) -> None:
        """Undo what an attempt has left, also one that was killed."""
        self.freezer.thaw()
        with suppress(FileNotFoundError):
            shutil.rmtree(self.folder / "work")
        discard_shadows(self.folder / "shadows")

    def _origin(self) -> str:
        if not (file := self.folder / "origin").exists() or not file.read_text(encoding="utf-8"):
            file.write_text(secrets.token_hex(8), encoding="utf-8")
        return file.read_text(encoding="utf-8")


@dataclass
class _Attempt:
    saver: Saver
    part: Part
    is_disturbed: Callable[[], bool]
    outcome: Outcome
    barrier: Barrier | None
    places: list[str] = field(default_factory=list)

    def run(self, sources: Sequence[Source]) -> None:
        parent_file = self.saver.folder / "parent"
        parent = parent_file.read_text(encoding="utf-8") if parent_file.exists() else ""
        etcd, shadows, large = self._etcd(), dict[Source, Shadow](), []
        for group in self._groups([source for source in sources if self._is_ready(source)]):
            with self._reported(group):
                shadows |= (copies := self._copy(group, parent))
                large += [] if copies else [group]
        snapshot = self._write_shadows(etcd, shadows, parent)
        for shadow in shadows.values():
            shadow.rest(snapshot)
        parent_file.write_text(snapshot, encoding="utf-8")
        discard_shadows(self.saver.folder / "shadows", but=snapshot)
        for group in large:
            with self._reported(group):
                self._write_in_place(group)

    def _etcd(self) -> SavedEtcd | None:
        try:
            return self.saver.etcd(self.saver.folder / "work/etcd.db") if self.saver.etcd else None
        except OSError as error:
            self.outcome.failures.append(f"etcd: {error}")
            return None

    def _is_ready(self, source: Source) -> bool:
        if not (place := Path(source.place)).is_dir():
            return False
        if self.saver.folder.is_relative_to(place):
            self.outcome.omitted[source.name] = "it has the files of the backup service in it"
        elif source.awaits_restore:
            self._fail([source], "its restore or move is not finished")
        return source.name not in self.outcome.omitted

    def _groups(self, sources: Sequence[Source]) -> list[list[Source]]:
        """Those that share a consumer are read at the same moment, such as a database's tables and its log.

        With other machines, all replicas are one group. It comes first, since those machines wait for it.
        """
        self.places = [source.place for source in sources]
        consumers = find_consumers(self.places)
        replicas = {source: ["replicas"] * bool(self.barrier and source.replica_of) for source in sources}
        groups = group_by_ties({each: {each.place, *consumers[each.place], *replicas[each]} for each in sources})
        return sorted(groups, key=lambda group: not any(replicas[source] for source in group))

    @contextmanager
    def _reported(self, group: Sequence[Source]) -> Iterator[None]:
        """What keeps one group from being saved does not hold up the others."""
        try:
            yield
        except (OSError, RecursionError) as error:
            # A volume may have been deleted meanwhile.
            self._fail([source for source in group if Path(source.place).exists()], str(error)[:300])

    def _fail(self, group: Sequence[Source], reason: str) -> None:
        self.outcome.omitted |= {source.name: reason for source in group}
        self.outcome.failures += [f"{source.key}: {reason}" for source in group[:1]]

    @contextmanager
    def _frozen(self, group: Sequence[Source]) -> Iterator[Callable[[], None]]:
        def consumers() -> set[str]:
            users = find_consumers([place for place in self.places if Path(place).is_dir()])
            return {consumer for source in group for consumer in users.get(source.place, ())}

        barrier = self.barrier if any(source.replica_of for source in group) else None
        if barrier:
            barrier.await_ready()
        self._require_quiet()
        with _urgently(), self.saver.freezer.holding(consumers) as check, barrier.held() if barrier else nullcontext():
            yield check

    def _require_quiet(self) -> None:
        if self.is_disturbed():
            raise Postponed

    def _copy(self, group: Sequence[Source], parent: str) -> dict[Source, Shadow]:
        """The group's shadows, all of one moment; none without room."""
        by_place = {each.place: Shadow(self.saver.folder / "shadows", each.place, self.saver.reserve) for each in group}
        try:
            for shadow in by_place.values():
                shadow.open(parent)
            catch_up(list(by_place.values()))
            with self._frozen(group):
                still = time.time_ns()
                for shadow in by_place.values():
                    shadow.complete(still)
        except OSError as error:
            for shadow in by_place.values():
                shadow.discard()
            if error.errno in NO_ROOM:
                return {}
            raise
        self._require_quiet()
        return {source: by_place[source.place] for source in group}

    def _write_shadows(self, etcd: SavedEtcd | None, shadows: dict[Source, Shadow], parent: str) -> str:
        # restic refuses a snapshot of nothing, and that a machine has nothing is worth knowing.
        (self.saver.folder / "work/part").touch()
        files, trees = [self.saver.folder / "work/part", *([Path(etcd.path)] if etcd else [])], set(shadows.values())
        counts = _counts(
            [*files, *(shadow.listing for shadow in trees)],
            [(shadow.totals.files, shadow.totals.size) for shadow in trees],
            sum(shadow.totals.hollow for shadow in trees),
        )
        volumes = [_saved(source, each.data, each.totals.size, each.listing) for source, each in shadows.items()]
        flags = ["--ignore-inode", f"--parent={parent}" if counts.files_unmodified else "--force"]
        targets = sorted(str(path) for path in (*files, *(shadow.folder for shadow in trees)))
        try:
            summary = self.saver.writer.write(self._with(volumes, etcd), counts, [*flags, *targets])
        except ResticError as error:
            raise _LostParent(str(error)) if parent and parent[:8] in str(error) else error from None
        if not counts.match(summary):
            raise _LostParent(_mismatch(summary))
        self.outcome.volumes += [source.name for source in shadows]
        return str(summary["snapshot_id"])

    def _write_in_place(self, group: Sequence[Source]) -> None:
        """A first snapshot, which never counts, sends the bulk while the applications run."""
        writer, places = self.saver.writer, sorted({source.place for source in group})
        earlier = [part for part in writer.restic.parts() if part.origin == self.part.origin]
        parents = [part.id for part in earlier if places[0] in (volume.path for volume in part.volumes)]
        settled = min(write_back(place) for place in places)
        draft = writer.write(self.part, None, [f"--parent={parents[-1]}" if parents else "--force", *places])
        flag, summary = f"--parent={draft['snapshot_id']}" if settled else "--force", {}
        try:
            with self._frozen(group) as check:
                part, counts, listings = self._list(group, settled or time.time_ns())
                still = time.time_ns()
                summary = writer.write_frozen(part, counts, [flag, *places, *map(str, listings)], check)
                require_unchanged(places, still)
            self._require_quiet()
        except (Changed, Postponed):
            writer.forget([summary["snapshot_id"]] if summary else [], prune=False)
            raise
        if not counts.match(summary):
            raise Changed(_mismatch(summary))
        self.outcome.volumes += [source.name for source in group]
        self.outcome.in_place += [source.name for source in group]

    def _list(self, group: Sequence[Source], settled: int) -> tuple[Part, Counts, list[Path]]:
        places = sorted({source.place for source in group})
        listings = {place: self.saver.folder / f"work/listing-{index}" for index, place in enumerate(places)}
        totals = {}
        for place, listing in listings.items():
            # So that the next backup sees every write from now on.
            write_back(place)
            totals[place] = list_in_place(place, listing, settled)
        volumes = [_saved(each, Path(each.place), totals[each.place][1], listings[each.place]) for each in group]
        outermost = [each for each in places if not any(each.startswith(f"{other}/") for other in places)]
        counts = _counts(list(listings.values()), [totals[place] for place in outermost], None)
        return self._with(volumes, None), counts, list(listings.values())

    def _with(self, volumes: Sequence[SavedVolume], etcd: SavedEtcd | None) -> Part:
        others = sorted(set(self.part.others) - {volume.key for volume in volumes})
        return replace(self.part, volumes=tuple(volumes), etcd=etcd, others=tuple(others))


@contextmanager
def _urgently() -> Iterator[None]:
    """The service has a low priority, but not while applications wait for it."""
    usual = os.getpriority(os.PRIO_PROCESS, 0)
    with suppress(PermissionError):
        os.setpriority(os.PRIO_PROCESS, 0, min(usual, 0))
    try:
        yield
    finally:
        os.setpriority(os.PRIO_PROCESS, 0, usual)


def _counts(files: Sequence[Path], trees: Sequence[tuple[int, int]], hollow: int | None) -> Counts:
    sizes = [*((1, file.stat().st_size) for file in files), *trees]
    return Counts(sum(number for number, _ in sizes), sum(size for _, size in sizes), hollow)


def _saved(source: Source, path: Path, size: int, listing: Path) -> SavedVolume:
    names = (source.kind, source.name, source.directory, source.persistent_volume)
    return SavedVolume(*names, str(path), size, str(listing), source.stamp)


def _mismatch(summary: JSON) -> str:
    return str(summary.get("complaint", "restic has not saved the files that were listed"))
