"""The role that each action needs on a server, and whether somebody has it."""

from __future__ import annotations

from collections.abc import Iterator
from fnmatch import fnmatchcase

from core.actions import COMPONENT_ACTIONS
from core.actions.declared import ROLLBACKS
from core.api.access import COUNT_ACTIONS, ROLES, Identity, Permission, Role

ACTION_ROLES: dict[str, Role] = {
    "view": "view",
    **dict.fromkeys((*COMPONENT_ACTIONS, *COUNT_ACTIONS, "cancel", "maintain", "run-job"), "operate"),
    **dict.fromkeys(("plan", "deploy", "approve", "run", *ROLLBACKS), "change"),
    **dict.fromkeys(("destroy", "abandon", "read-only", "rotate", "restore", "export", "ssh", "emergency"), "own"),
    "drop-any-draft": "own",
}
"""All that can be done with an environment, and the role that it needs."""

_IMPLIED = {"plan": ("view",), "deploy": ("view", "plan"), "approve": ("view",)}
"""A plan shows the document, and a deployment begins with a plan."""


def is_allowed(identity: Identity, action: str, environment: str, target: str = "") -> bool:
    """Whether an action is allowed in the environment, or on its "COMPONENT[/PART]"."""
    # A roll-back takes along the applications that share a file.
    permissions = permissions_in(identity, environment, "" if action in ROLLBACKS else target.partition("/")[0])
    return identity.administrator or any(_allows(permission, action) for permission in permissions)


def describe_need(identity: Identity, action: str, environment: str, target: str = "") -> str:
    """What an identity lacks for an action that it is not allowed: the role, or the action among its single ones."""
    role = ACTION_ROLES[action]
    permissions = permissions_in(identity, environment, "" if action in ROLLBACKS else target.partition("/")[0])
    has_role = any(ROLES.index(permission.role) >= ROLES.index(role) for permission in permissions)
    return f"it needs a permission for the action {action}" if has_role else f"it needs the role {role}"


def permissions_in(identity: Identity, environment: str, component: str = "") -> Iterator[Permission]:
    """The permissions for a whole environment, and those for this component of it."""
    for permission in identity.permissions:
        places = (pattern.partition("/") for pattern in permission.environments)
        if any(
            fnmatchcase(environment, pattern) and (not part or (component and fnmatchcase(component, part)))
            for pattern, _, part in places
        ):
            yield permission


def _allows(permission: Permission, action: str) -> bool:
    if ROLES.index(permission.role) < ROLES.index(ACTION_ROLES[action]):
        return False
    return not permission.actions or any(action in (name, *_IMPLIED.get(name, ())) for name in permission.actions)
