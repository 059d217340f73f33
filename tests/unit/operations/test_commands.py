"""The equivalent command lines of operations."""

from __future__ import annotations

import pytest

from core.actions import LIVE_ACTIONS
from core.api.objects import ClusterRef, Target
from core.kube.tables.kinds import TYPED
from core.operations.commands import COMMANDS, command_line

_KINDS = {typed.kind.kind: typed.kind for typed in TYPED}
POD = Target(ClusterRef("lab", "alpha"), _KINDS["Pod"], "web-1", "default")


@pytest.mark.parametrize("action", [action.id for action in LIVE_ACTIONS if action.id in COMMANDS])
def test_missing_arguments_become_placeholders(action: str) -> None:
    assert "None" not in command_line(action, [POD])


def test_a_port_forward_names_both_ports() -> None:
    head = "kubectl --context=alpha -n default port-forward pod/web-1"
    assert command_line("forward", [POD]) == f"{head} :PORT"
    assert command_line("forward", [POD], {"remote": 80, "local": 8080}) == f"{head} 8080:80"
