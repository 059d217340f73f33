"""Where an environment keeps the digests of its applications' tags."""

from __future__ import annotations

from core.environment.context import EnvironmentContext
from core.model.ports.connections import Unit
from core.workloads.versions.pins import Pins
from core.workloads.versions.records import VersionRecord


def pins_of(context: EnvironmentContext, unit: Unit) -> Pins:
    """A runtime knows the images of a bundle only by their tags."""
    return Pins(None if context.artifacts.bundle else VersionRecord(context.store, context.name, unit))
