"""Namespaces and persistent volume claims."""

from __future__ import annotations

from core.kube.rows.common import Metadata, Part


class Phase(Part, frozen=True):
    """A status that consists of a phase."""

    phase: str = ""


class NamespaceRow(Part, frozen=True):
    """A Namespace."""

    metadata: Metadata
    status: Phase = Phase()


class ClaimSpec(Part, frozen=True):
    """The specification of a claim; `volume_name` is set when it is bound."""

    volume_name: str = ""
    storage_class_name: str = ""
    volume_mode: str = ""


class ClaimStatus(Part, frozen=True):
    """The status of a claim."""

    phase: str = ""
    access_modes: tuple[str, ...] = ()
    capacity: dict[str, str] = {}


class ClaimRow(Part, frozen=True):
    """A PersistentVolumeClaim."""

    metadata: Metadata
    spec: ClaimSpec = ClaimSpec()
    status: ClaimStatus = ClaimStatus()
