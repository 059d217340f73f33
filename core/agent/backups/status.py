"""What a machine says of its scheduled backups and rehearsals. Times are in seconds since the epoch."""

from __future__ import annotations

import json
import time
from dataclasses import asdict, dataclass, field

from core.agent.common.records import from_fields
from core.agent.rehearsals.result import Rehearsal

LATE_SECONDS, LATE_WHILE_RUNNING_SECONDS = 15 * 60, 6 * 3600


@dataclass(frozen=True)
class BackupStatus:
    """`saved` is the time of the last backup whose part this machine has completed, 0 before the first.

    `due` is that of the oldest one that it owes, or else of the next. `failure` is why the last attempt failed, and
    `failed` when; `running` is true during an attempt. `volumes` has the time of each volume's last copy by its name,
    and `omitted` why a volume of this machine is in none; those without an exemption are `lacking`.
    `retention` is why old backups could not be deleted.
    `rehearsed`, `pruned` and `requested` are the last times of these that the machine has dealt with.
    `repository` is a digest of the place that all this is about, and `kills` counts interrupted attempts in a row.
    """

    saved: float = 0
    due: float = 0
    running: bool = False
    failure: str = ""
    failed: float = 0
    volumes: dict[str, float] = field(default_factory=dict)
    omitted: dict[str, str] = field(default_factory=dict)
    lacking: tuple[str, ...] = ()
    rehearsals: tuple[Rehearsal, ...] = ()
    retention: str = ""
    rehearsed: float = 0
    pruned: float = 0
    requested: float = 0
    repository: str = ""
    kills: int = 0


def encode_status(status: BackupStatus) -> str:
    return json.dumps(asdict(status), sort_keys=True)


def decode_status(text: str) -> BackupStatus | None:
    """None for anything but a status."""
    try:
        fields = json.loads(text)
        rehearsals = [from_fields(Rehearsal, rehearsal) for rehearsal in fields.get("rehearsals", ())]
        status = from_fields(BackupStatus, fields | {"rehearsals": rehearsals})
    except (ValueError, TypeError, AttributeError):
        return None
    is_typed = all(
        isinstance(each, int | float) and 0 <= each < 1e11 for each in (status.saved, status.due, status.failed)
    )
    return status if is_typed else None


def backup_problem(status: BackupStatus, now: float) -> str:
    """That a machine's backup has failed or is late, as a sentence without the machine's name; empty if neither."""
    last = f"the last one is of {clock(status.saved)}" if status.saved else "there is none yet"
    if status.failure:
        return f"the backup failed at {clock(status.failed)}: {status.failure}; {last}"
    if status.due and now - status.due > (LATE_WHILE_RUNNING_SECONDS if status.running else LATE_SECONDS):
        return f"the backup of {clock(status.due)} is {'still not complete' if status.running else 'late'}; {last}"
    return ""


def clock(moment: float) -> str:
    return time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime(moment))
