"""etcdctl's commands for access control."""

from __future__ import annotations

from collections.abc import Callable
from typing import get_args

from core.simulator.etcd.access import ROOT, EtcdAccess, Kind, Permission
from core.simulator.etcd.etcdctl.client import EtcdClient
from core.simulator.etcd.etcdctl.options import UsageError
from core.simulator.etcd.etcdctl.printing import Result, document
from core.simulator.etcd.keys import Range, after_prefix


def users(client: EtcdClient) -> Result:
    """`user list`."""
    etcd_cluster, member = client.administer()
    names = sorted(etcd_cluster.access.users)
    return Result("\n".join(names), document(etcd_cluster, member, users=names))


def user(client: EtcdClient, name: str) -> Result:
    """`user get NAME`."""
    etcd_cluster, member = client.administer()
    roles = sorted(etcd_cluster.access.user(name))
    return Result(f"User: {name}\nRoles: {' '.join(roles)}", document(etcd_cluster, member, roles=roles))


def add_user(client: EtcdClient, name: str) -> Result:
    """`user add NAME --no-password`."""
    if not client.options.is_set("no-password"):
        raise UsageError("gondolier simulator: users are identified by certificates: use --no-password")
    return _change_access(client, f"User {name} created", lambda access: access.add_user(name))


def grant_role(client: EtcdClient, name: str, role: str) -> Result:
    """`user grant-role NAME ROLE`."""
    return _change_access(
        client, f"Role {role} is granted to user {name}", lambda access: access.grant_role(name, role)
    )


def roles(client: EtcdClient) -> Result:
    """`role list`."""
    etcd_cluster, member = client.administer()
    names = sorted(etcd_cluster.access.roles)
    return Result("\n".join(names), document(etcd_cluster, member, roles=names))


def role(client: EtcdClient, name: str) -> Result:
    """`role get NAME`."""
    etcd_cluster, member = client.administer()
    granted = etcd_cluster.access.role(name)
    lines = [f"Role {name}"]
    for title, kind in (("KV Read:", "read"), ("KV Write:", "write")):
        ranges = [permission.keys for permission in granted if permission.kind in (kind, "readwrite")]
        open_ended = ["\t[, <open ended>"] if name == ROOT and not granted else []
        lines += [title, *open_ended, *map(_range_line, ranges)]
    permissions = [{"permType": _NUMBERS[permission.kind], "key": permission.keys.start} for permission in granted]
    return Result("\n".join(lines), document(etcd_cluster, member, perm=permissions))


_NUMBERS: dict[Kind, int] = {"read": 0, "write": 1, "readwrite": 2}


def add_role(client: EtcdClient, name: str) -> Result:
    """`role add NAME`."""
    return _change_access(client, f"Role {name} created", lambda access: access.add_role(name))


def grant_permission(client: EtcdClient, name: str, kind: str, key: str, end: str = "") -> Result:
    """`role grant-permission [--prefix] ROLE KIND KEY [END]`."""
    permission_kind: Kind | None = next((candidate for candidate in get_args(Kind) if candidate == kind), None)
    if permission_kind is None:
        raise UsageError(f"invalid permission type: {kind}", 128)
    keys = Range(key, end) if end else Range.of(key, prefix=client.options.is_set("prefix"))
    permission = Permission(permission_kind, keys)
    return _change_access(client, f"Role {name} updated", lambda access: access.grant(name, permission))


def enable(client: EtcdClient) -> Result:
    """`auth enable`."""
    return _change_access(client, "Authentication Enabled", lambda access: access.enable())


def disable(client: EtcdClient) -> Result:
    """`auth disable`."""
    return _change_access(client, "Authentication Disabled", lambda access: access.disable())


def status(client: EtcdClient) -> Result:
    """`auth status`."""
    etcd_cluster, member = client.administer()
    access = etcd_cluster.access
    text = f"Authentication Status: {str(access.enabled).lower()}\nAuthRevision: {access.revision}"
    return Result(text, document(etcd_cluster, member, enabled=access.enabled, authRevision=access.revision))


def _change_access(client: EtcdClient, text: str, change: Callable[[EtcdAccess], None]) -> Result:
    etcd_cluster, member = client.administer()
    change(etcd_cluster.access)
    etcd_cluster.notify()
    return Result(text, document(etcd_cluster, member))


def _range_line(keys: Range) -> str:
    if not keys.end:
        return f"\t{keys.start}"
    prefix = f" (prefix {keys.start})" if keys.start and after_prefix(keys.start) == keys.end else ""
    return f"\t[{keys.start}, <open ended>{prefix}" if keys.end == "\0" else f"\t[{keys.start}, {keys.end}){prefix}"
