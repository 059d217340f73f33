"""The interfaces for environments in encrypted files: exports, imports, backups and restores."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Literal, Protocol

from core.api.home.foreground import Outcome
from core.api.home.printer import Printer
from core.api.home.prompts import Passphrase
from core.api.home.reports import Report
from core.engine.downtime import Downtime
from core.model.attachments.paths import Attachments
from core.support.errors import Refusal

if TYPE_CHECKING:
    from core.store.buckets.path import Location


@dataclass(frozen=True, slots=True)
class BackupLabel:
    """What a backup says without its passphrase; `time` is in seconds since the epoch.

    `omitted` names the data that it lacks, as losses do; None if the file does not say.
    """

    environment: str
    time: float
    clusters: tuple[str, ...]
    volumes: int
    omitted: tuple[str, ...] | None = None


@dataclass(frozen=True, slots=True)
class WrittenBackup:
    """A new backup: a message for the user, the data that it lacks, and the downtime of saving its volumes."""

    message: str
    omitted: tuple[str, ...] | None
    downtimes: tuple[Downtime, ...] = ()


@dataclass(frozen=True, slots=True)
class BackupFile:
    """A backup or an export; `problem` is empty if there is none. Format 1 has no label, a damaged file no format.

    One that is `scheduled` was written by machines. One entry, without a label, stands for all those of an environment
    that are `hidden` without their passphrase.
    """

    path: Location
    size: int
    format: int | None
    label: BackupLabel | None
    problem: str
    scheduled: bool = False
    hidden: bool = False


@dataclass(frozen=True, slots=True)
class VolumeChoice:
    """One volume of a backup, by its `name` in losses or an end of that.

    It goes to `target`, "ENVIRONMENT[/COMPONENT[/CLAIM]]"; what that leaves out is as in the backup.
    """

    name: str
    target: str = ""

    @property
    def environment(self) -> str:
        return self.target.partition("/")[0]

    @property
    def place(self) -> str:
        """The target without its environment."""
        return self.target.partition("/")[2].rstrip("/")


def is_folder(target: str) -> bool:
    """Whether a volume's target is a local folder; no environment's name begins like one."""
    return target.startswith((".", "/", "~"))


@dataclass(frozen=True, slots=True)
class RestorePoint:
    """A backup or a snapshot of `environment` that can be read; a snapshot needs no passphrase.

    With `onto_draft`, the restore takes the caller's draft and its machines. Without it, it does so only if the draft
    has replaced a machine that does not answer.
    """

    environment: str
    file: Location
    with_volumes: bool = True
    passphrase: str = field(default="", repr=False)
    onto_draft: bool = False
    notes: tuple[str, ...] = ()
    """How `file` was chosen from a directory."""
    volume: VolumeChoice | None = field(default=None, kw_only=True)
    """The only thing to restore, if any; `environment` is then the one that gets it."""
    paths: tuple[str, ...] = field(default=(), kw_only=True)
    """The paths of the backup's document, such as the folders of builds, whose content the backup has."""


@dataclass(frozen=True, slots=True)
class LastBackup:
    """When an environment's newest backups and snapshots were made, in seconds since the epoch.

    `backup` is of the whole environment, `components` are those of single clusters and Docker hosts.
    """

    backup: float | None = None
    components: dict[str, float] = field(default_factory=dict)
    snapshots: dict[str, float] = field(default_factory=dict)

    def backup_of(self, components: Iterable[str]) -> float | None:
        """The time since which each of these components has been in a backup; None if one never was."""
        oldest = min((self.components.get(name, 0) for name in components), default=0)
        return max(self.backup or 0, oldest) or None

    def snapshot_of(self, clusters: Iterable[str]) -> float | None:
        """The time since which each of these clusters has been in a snapshot; None if one never was."""
        return min((self.snapshots.get(name, 0) for name in clusters), default=0) or None


@dataclass(frozen=True, slots=True)
class Snapshot:
    """A snapshot of a cluster's etcd; one on a server has the path "server:ENVIRONMENT/NAME", and no size."""

    path: Path
    cluster: str
    time: float
    size: int | None = None


@dataclass(frozen=True, slots=True)
class RehearsedApplication:
    """An application, or a volume without one. `message` is a sentence; `log` is empty if it has started."""

    application: str
    component: str
    machine: str
    volumes: tuple[str, ...]
    result: Literal["started", "failed", "skipped"]
    message: str
    log: str = ""


@dataclass(frozen=True, slots=True)
class RehearsedBackup:
    """The rehearsal of the backup that was written at `time`."""

    file: Location
    environment: str
    time: float
    applications: tuple[RehearsedApplication, ...]
    simulated: bool = False

    @property
    def passed(self) -> bool:
        """Whether an application has started, and none has failed."""
        results = {application.result for application in self.applications}
        return "started" in results and "failed" not in results

    @property
    def lines(self) -> list[str]:
        """A sentence for each application, with its log below."""
        lines = []
        for each in self.applications:
            lines += [f"{each.component}: {each.message}", *(f"    {line}" for line in each.log.splitlines())]
        return lines + ["the applications are simulated, and have read none of the data"] * self.simulated


