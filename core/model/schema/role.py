"""The roles of machines."""

from __future__ import annotations

from typing import Literal

Role = Literal["control-plane", "worker", "gateway", "docker-host"]

EXTRA_ROLES: tuple[Role, ...] = ("worker", "gateway")
"""The roles that control planes can have besides their own."""


class HasRoles:
    """A machine with the `role` of its group, which never changes, and `extra_roles`, which come and go."""

    __slots__ = ()
    role: Role
    extra_roles: tuple[Role, ...]

    @property
    def roles(self) -> frozenset[Role]:
        return frozenset((self.role, *self.extra_roles))

    @property
    def role_names(self) -> str:
        """The machine's roles for display, its own role first."""
        return ", ".join((self.role, *self.extra_roles))

    @property
    def is_control_plane(self) -> bool:
        return "control-plane" in self.roles

    @property
    def runs_pods(self) -> bool:
        """Whether it is meant for the pods of applications."""
        return "worker" in self.roles

    @property
    def is_gateway(self) -> bool:
        return "gateway" in self.roles
