"""A new machine's kubelet does not start over volumes whose loss is not recorded."""

from __future__ import annotations

from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest

from core.cluster.volumes import steps
from core.engine.step import Step
from core.model.phases import Phase
from core.support.errors import Trouble


async def test_a_loss_after_the_first_probe_holds_the_kubelet_back(monkeypatch: pytest.MonkeyPatch) -> None:
    lost, start = [SimpleNamespace(node="kube-2", title="claim default/ledger")], AsyncMock()
    monkeypatch.setattr(steps, "survey_volumes", AsyncMock(return_value=Mock(trees={"kube-2": {}})))
    monkeypatch.setattr(steps._ReplaceLost, "_lost", AsyncMock(side_effect=[[], lost, lost]))
    monkeypatch.setattr(steps._ReplaceLost, "_has_kubelet", AsyncMock(return_value=False))
    (context := Mock()).blueprint.layout.node.return_value = SimpleNamespace(name="kube-2")
    losses = steps._ReplaceLost(context, Mock())
    kubelet = losses.guarding(Step("alpha/kube-2/kubelet", "alpha", "kube-2", Phase.KUBELET, "", AsyncMock(), start))

    assert not await losses.probe() and await losses.probe()
    with pytest.raises(Trouble, match="lacks the data of claim default/ledger"):
        await kubelet.apply([], Mock())
    start.assert_not_called()
