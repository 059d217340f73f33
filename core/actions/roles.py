"""The role that each action needs on a server."""

from __future__ import annotations

from core.actions import COMPONENT_ACTIONS
from core.api.team.access import COUNT_ACTIONS, Role

ACTION_ROLES: dict[str, Role] = {
    "view": "view",
    **dict.fromkeys((*COMPONENT_ACTIONS, *COUNT_ACTIONS, "cancel", "maintain"), "operate"),
    **dict.fromkeys(("plan", "deploy", "approve"), "change"),
    **dict.fromkeys(("destroy", "abandon", "read-only", "rotate", "restore", "export", "ssh", "emergency"), "own"),
}
"""All that can be done with an environment, and the role that it needs."""
