"""The error of a node that does not become ready names the journal that has the cause."""

from __future__ import annotations

from unittest.mock import AsyncMock, Mock

import pytest

from core.cluster.nodes import readiness
from core.support.errors import Trouble


@pytest.mark.parametrize(("ready", "unit"), [("False", "kubelet"), ("True", "kube-controller-manager")])
async def test_the_advice_names_the_daemon_that_is_waited_for(
    monkeypatch: pytest.MonkeyPatch, ready: str, unit: str
) -> None:
    monkeypatch.setattr(readiness, "READY_SECONDS", -1)
    live = {
        "spec": {"taints": [{"key": "node.kubernetes.io/not-ready", "effect": "NoSchedule"}]},
        "status": {"conditions": [{"type": "Ready", "status": ready}]},
    }
    context = Mock(api=AsyncMock(return_value=Mock(get=AsyncMock(return_value=live))))
    context.step = lambda phase, title, probe, apply, **options: Mock(apply=apply)
    with pytest.raises(Trouble, match=f"`journalctl -u {unit}`"):
        await readiness.ready_step(context, Mock(), relabels=False).apply([], Mock())
