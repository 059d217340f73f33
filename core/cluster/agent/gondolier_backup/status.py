"""What a machine says of its scheduled backups and rehearsals. Times are in seconds since the epoch."""

from __future__ import annotations

from dataclasses import dataclass, field


@dataclass(frozen=True)
class Rehearsal:
    """Whether an application has started on its data from the backup of `backup`; `problem` is empty if it has."""

    application: str
    backup: float
    time: float
    problem: str = ""


@dataclass(frozen=True)
class Status:
    """`saved` is the time of the last backup whose part this machine has completed, 0 before the first.

    `due` is that of the oldest one that it owes, or else of the next. `failure` is why the last attempt failed, and
    `failed` when; `running` is true during an attempt. `volumes` has the time of each volume's last copy by its name,
    and `omitted` why a volume of this machine is in none.
    """

    saved: float = 0
    due: float = 0
    running: bool = False
    failure: str = ""
    failed: float = 0
    volumes: dict[str, float] = field(default_factory=dict)
    omitted: dict[str, str] = field(default_factory=dict)
    rehearsals: tuple[Rehearsal, ...] = ()
