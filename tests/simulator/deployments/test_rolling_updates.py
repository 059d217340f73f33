"""Nodes that serve are changed one after another. The tests build on each other."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest
import yaml

from core.kube.client.api import Cluster
from core.kube.operations.drain import cordon
from tests.simulator.home import document
from tests.simulator.lab import Lab, Lines, deployed, is_ready

TEXT = document(workers=3, gateways=2)
NODES = ["kube-1", "kube-2", "kube-3", "kube-4", "gateway-1", "gateway-2"]


def limited(pods: int) -> str:
    """The document with another setting of the kubelets."""
    return TEXT.replace("    network: calico", f"    network: calico\n    daemons: {{kubelet: {{maxPods: {pods}}}}}")


@pytest.fixture(scope="module")
def home(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    home = tmp_path_factory.mktemp("rolling")
    with deployed(home, TEXT.replace("1.36", "1.35")):
        yield home


def changed(texts: Sequence[str]) -> list[tuple[str, str]]:
    """What happened to which node: drained, its kubelet restarted, ready."""
    matches = re.findall(
        r"^(?:(draining) (\S+):|(\S+): (restarted) kubelet|node (\S+) is (ready))", "\n".join(texts), re.M
    )
    return [(groups[1] or groups[2] or groups[4], groups[0] or groups[3] or groups[5]) for groups in matches]


async def test_a_new_version_drains_and_changes_one_node_after_another(lab: Lab) -> None:
    outcome = await lab.deploy(TEXT)
    assert outcome.good, "\n".join([*lab.report.texts, outcome.message])
    events = ("draining", "restarted", "ready")
    assert changed(lab.report.texts) == [(node, event) for node in NODES for event in events]
    assert is_ready(await lab.component("alpha"))
    assert await lab.plan() == []


class Breaking(Lines):
    """A report that fills the disk of kube-3 as soon as kube-2 is ready again."""

    def __init__(self, lab: Lab) -> None:
        super().__init__()
        self._lab = lab

    def line(self, component: str, machine: str, level: str, text: str) -> None:
        super().line(component, machine, level, text)
        if text == "node kube-2 is ready":
            asyncio.run(self._lab.inject("disk-full", "kube-3"))


async def test_a_node_that_does_not_come_back_stops_the_rest_and_is_the_first_of_the_next_run(lab: Lab) -> None:
    await lab.backend.documents.apply(limited(100), "lab.yaml")
    report = Breaking(lab)
    outcome = await lab.backend.foreground.deploy("lab", report)
    assert not outcome.good
    assert "kube-3" in outcome.message
    assert changed(report.texts) == [(node, event) for node in NODES[:2] for event in ("restarted", "ready")]
    notes = {node.name: node.note for node in (await lab.component("alpha")).nodes if node.note}
    assert notes == {"kube-3": "its update has begun: deploy to finish it"}
    await lab.clear()
    assert (await lab.deploy()).good
    left = ["kube-3", "kube-4", "gateway-1", "gateway-2"]
    assert changed(lab.report.texts) == [(node, event) for node in left for event in ("restarted", "ready")]
    assert await lab.plan() == []


async def test_an_unreachable_node_blocks_no_other_and_a_manual_cordon_stays(lab: Lab) -> None:
    kubeconfig = yaml.safe_load(await lab.backend.kubeconfigs.text("lab", "alpha"))
    async with Cluster(kubeconfig) as cluster:
        assert await cordon(cluster, "kube-4")
    await lab.inject("connection-refused", "kube-2", duration=8)
    outcome = await lab.deploy(limited(90))
    assert outcome.good, outcome.message
    happened = [node for node, event in changed(lab.report.texts) if event == "restarted"]
    assert [node for node in happened if node != "kube-2"] == [node for node in NODES if node != "kube-2"]
    assert {node.name: node.note for node in (await lab.component("alpha")).nodes if node.note} == {
        "kube-4": "cordoned"
    }
    assert await lab.plan() == []
