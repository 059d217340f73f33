"""What deployments tell the service that writes scheduled backups, and the names that both use."""

from __future__ import annotations

import json
from collections.abc import Iterable
from dataclasses import dataclass, field

from core.agent.common.records import JSON, from_fields

NAME = "gondolier-backup"
FOLDER = f"/var/lib/{NAME}"
SETTINGS, STATUS = "/etc/gondolier/backup.json", f"{FOLDER}/status.json"
"""Only root may read the settings. The status has no secret."""

REQUEST = f"{FOLDER}/request"
"""A file with a time in whole seconds since the epoch: the machine writes its part of a backup of that time at once."""

BARRIER = f"/api/v1/namespaces/kube-system/configmaps/{NAME}"
"""Nodes agree there on the moment at which they freeze replicas."""

ANNOTATION = "gondolier.io/backup"
"""A node has its status there, too."""

RUN_MARK, RUN_MARK_SECONDS = f"{FOLDER}/run", 300
"""A file that a run touches again and again, and for how long that counts: it has to outlast a reboot."""

PROGRAMS = f"/usr/local/lib/{NAME}"
RESTIC = f"{PROGRAMS}/restic"
"""Not on the PATH, where the machine's owner may have a restic for other backups."""


@dataclass(frozen=True)
class Repository:
    """One component's restic repository. `variables` are restic's, for the store; `ca` is PEM, or empty."""

    url: str
    password: str = field(repr=False)
    variables: dict[str, str] = field(default_factory=dict, repr=False)
    ca: str = ""


@dataclass(frozen=True)
class BackupSettings:
    """`identity` is the environment's id. `schedule` and `rehearse` are cron's five fields, in UTC; "" is never.

    `role` says where the machine's data is: a `control-plane` has etcd, and may have claims like any other `node`.
    `host_paths` are the declared ones that applications write to, by their names as volumes. `claims` are the names
    of the Docker volumes that applications declare.
    `machines` are all of the component that run the service. `applications` are those of a Docker host, for rehearsals.
    `anonymous` has, by name, why each of the machine's anonymous volumes is in no backup.
    `exemptions` are the document's.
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
    claims: tuple[str, ...] = ()
    machines: tuple[str, ...] = ()
    applications: dict[str, JSON] | None = field(default=None, repr=False)
    anonymous: dict[str, str] = field(default_factory=dict)
    exemptions: tuple[str, ...] = ()


def is_exempt(path: str, exemptions: Iterable[str]) -> bool:
    """Whether backups may lack a volume; an exemption may also name its namespace or its component."""
    return any(f"{path}/".startswith(f"{exemption}/") for exemption in exemptions)


def decode_settings(text: str) -> BackupSettings:
    fields = json.loads(text)
    return from_fields(BackupSettings, fields | {"repository": from_fields(Repository, fields["repository"])})