def server_refusal(environment: str) -> Refusal:
    """Why the backups of a server's environment cannot be rehearsed on request."""
    fix = "set `backups.rehearse` in its document, and its machines do it on a schedule"
    return Refusal("a server does not rehearse on request", where=environment, fix=fix)


class BackupsApi(Protocol):
    """What is known of an environment's backups and snapshots without asking a machine.

    Raises (every method):
        NotFound: there is no such environment.
    """

    async def last_backup(self, environment: str) -> LastBackup:
        """The times of the newest backups and snapshots, from the journal and the names of snapshots."""
        ...

    async def directories(self, environment: str) -> Sequence[Location]:
        """The directories of this computer to which the journal says that backups were written, the last one first.

        The folder of its scheduled backups follows them.
        """
        ...

    async def snapshots(self, environment: str) -> Sequence[Snapshot]:
        """The snapshots that the home or the server keeps, newest first."""
        ...

    async def verify_snapshot(self, environment: str, name: str) -> str:
        """What is wrong with a snapshot, "" if nothing is. Raises `Refusal` for one on a server."""
        ...


class TransferApi(Protocol):
    """Writes environments to new files, and reads such files; a returned text is a message for the user."""

    async def export(self, environment: str, file: Location, passphrase: Passphrase) -> str:
        """Write an environment with its keys."""
        ...

    async def backup(
        self, target: str, file: Location, passphrase: Passphrase, report: Report, *, with_volumes: bool = True
    ) -> WrittenBackup:
        """Write "ENVIRONMENT[/COMPONENT]" with its keys and new snapshots."""
        ...

    async def request_backup(self, target: str, report: Report) -> str:
        """Have the machines of "ENVIRONMENT[/COMPONENT]" write a backup to the document's bucket; returns its name."""
        ...

    async def import_(self, file: Location, passphrase: Passphrase, report: Report) -> str:
        """Import the environment of a file, and mark its machines as owned by this home."""
        ...

    async def backups(
        self, paths: Sequence[Location], passphrase: Passphrase | None = None, *, verify: bool = True
    ) -> Sequence[BackupFile]:
        """These backups and those in these directories, newest first; with a passphrase, each is verified.

        Without `verify`, the passphrase only serves to list scheduled backups of environments that the home lacks.
        """
        ...

    async def rehearse(self, place: Location, passphrase: Passphrase, report: Report) -> RehearsedBackup:
        """Start the applications on copies of the volumes of a backup, or of the newest one in a directory.

        Raises:
            Refusal: the backup is damaged, has no volumes, or is that of a server's environment.
            Trouble: a machine cannot be used.
        """
        ...


class RestoresApi(Protocol):
    """Takes clusters back to snapshots.

    `accepted` are the names of losses; without all of them, describing and restoring raise `NotAccepted`.
    """

    async def restore_point(self, file: Location, passphrase: Passphrase, *, with_volumes: bool = True) -> RestorePoint:
        """Check that a backup or a snapshot can be restored from; of a directory, take the newest complete one.

        Raises:
            Refusal: it is damaged or has no snapshot, or the passphrase is wrong.
        """
        ...

    async def volume_point(self, file: Location, passphrase: Passphrase, volume: VolumeChoice) -> RestorePoint:
        """Like `restore_point`, for the restore of one volume. Raises `NotFound` if the file lacks it."""
        ...

    async def extract_volume(self, file: Location, passphrase: Passphrase, name: str, folder: Path) -> str:
        """Unpack one volume into a new or empty folder of this computer; returns a message."""
        ...

    async def save_draft(self, point: RestorePoint, text: str, file: str, attachments: Attachments) -> str:
        """Like `DocumentsApi.apply`, but the point's `paths` get the backup's content."""
        ...

    async def describe_restore(
        self, point: RestorePoint, accepted: Collection[str] = (), *, roll_back: bool = False
    ) -> Sequence[str]:
        """What `restore` would do, in sentences; raises its `Refusal` as far as that can be known."""
        ...

    async def restore(
        self, point: RestorePoint, printer: Printer, accepted: Collection[str] = (), *, roll_back: bool = False
    ) -> Outcome:
        """Restore the clusters, or recreate the environment of a backup; the message ends with addresses to change."""
        ...

    async def describe_recovery(self, environment: str, cluster: str, accepted: Collection[str] = ()) -> Sequence[str]:
        """What `recover` would do, in sentences; raises its `Refusal`."""
        ...

    async def recover(
        self, environment: str, cluster: str, printer: Printer, accepted: Collection[str] = ()
    ) -> Outcome:
        """Restart an etcd that has lost its quorum from its remaining members."""
        ...
