"""A worker that is added later gets no program over the uplink."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from core.store.store import Store
from tests.simulator.home import document
from tests.simulator.lab import Lab

DOCUMENT = document(workers=1, gateways=1, replicas=1)


async def test_a_later_machine_fetches_every_program_from_a_peer(home: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    # Simulated programs are so small that they would simply be uploaded.
    monkeypatch.setattr("core.machines.transfer.installing.SMALL", 0)
    with Store(home) as store:
        lab = Lab(home, store)
        outcome = await lab.act("alpha", "scale-workers-up")
        assert outcome.good, outcome.message
        ways = re.findall(r": (uploaded|fetched) (\S+)", "\n".join(lab.report.texts))
        assert {way for way, _ in ways} == {"fetched"}
        assert {"/usr/local/bin/kubelet", "/usr/local/bin/containerd"} <= {path for _, path in ways}
        assert [(step["id"], step["trouble"], step["changes"]) for step in await lab.plan()] == []
