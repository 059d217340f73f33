"""Namespaces and claims (kubernetes/pkg/printers/internalversion: printPersistentVolumeClaim)."""

from __future__ import annotations

from dataclasses import replace

from core.agent.common.quantities import parse_quantity
from core.api.tables import Health, LiveRow
from core.kube.rows import ClaimRow, NamespaceRow
from core.kube.tables.columns import AGE, LABELS, NAME, NAMESPACE, joined, text

_MODES = {"ReadWriteOnce": "RWO", "ReadOnlyMany": "ROX", "ReadWriteMany": "RWX", "ReadWriteOncePod": "RWOP"}
_CLAIMS: dict[str, Health] = {"Bound": "good", "Pending": "busy", "Lost": "bad"}


def namespace_health(row: NamespaceRow) -> Health:
    """A terminating namespace is in progress."""
    return "good" if row.status.phase == "Active" else "busy"


def claim_health(row: ClaimRow) -> Health:
    """A claim is healthy once it is bound to a volume."""
    return _CLAIMS.get(row.status.phase, "unknown")


def _capacity(claim: ClaimRow) -> str:
    return str(claim.status.capacity.get("storage", ""))


def _bytes(live: LiveRow, now: float) -> float | None:
    return parse_quantity(capacity) if (capacity := _capacity(live.row)) else None


NAMESPACES = (NAME, text("STATUS", lambda row: str(row.status.phase)), AGE, LABELS)

CLAIMS = (
    NAMESPACE,
    NAME,
    text("STATUS", lambda row: str(row.status.phase)),
    text("VOLUME", lambda row: str(row.spec.volume_name)),
    replace(
        text("CAPACITY", _capacity), sort=lambda live: (not _capacity(live.row), _bytes(live, 0) or 0), amount=_bytes
    ),
    text("ACCESS MODES", lambda row: joined(_MODES.get(mode, mode) for mode in row.status.access_modes)),
    text("STORAGECLASS", lambda row: str(row.spec.storage_class_name)),
    AGE,
    text("VOLUMEMODE", lambda row: str(row.spec.volume_mode), wide=True),
)
