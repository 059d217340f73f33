"""The interfaces for regular care, key rotation and the trash."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path


@dataclass(frozen=True, slots=True)
class Retention:
    """How many snapshots of etcd are kept, and for how many days."""

    count: int = 14
    days: float = 60


@dataclass(frozen=True, slots=True)
class Destination:
    """Where regular backups go, and whether they hold the data of volumes."""

    directory: Path
    passphrase: str = field(repr=False)
    volumes: bool = False
