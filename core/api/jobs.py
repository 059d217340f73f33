"""The runs of applications' jobs, and the commands that users run in an application's image."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

RunState = Literal["running", "succeeded", "failed", "timed out"]


@dataclass(frozen=True, slots=True)
class JobRun:
    """One run of a job, whose `name` is unique in its component. Times are in seconds since the epoch.

    Its `cause` is "version", "schedule" or "hand". `detail` says why it has not started, or what has ended it.
    """

    name: str
    application: str
    job: str
    cause: str
    image: str
    state: RunState
    started: float
    ended: float | None = None
    exit_code: int | None = None
    detail: str = ""

    @property
    def is_command(self) -> bool:
        """Whether `gondolier run` has started it with a command; no declared job may have that name."""
        return self.job == "run"

    @property
    def has_failed(self) -> bool:
        return self.state in ("failed", "timed out")

    @property
    def outcome(self) -> str:
        """How it stands, after its name: "failed with exit code 2"."""
        code = f" with exit code {self.exit_code}" if self.state == "failed" and self.exit_code else ""
        state = "is running" if self.state == "running" else self.state
        return f"{state}{code} ({self.detail})" if self.detail else f"{state}{code}"


@dataclass(frozen=True, slots=True)
class JobRequest:
    """What to run in an application's image: a declared `job`, or else a command of one's own.

    Only such a command has an `entrypoint`, a `timeout` and input, from a terminal if it has `tty`.
    Without a `timeout`, it has that of a declared job.
    """

    job: str = ""
    command: tuple[str, ...] = ()
    entrypoint: tuple[str, ...] = ()
    timeout: int | None = None
    tty: bool = False
