"""Makes a cluster's certificates due for renewal."""

from __future__ import annotations

from datetime import timedelta

import pytest

from core.cluster.spec import pki
from tests.simulator.admin_lab import AdminLab


async def make_due(lab: AdminLab, monkeypatch: pytest.MonkeyPatch) -> None:
    with monkeypatch.context() as patched:
        patched.setattr(pki, "LEAF_LIFE", timedelta(days=80))
        await lab.expire()
