"""The real console's questions say what its runs and drains do."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.simulator.console import after, console_of
from tests.simulator.home import Home, document
from tests.simulator.lab import deployed

pytestmark = pytest.mark.timeout(600)

_BUDGET = """\
  - kind: KubernetesManifest
    name: budget
    cluster: alpha
    manifests:
      - apiVersion: policy/v1
        kind: PodDisruptionBudget
        metadata: {name: held}
        spec: {minAvailable: 1, selector: {matchExpressions: [{key: id, operator: Exists}]}}
"""


@pytest.fixture
def home(tmp_path: Path) -> Iterator[Home]:
    with deployed(tmp_path / "home", document(workers=1, replicas=1) + _BUDGET):
        yield Home(tmp_path / "home")


async def test_a_plan_leaves_no_draft_and_a_draft_outlives_a_scaling(home: Home) -> None:
    async with console_of(home) as guide:
        documents = guide.app.main.shared.backend().documents
        await guide.act("upgrade", "U")
        await after(guide, "next minor version", "end", "enter")
        await after(guide, "nothing has been changed yet", "escape")
        assert (await documents.state("lab")).draft is None
        await documents.save((await documents.state("lab")).text.replace('"1.36"', '"1.37"'))
        await guide.select("lab", "alpha", "web")
        await guide.act("scale-pod-up", "plus")
        await after(guide, "y Add a replica", "y")
        await guide.see("the scaling", "Deployment 2", "succeeded")
        await guide.act("deploy", "D")
        await guide.see("the question", "→ 1.37", "merged with version 2", "▸ n Cancel", "y Deploy")
        await guide.press("y")
        await guide.see("the upgrade", "Deployment 3", "succeeded")
        state = await documents.state("lab")
    assert state.draft is None and "1.37" in state.text and "replicas: 2" in state.text


async def test_a_drain_warns_of_a_budget_and_is_cancelled(home: Home) -> None:
    async with console_of(home) as guide:
        await guide.select("lab", "alpha", "workers", "kube-2")
        await guide.see("what the node's death would stop", "stays down")
        await guide.act("drain", "X")
        await guide.see("the warnings", "no other node can run it: web", "the budget held allows no eviction")
        await guide.press("tab", "enter")
        await after(guide, "cannot be evicted yet", "K")
        await after(guide, "cancel it?", "y")
        await guide.see("its end", "cancelled; what it has done so far stays")
    assert home.json("journal")[0]["result"] == "cancelled"
