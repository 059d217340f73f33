"""What every pod network must do; the tests of one network build on each other."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from pathlib import Path
from typing import get_args

import pytest

from core.cluster.networks import NETWORKS
from core.cluster.nodes import registration
from core.model.schema.cluster import POD_NETWORKS, Network
from core.providers.traffic import OVERLAYS
from tests.consent import accepting
from tests.simulator.admin_lab import AdminLab
from tests.simulator.lab import deployed, opened
from tests.simulator.network.samples import SAMPLES, document
from tests.simulator.scenario import Scenario

pytestmark = pytest.mark.timeout(600)


def test_every_table_has_every_network() -> None:
    assert {*get_args(Network)} == {*NETWORKS} == {*POD_NETWORKS} == {*OVERLAYS} == {*SAMPLES}


@pytest.fixture(scope="module", params=NETWORKS)
def network(request: pytest.FixtureRequest) -> str:
    return str(request.param)


@pytest.fixture(scope="module")
def scenario(network: str, settings_file: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Scenario]:
    scenario = Scenario(tmp_path_factory.mktemp(network), document(*SAMPLES[network], network=network))
    with deployed(scenario.home, scenario.text):
        yield scenario


def assert_connected(scenario: Scenario, nodes: int) -> None:
    async def look(lab: AdminLab) -> None:
        assert await lab.plan() == []
        status, message = await lab.condition("NetworkReady")
        assert (status, message.partition(" on ")[2]) == ("True", f"{nodes} of {nodes} nodes")
        endpoints = await lab.backend.environments.endpoints("lab")
        public = next(endpoint for endpoint in endpoints if endpoint.scope == "public")
        assert (await asyncio.to_thread(opened, public))[0] == 200

    scenario.with_lab(look)


def test_one_deployment_brings_a_page(scenario: Scenario) -> None:
    assert_connected(scenario, 3)


def test_a_node_without_the_network_is_named_and_repaired(scenario: Scenario, network: str) -> None:
    async def stop_daemons(lab: AdminLab) -> None:
        await (await lab.link("kube-2")).run(f"systemctl stop {' '.join(NETWORKS[network].daemons)}")

    if NETWORKS[network].runs_in_pods:
        scenario.ask("delete", "/apis/apps/v1/namespaces/kube-system/daemonsets/mesh")
    else:
        scenario.with_lab(stop_daemons)
    status, message = scenario.with_lab(lambda lab: lab.condition("NetworkReady"))
    assert status == "False"
    assert "kube-2: " in message
    assert all(f"{unit.removesuffix('.service')} is inactive" in message for unit in NETWORKS[network].daemons)
    scenario.run("deploy", "lab")
    assert_connected(scenario, 3)


def test_a_worker_joins_outlives_a_restore_and_leaves(scenario: Scenario) -> None:
    scenario.run("maintain", "lab")
    snapshot = scenario.snapshots()[-1]
    assert scenario.with_lab(lambda lab: lab.act("alpha", "scale-workers-up")).good
    accepting(scenario.run, "restore", snapshot, "--yes")
    scenario.run("deploy", "lab")
    assert_connected(scenario, 4)
    assert scenario.with_lab(lambda lab: lab.act("alpha", "scale-workers-down")).good
    assert_connected(scenario, 3)


def test_a_deleted_node_comes_back(scenario: Scenario, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(registration, "REGISTRATION_TIMEOUT", 0)
    scenario.ask("delete", "/api/v1/nodes/gateway-1")
    scenario.run("deploy", "lab")
    assert_connected(scenario, 3)


def test_an_upgrade_and_reboots_keep_the_network(scenario: Scenario) -> None:
    scenario.apply(scenario.text.replace('"1.35"', '"1.36"'))
    scenario.run("deploy", "lab")
    scenario.run("action", "lab/alpha", "reboot")
    assert_connected(scenario, 3)


def test_a_destroyed_cluster_comes_back_from_its_backup(scenario: Scenario) -> None:
    scenario.run("backup", "lab", scenario.home / "lab.backup")
    scenario.run("destroy", "lab", "--yes")
    accepting(scenario.run, "restore", scenario.home / "lab.backup", "--yes")
    assert_connected(scenario, 3)
