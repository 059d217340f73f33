"""etcd's access control: the network daemons, whose key is on every machine, can access only the network's data.

etcd uses the common name of a client certificate as the user (etcd.io, "Role-based access control"). Without access
control, anybody with access to a worker could read and change the cluster's entire state.
"""

from __future__ import annotations

import asyncio
import json
from collections.abc import Sequence

from core.cluster.context import ETCD_STARTED, ClusterContext
from core.cluster.daemons.etcd import etcdctl
from core.cluster.spec.certificates import ETCD_API, ETCD_NETWORK, ETCD_OPERATOR
from core.engine.step import Change, Report, Step
from core.machines.ssh.connection import Connection
from core.model.phases import Phase
from core.support.errors import Transient

_ROOT_ROLE = "root"
"""etcd's built-in role with all permissions; access control cannot be enabled without it."""


def access_control_step(context: ClusterContext, prefix: str) -> Step:
    """Create etcd's users and roles, and enable access control; the network's keys begin with `prefix`."""

    async def probe() -> Sequence[Change]:
        if not context.api_exists:
            return [
                Change("create", "etcd access control", after=f"user {ETCD_NETWORK} limited to {prefix or 'no key'}")
            ]
        try:
            missing = await context.ask_voter(lambda voter: _missing_commands(voter, prefix))
        except Transient as trouble:
            return [Change("wait", "etcd access control", after=trouble.what)]
        return [Change("create", f"etcd {command}") for command in missing]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        voter = await context.voter()
        missing = await _missing_commands(voter, prefix)
        # etcd answers, and it stores nothing before access control is on: from here on, never bootstrap it again.
        context.store.values.set(context.environment, context.name, ETCD_STARTED, True)
        for command in missing:
            await etcdctl(voter, command)
        report(f"etcd: access control enabled; user {ETCD_NETWORK} is limited to {prefix or 'no key'}")

    return context.step(Phase.ETCD_ACCESS, "etcd's access control", probe, apply)


_GRANTS = ((ETCD_OPERATOR, _ROOT_ROLE), (ETCD_API, _ROOT_ROLE), (ETCD_NETWORK, ETCD_NETWORK))
"""Users and their roles."""


async def _missing_commands(voter: Connection, prefix: str) -> list[str]:
    """The etcdctl commands that are still to be run; `auth enable` comes last."""
    outputs = await asyncio.gather(
        *(etcdctl(voter, f"{query} -w json") for query in ("user list", "role list", "auth status"))
    )
    users, roles, status = (json.loads(text) for text in outputs)
    known_users, known_roles = users.get("users") or [], roles.get("roles") or []
    commands = [f"user add {user} --no-password" for user, _ in _GRANTS if user not in known_users]
    commands += [f"role add {role}" for role in (_ROOT_ROLE, ETCD_NETWORK) if role not in known_roles]
    grants = await asyncio.gather(
        _permission_grants(voter, known_roles, prefix),
        *(_role_grants(voter, known_users, *grant) for grant in _GRANTS),
    )
    commands += [command for missing in grants for command in missing]
    return commands if status.get("enabled") else [*commands, "auth enable"]


async def _role_grants(voter: Connection, known_users: Sequence[str], user: str, role: str) -> list[str]:
    if user in known_users:
        roles: list[str] = json.loads(await etcdctl(voter, f"user get {user} -w json")).get("roles") or []
        if role in roles:
            return []
    return [f"user grant-role {user} {role}"]


async def _permission_grants(voter: Connection, known_roles: Sequence[str], prefix: str) -> list[str]:
    # To etcd, the empty prefix means all keys.
    if not prefix or (ETCD_NETWORK in known_roles and await _has_permission(voter, prefix)):
        return []
    return [f"role grant-permission {ETCD_NETWORK} --prefix=true readwrite {prefix}"]


async def _has_permission(voter: Connection, prefix: str) -> bool:
    text = await etcdctl(voter, f"role get {ETCD_NETWORK}")
    return f"[{prefix}," in text or f"prefix {prefix}" in text
