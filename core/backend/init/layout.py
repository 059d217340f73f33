"""Decides how many machines get each role."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from core.model.schema.role import Role
from core.support.spelling import counted


@dataclass(frozen=True, slots=True)
class Layout:
    """The sizes of a cluster's groups. The control planes do the work of an empty group."""

    control_planes: int
    workers: int
    gateways: int

    @classmethod
    def of(cls, machines: int) -> Layout:
        """Divide a number of machines among the roles.

        A redundant API comes first, then workers; gateways get their own machines once there are enough for two.
        """
        control_planes, gateways = 3 if machines >= 3 else 1, 2 if machines >= 7 else 0
        return cls(control_planes, machines - control_planes - gateways, gateways)

    @classmethod
    def with_roles(cls, roles: Sequence[str | None]) -> Layout:
        return cls(*map(roles.count, ("control-plane", "worker", "gateway")))

    @property
    def roles(self) -> list[Role]:
        """The group of each machine, in order."""
        counts: dict[Role, int] = {
            "control-plane": self.control_planes,
            "worker": self.workers,
            "gateway": self.gateways,
        }
        return [role for role, count in counts.items() for _ in range(count)]

    @property
    def public_role(self) -> str:
        """The group that users connect to."""
        return "gateway" if self.gateways else "control-plane"

    def fields(self, of_workers: dict[str, Any], of_others: dict[str, Any]) -> dict[str, Any]:
        """The document's fields for the cluster's groups, each extended by the given fields.

        A single worker is declared as a pool, so that it does not get all pods.
        """
        workers: dict[str, Any] = {"workers": {"count": self.workers, **of_workers}}
        if self.workers == 1:
            workers = {"workers": {"count": 0}, "pools": [{"name": "extra", "count": 1, **of_workers}]}
        return {
            "control_plane": {"count": self.control_planes, **of_others},
            **workers,
            "gateways": {"count": self.gateways, **of_others},
        }

    def __str__(self) -> str:
        counts = {"control plane": self.control_planes, "worker": self.workers, "gateway": self.gateways}
        groups = ", ".join(counted(count, noun) for noun, count in counts.items() if count)
        if self.workers < 2 and not self.gateways:
            groups = f"{counted(self.control_planes, 'machine')} with every role{', 1 worker' * self.workers}"
        if self.control_planes == 1:
            return f"{groups}; it takes three machines to survive the loss of one"
        return f"{groups}; the cluster survives the loss of any one machine"
