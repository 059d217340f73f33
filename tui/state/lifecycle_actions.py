"""The console's actions that back up, maintain and move environments; each is a command of the command line."""

from __future__ import annotations

from core.actions import Action, Selection, Subject, action, guardrails

_DEPLOY = action("deploy")


def _require_deployed(selection: Selection) -> str | None:
    if not selection.environment.deployed:
        return f"environment {selection.environment.environment} has not been deployed yet: deploy it first"
    return None


def _require_idle(selection: Selection) -> str | None:
    return _require_deployed(selection) or _DEPLOY.guard(selection)


def _require_deployable(selection: Selection) -> str | None:
    """Why the selection cannot be deployed, or None.

    The backend applies the guardrails about `deploy` to every action that deploys a cluster again.
    """
    return guardrails.refusal(_DEPLOY, selection) or _DEPLOY.guard(selection)


def _require_rotatable(selection: Selection) -> str | None:
    return _require_deployed(selection) or _require_deployable(selection)


def _require_server(selection: Selection) -> str | None:
    environment = selection.environment
    return None if environment.server else f"environment {environment.environment} is not on a server"


_ENVIRONMENT: frozenset[Subject] = frozenset({"environment"})
_CLUSTER: frozenset[Subject] = frozenset({"cluster"})

LIFECYCLE_ACTIONS: tuple[Action, ...] = (
    Action("backup", "Back up", _ENVIRONMENT, "none", _require_idle),
    # In a read-only environment, it only takes snapshots and checks.
    Action("maintain", "Maintain", _ENVIRONMENT, "none", _require_idle),
    Action("export", "Export with its keys", _ENVIRONMENT, "none", _DEPLOY.guard),
    Action("move", "Move to or from the server", _ENVIRONMENT, "changes", _DEPLOY.guard),
    Action("send", "Send a secret to the server", _ENVIRONMENT, "changes", _require_server),
    Action("kubeconfig", "Save the kubeconfig", _CLUSTER, "none", _require_deployed),
    Action("rotate-authorities", "Rotate the certificate authorities", _CLUSTER, "changes", _require_rotatable),
    Action("rotate-encryption-key", "Rotate the encryption key", _CLUSTER, "changes", _require_rotatable),
    Action("recover", "Recover etcd from a lost quorum", _CLUSTER, "destroys", _require_deployable),
)

COMMAND_LINES = {
    "backup": "gondolier backup {environment} FILE",
    "maintain": "gondolier maintain {environment}",
    "export": "gondolier export {environment} FILE",
    "move": "gondolier move {environment} server|home",
    "send": "gondolier send {environment} NAME",
    "kubeconfig": "gondolier kubeconfig {environment}/{place}",
    "rotate-authorities": "gondolier rotate {environment}/{place} authorities",
    "rotate-encryption-key": "gondolier rotate {environment}/{place} encryption-key",
    "recover": "gondolier recover {environment}/{place}",
}

SERVER_ACTIONS = {
    **dict.fromkeys(("backup", "export", "move"), "export"),
    **dict.fromkeys(("rotate-authorities", "rotate-encryption-key"), "rotate"),
    "maintain": "maintain",
    "send": "deploy",
    "recover": "restore",
}
"""For each of these actions, the action that a server must allow."""
