"""etcd's own access control: users, roles, and the ranges of keys that a role may read and write."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Literal

from core.simulator.etcd import errors
from core.simulator.etcd.errors import EtcdError
from core.simulator.etcd.keys import Range

ROOT = "root"
"""The name of the user and of the role with full access."""

Kind = Literal["read", "write", "readwrite"]


@dataclass(frozen=True, slots=True)
class Permission:
    """A role's permission for a range of keys."""

    kind: Kind
    keys: Range

    def allows(self, keys: Range, *, write: bool) -> bool:
        """Whether it allows reading, or writing, all of these keys."""
        return self.kind in ("readwrite", "write" if write else "read") and self.keys.covers(keys)


@dataclass(slots=True)
class EtcdAccess:
    """Users, roles and permissions, checked only while `enabled`; `revision` counts changes."""

    enabled: bool = False
    revision: int = 1
    users: dict[str, set[str]] = field(default_factory=dict)
    roles: dict[str, list[Permission]] = field(default_factory=dict)

    def add_user(self, name: str) -> None:
        """Add a user. Raises `EtcdError` if the name exists."""
        if name in self.users:
            raise EtcdError(errors.USER_EXISTS)
        self.users[name] = set()
        self.revision += 1

    def add_role(self, name: str) -> None:
        """Add a role. Raises `EtcdError` if the name exists."""
        if name in self.roles:
            raise EtcdError(errors.ROLE_EXISTS)
        self.roles[name] = []
        self.revision += 1

    def grant(self, role: str, permission: Permission) -> None:
        """Give a role a permission; it replaces an earlier one for the same keys."""
        remaining = [granted for granted in self.role(role) if granted.keys != permission.keys]
        self.roles[role] = [*remaining, permission]
        self.revision += 1

    def grant_role(self, user: str, role: str) -> None:
        """Give a user a role."""
        roles = self.user(user)
        self.role(role)
        roles.add(role)
        self.revision += 1

    def enable(self) -> None:
        """Enable access control. Raises `EtcdError` unless user root exists and has role root."""
        if ROOT not in self.users:
            raise EtcdError(errors.NO_ROOT_USER)
        if ROOT not in self.users[ROOT]:
            raise EtcdError(errors.NO_ROOT_ROLE)
        self.enabled = True

    def disable(self) -> None:
        """Disable access control."""
        self.enabled = False
        self.revision += 1

    def user(self, name: str) -> set[str]:
        """A user's roles. Raises `EtcdError` if the user does not exist."""
        if name not in self.users:
            raise EtcdError(errors.USER_NOT_FOUND)
        return self.users[name]

    def role(self, name: str) -> list[Permission]:
        """A role's permissions. Raises `EtcdError` if the role does not exist."""
        if name not in self.roles:
            raise EtcdError(errors.ROLE_NOT_FOUND)
        return self.roles[name]

    def require_administrator(self, user: str) -> None:
        """Raises `EtcdError` unless the user may change members, users and roles."""
        if self.enabled and ROOT not in self.users.get(user, ()):
            raise EtcdError(errors.PERMISSION_DENIED)

    def require(self, user: str, keys: Range, *, write: bool) -> None:
        """Raises `EtcdError` unless the user may read, or write, all of these keys."""
        roles = self.users.get(user, set())
        if not self.enabled or ROOT in roles:
            return
        permissions = (permission for role in roles for permission in self.roles.get(role, ()))
        if not any(permission.allows(keys, write=write) for permission in permissions):
            raise EtcdError(errors.PERMISSION_DENIED)
