"""What deployments tell the service that writes scheduled backups, and the names that both use."""

from __future__ import annotations

from dataclasses import dataclass, field

NAME = "gondolier-backup"
FOLDER = f"/var/lib/{NAME}"
SETTINGS, STATUS = "/etc/gondolier/backup.json", f"{FOLDER}/status.json"
"""Only root may read the settings. The status has no secret."""

REQUEST = f"{FOLDER}/request"
"""A file with a time in whole seconds since the epoch: the machine writes its part of a backup of that time at once."""


@dataclass(frozen=True)
class Repository:
    """One component's restic repository. `variables` are restic's, for the store; `ca` is PEM, or empty."""

    url: str
    password: str = field(repr=False)
    variables: dict[str, str] = field(default_factory=dict, repr=False)
    ca: str = ""


@dataclass(frozen=True)
class Settings:
    """`identity` is the environment's id. `schedule` and `rehearse` are cron's five fields, in UTC; "" is never.

    `role` says where the machine's data is: a `control-plane` has etcd, and may have claims like any other `node`.
    `host_paths` are the declared ones that applications write to, by their names as volumes.
    """

    environment: str
    identity: str
    component: str
    machine: str
    role: str
    repository: Repository
    schedule: str
    keep: int
    days: int
    rehearse: str = ""
    host_paths: dict[str, str] = field(default_factory=dict)
