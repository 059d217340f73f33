"""Backups, orders and the trash with data instead of files behind them."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Collection, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path

from core.api.home.backups import (
    BackupFile,
    LastBackup,
    RehearsedApplication,
    RehearsedBackup,
    RestorePoint,
    Snapshot,
    VolumeChoice,
    WrittenBackup,
)
from core.api.home.foreground import Outcome
from core.api.home.losses import Consent, Loss, NotAccepted, loss_lines
from core.api.home.orders import Order
from core.api.home.printer import Printer
from core.api.home.prompts import Passphrase
from core.api.home.reports import Report
from core.api.home.trash import TrashListing
from core.api.objects import ClusterRef
from core.model.attachments.paths import Attachments
from core.store.buckets.path import Location
from core.support.errors import NotFound, Refusal, Trouble

PASSPHRASE = " open sesame"
"""That of every file; its space must not be stripped."""

Record = Callable[..., None]
"""Records a call, and raises the error that a test has set for it."""


@dataclass
class FakeBackups:
    """Implements `BackupsApi`; `last` is by environment, `problems` by the name of a file."""

    require: Callable[[str], object]
    last: dict[str, LastBackup] = field(default_factory=dict)
    directory_list: list[Location] = field(default_factory=list)
    snapshot_list: list[Snapshot] = field(default_factory=list)
    problems: dict[str, str] = field(default_factory=dict)

    async def last_backup(self, environment: str) -> LastBackup:
        self.require(environment)
        return self.last.get(environment, LastBackup())

    async def directories(self, environment: str) -> Sequence[Location]:
        self.require(environment)
        return self.directory_list

    async def snapshots(self, environment: str) -> Sequence[Snapshot]:
        self.require(environment)
        return self.snapshot_list

    async def verify_snapshot(self, environment: str, name: str) -> str:
        self.require(environment)
        return self.problems.get(name, "")


@dataclass
class FakeFiles:
    """Implements `TransferApi` and `RestoresApi` for lab; `losses` must be accepted, as if it were protected."""

    record: Record
    known: FakeBackups
    files: list[BackupFile] = field(default_factory=list)
    losses: tuple[Loss, ...] = ()
    rehearsed: tuple[RehearsedApplication, ...] = ()

    async def export(self, environment: str, file: Location, passphrase: Passphrase) -> str:
        raise Refusal("the console does this as an order")

    async def backup(
        self, target: str, file: Location, passphrase: Passphrase, report: Report, *, with_volumes: bool = False
    ) -> WrittenBackup:
        raise Refusal("the console does this as an order")

    async def request_backup(self, target: str, report: Report) -> str:
        raise Refusal("the console does this as an order")

    async def import_(self, file: Location, passphrase: Passphrase, report: Report) -> str:
        await self.restore_point(file, passphrase)
        self.record("import", file.name)
        return "environment lab was imported"

    async def backups(
        self, paths: Sequence[Location], passphrase: Passphrase | None = None, *, verify: bool = True
    ) -> Sequence[BackupFile]:
        files = [file for file in self.files if {file.path, file.path.parent} & {*paths}]
        if passphrase is None or not verify:
            return files
        expected = "" if all(file.scheduled for file in files) else PASSPHRASE
        wrong = "" if await passphrase() == expected else "the passphrase is wrong"
        return [replace(file, problem=wrong or self.known.problems.get(file.path.name, "")) for file in files]

    async def rehearse(self, place: Location, passphrase: Passphrase, report: Report) -> RehearsedBackup:
        await self.restore_point(place, passphrase)
        self.record("rehearse", place.name)
        return RehearsedBackup(place, "lab", 0, self.rehearsed)

    async def restore_point(self, file: Location, passphrase: Passphrase, *, with_volumes: bool = True) -> RestorePoint:
        if any(snapshot.path == file for snapshot in self.known.snapshot_list):
            return RestorePoint("lab", file, with_volumes)
        backups = await self.backups([file], passphrase)
        if problem := backups[0].problem if backups else "the file is no backup":
            raise Refusal(problem)
        return RestorePoint("lab", file, with_volumes, PASSPHRASE)

    async def volume_point(self, file: Location, passphrase: Passphrase, volume: VolumeChoice) -> RestorePoint:
        point = await self.restore_point(file, passphrase)
        if not "alpha/default/ledger".endswith(volume.name):
            raise NotFound(f"the backup has no volume {volume.name}", fix="its volumes: alpha/default/ledger")
        return replace(point, environment=volume.environment or "lab", volume=volume)

    async def extract_volume(self, file: Location, passphrase: Passphrase, name: str, folder: Path) -> str:
        await self.volume_point(file, passphrase, VolumeChoice(name))
        return f"claim alpha/default/ledger is in {folder.name}"

    async def save_draft(self, point: RestorePoint, text: str, file: str, attachments: Attachments) -> str:
        raise Refusal("the file is no backup", where=str(point.file))

    async def describe_restore(
        self, point: RestorePoint, accepted: Collection[str] = (), *, roll_back: bool = False
    ) -> Sequence[str]:
        if point.volume:
            return [*self._accepted(accepted), "stopped while the data is exchanged: pod default/db"]
        return [*self._accepted(accepted), "12 objects of alpha are newer than the snapshot"]

    async def restore(
        self, point: RestorePoint, printer: Printer, accepted: Collection[str] = (), *, roll_back: bool = False
    ) -> Outcome:
        raise Refusal("the console does this as an order")

    async def describe_recovery(self, environment: str, cluster: str, accepted: Collection[str] = ()) -> Sequence[str]:
        self.known.require(environment)
        return [f"etcd of {cluster} restarts from its remaining members", *self._accepted(accepted)]

    async def recover(
        self, environment: str, cluster: str, printer: Printer, accepted: Collection[str] = ()
    ) -> Outcome:
        self.known.require(environment)
        raise Refusal("the console does this as an order")

    def _accepted(self, names: Collection[str]) -> list[str]:
        if Consent(frozenset(names)).missing(self.losses):
            refusal = NotAccepted("it is protected")
            refusal.losses = self.losses
            raise refusal
        return loss_lines(self.losses)


@dataclass
class FakeOrders:
    """Implements `OrdersApi`; an order prints a line, and lasts until it gets one of `endings`."""

    record: Record
    require: Callable[[str], object]
    started: list[tuple[str, Order]] = field(default_factory=list)
    endings: asyncio.Queue[Outcome | Trouble] = field(default_factory=asyncio.Queue)

    async def run(self, environment: str, order: Order, printer: Printer) -> Outcome:
        self.require(environment)
        self.record("order", *filter(None, (order.action, environment, order.target, order.keys)))
        self.started.append((environment, order))
        printer.line("alpha", "", "info", f"{order.action} has begun")
        if isinstance(ending := await self.endings.get(), Trouble):
            raise ending
        return ending

    async def cancel(self, environment: str, order: Order) -> None:
        if (environment, order) not in self.started:
            raise Refusal("this is not in progress")
        self.endings.put_nowait(Outcome("cancelled", "cancelled"))


@dataclass
class FakeTrash:
    """Implements `TrashApi`."""

    listed: list[TrashListing] = field(default_factory=list)

    async def entries(self, name: str | None = None) -> Sequence[TrashListing]:
        entries = [entry for entry in self.listed if name in (None, entry.id)]
        if name is not None and not entries:
            raise NotFound(f"the trash has no entry {name}")
        return entries

    async def restore(self, name: str) -> str:
        await self.empty([name])
        return f"{name} is back"

    async def empty(self, names: Sequence[str]) -> str:
        for name in names:
            self.listed.remove(*await self.entries(name))
        return f"deleted for good: {', '.join(names)}"


@dataclass
class FakeKubeconfigs:
    """Implements `KubeconfigsApi`."""

    record: Record

    async def clusters(self, environment: str) -> list[ClusterRef]:
        return [ClusterRef(environment, "alpha")]

    async def text(self, environment: str, cluster: str) -> str:
        self.record("kubeconfig", environment, cluster)
        return f"current-context: {environment}-{cluster}\n"

    @asynccontextmanager
    async def file(self, environment: str, cluster: str) -> AsyncIterator[Path]:
        yield Path(f"/nonexistent/{environment}-{cluster}")
