"""What a rehearsal is asked, and the commands and input with which a machine runs it.

The input is a line with the job, then each volume's tar archive in frames, then empty lines for as long as the sender
lives.
"""

from __future__ import annotations

import json
import shlex
from collections.abc import Collection
from dataclasses import asdict, dataclass, field

from core.agent.common.records import JSON, from_fields
from core.agent.rehearsals.result import Rehearsal

NAME = "gondolier-rehearsal"
UNIT, RUNTIME = f"{NAME}.service", f"/run/{NAME}"
CLEANUP = f"{RUNTIME}/cleanup.sh"
SIGN_OF_LIFE, END_OF_ARCHIVE = b"\n", b"0\n"
BUSY = 75
"""The exit status if the machine is in another rehearsal."""

_PROPERTIES = (
    *("Delegate=yes", "KillSignal=SIGKILL", "RuntimeMaxSec=12h", "TimeoutStopSec=1h"),
    *(f"RuntimeDirectory={NAME}", "RuntimeDirectoryMode=0700", f"ExecStopPost=-/bin/sh {CLEANUP}"),
    *("CPUWeight=20", "IOWeight=20", "OOMScoreAdjust=900", "OOMPolicy=continue", "MemorySwapMax=0"),
)
"""systemd ends every process of the unit and then runs `ExecStopPost`, however the program has ended (systemd.service).

The mounts and the network go with the last process.
"""


class Obstacle(OSError):
    """Why an application cannot be tried here and now."""


class Unsupported(Obstacle):
    """Why an application can never be tried, which says nothing about its backup."""


@dataclass(frozen=True)
class Data:
    """A volume that the backup has, with its live directory on this machine; `size` is that of the saved data."""

    kind: str
    name: str
    directory: str
    size: int


@dataclass(frozen=True)
class Container:
    """A live container, and the names of its saved `volumes`; one without any only runs beside the others.

    `declared` has its probes and ports as in a pod, the names of its `secrets`, and the `files` of a Docker host.
    """

    name: str
    id: str
    volumes: tuple[str, ...] = ()
    declared: JSON = field(default_factory=dict)


@dataclass(frozen=True)
class Job:
    """The containers that start together, and the `address` that they have in production."""

    backup: float
    address: str
    containers: tuple[Container, ...]
    volumes: tuple[Data, ...]

    @property
    def judged(self) -> list[Container]:
        return [container for container in self.containers if container.volumes]

    def ended_by(self, problem: str, time: float, *, skipped: bool = False) -> list[Rehearsal]:
        """The same result for all of its applications."""
        return [Rehearsal(each.name, self.backup, time, problem, skipped, each.volumes) for each in self.judged]

    def without_data(self, saved: Collection[Data], live: Collection[Data], time: float) -> list[Rehearsal]:
        """The results if a start would show nothing, given the volumes that have data in the backup, and now."""
        if lost := [data.name for data in live if data not in saved]:
            return self.ended_by(f"volume {', '.join(lost)} has data, but is empty in the backup", time)
        return [] if saved else self.ended_by("its volumes are empty, in the backup and now", time, skipped=True)


@dataclass(frozen=True)
class Question:
    """Which applications use these volumes? A Docker host is told its declared `applications`, by their names.

    `unsaved` are the host paths that are data, but not in the backup.
    """

    backup: float
    machine: str
    volumes: tuple[Data, ...]
    unsaved: tuple[str, ...] = ()
    applications: dict[str, JSON] | None = None


@dataclass(frozen=True)
class Survey:
    """The jobs that a machine can run, and the results that are known without one."""

    jobs: tuple[Job, ...]
    results: tuple[Rehearsal, ...]


def job_command(agent: str) -> str:
    """Runs a `Job`, prints its results, and ends when nothing of it is left. It waits a minute for an earlier one.

    `agent` is the command that starts the agent.
    """
    options = ("--quiet", "--pipe", "--wait", "--collect", f"--unit={UNIT}", "--description=Gondolier: a rehearsal")
    namespaces = ("unshare", "--net", "--ipc", "--mount", "--propagation=slave")
    words = ("systemd-run", *options, *(f"--property={each}" for each in _PROPERTIES), *namespaces)
    return (
        "# Rehearses a restore.\ntries=120\n"
        f'while [ "$(systemctl show --property=LoadState --value {UNIT})" = loaded ]; do\n'
        f"    [ $((tries -= 1)) -gt 0 ] || exit {BUSY}\n    sleep 0.5\ndone\nexec {shlex.join(words)} {agent} rehearse"
    )


def opening(order: Question | Job) -> bytes:
    """The beginning of a command's input."""
    return f"{json.dumps(asdict(order))}\n".encode()


def frame(chunk: bytes) -> bytes:
    """A piece of an archive, which must not be empty."""
    return b"%d\n%b" % (len(chunk), chunk)


def explain(status: int, errors: str) -> str:
    """Why one of the two commands has failed."""
    if status == BUSY:
        return "another rehearsal is running on the machine"
    return errors.strip().rpartition("\n")[2] or f"the rehearsal was ended on the machine, with status {status}"


def read_question(fields: JSON) -> Question:
    return from_fields(Question, fields | {"volumes": [Data(**each) for each in fields["volumes"]]})


def read_job(fields: JSON) -> Job:
    containers = [from_fields(Container, each) for each in fields["containers"]]
    return from_fields(
        Job, fields | {"containers": containers, "volumes": [Data(**each) for each in fields["volumes"]]}
    )


def read_results(rows: list[JSON]) -> list[Rehearsal]:
    return [from_fields(Rehearsal, row) for row in rows]


def read_survey(fields: JSON) -> Survey:
    return Survey(tuple(map(read_job, fields["jobs"])), tuple(read_results(fields["results"])))
