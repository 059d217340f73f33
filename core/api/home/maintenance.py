"""The interface for regular maintenance and key rotation."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Protocol

from core.api.home.foreground import Outcome
from core.api.home.printer import Printer

if TYPE_CHECKING:
    from core.store.buckets.path import Location


@dataclass(frozen=True, slots=True)
class Retention:
    """How many snapshots of etcd are kept, and for how many days."""

    count: int = 14
    days: float = 60


@dataclass(frozen=True, slots=True)
class Destination:
    """Where regular backups go, and whether they hold the data of volumes."""

    directory: Location
    passphrase: str = field(repr=False)
    volumes: bool = True


class MaintenanceApi(Protocol):
    """Keeps deployed environments healthy without changing their documents.

    Raises (every method):
        Refusal: another run is active, or the environment was never deployed.
    """

    async def maintain(
        self, environment: str, printer: Printer, keep: Retention, destination: Destination | None = None
    ) -> Outcome:
        """Take snapshots, renew certificates, write a backup and check all conditions; asks for no passphrase."""
        ...

    async def rotate(self, environment: str, cluster: str, keys: str, printer: Printer) -> Outcome:
        """Replace the "authorities" or the "encryption-key" of a cluster, "" for all clusters."""
        ...
