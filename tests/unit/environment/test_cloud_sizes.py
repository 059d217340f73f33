"""A cluster changes its size in a cloud: the address that its gateways share, and the groups of former roles."""

from __future__ import annotations

from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from core.cluster.daemons.gateway import balancer_addresses
from core.engine.step import Step
from core.environment.applications.workload_contexts import workload_context
from core.environment.cloud_network import cloud_network_steps, former_roles_steps
from core.environment.context import EnvironmentContext
from core.model.environment import Environment
from core.model.phases import Phase
from core.model.ports.endpoint import GatewayAddress
from core.store.store import Store
from tests.unit.providers.openstack.fakes import MARKS, Report
from tests.unit.providers.openstack.scene import Scene

SHARED = "10.76.0.250"


@pytest.fixture
def scene(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Scene:
    scene = Scene(tmp_path, flavor="m1.small", image="debian-12")
    monkeypatch.setattr("core.environment.context.open_provider", lambda _: scene.cloud)
    return scene


async def run(step: Step) -> list[str]:
    """Returns the subjects of its changes."""
    if changes := await step.probe():
        await step.apply(changes, Report())
    assert not await step.probe()
    return [change.subject for change in changes]


async def deploy(store: Store, scene: Scene, **gateways: Any) -> EnvironmentContext:
    """The network and the servers, to which nothing connects."""
    cluster = {"kind": "KubernetesCluster", "name": "alpha", "version": "1.36", "workers": {"count": 0}}
    document = {"environment": "lab", "provider": scene.wanted, "components": [cluster | {"gateways": gateways}]}
    store.environments.ensure("lab")
    context = EnvironmentContext(store, Environment.model_validate(document))
    await context.find_machines()
    context.load_components()
    blueprint, [ground] = context.clusters["alpha"].blueprint, cloud_network_steps(context)
    await run(ground)
    for node in (node for node in blueprint.layout.nodes if node.name not in context.machines):
        await context.cloud.create(context.machine_spec(blueprint.cluster, node), Report())
    await context.find_machines()
    assert (await run(ground), scene.changed()) == ([], {})
    return context


def port_of(scene: Scene, machine: str) -> Any:
    return next(port for port in scene.ours("port") if port.name == MARKS.port_name(machine))


async def test_the_shared_address_keeps_its_floating_one_at_every_size(store: Store, scene: Scene) -> None:
    published = set[str]()
    for count, gateway in ((0, "kube-1"), (1, "gateway-1"), (0, "kube-1")):
        context = await deploy(store, scene, count=count, address=SHARED)
        cluster, reserving = context.clusters["alpha"], port_of(scene, f"gateways.{SHARED}")
        [public] = [row.floating_ip_address for row in scene.ours("ip") if row.port_id == reserving.id]
        assert balancer_addresses(cluster.blueprint) == {gateway: public}
        assert workload_context(context, cluster).gateways() == [GatewayAddress(SHARED, public)]
        assert port_of(scene, gateway).allowed_address_pairs == [{"ip_address": SHARED}]
        published.add(public)
    assert len(published) == 1
    await scene.cloud.remove_all(Report())
    assert scene.project.snapshot() == scene.others


async def test_a_shared_address_comes_and_goes_beside_a_users_own_pair(store: Store, scene: Scene) -> None:
    await deploy(store, scene, count=0)
    port_of(scene, "kube-1").allowed_address_pairs = [{"ip_address": "10.76.0.240/30"}]
    before = scene.project.snapshot()

    await deploy(store, scene, count=0, address=SHARED)
    rules = [
        (group.name, rule["protocol"]) for group in scene.ours("security_group") for rule in group.security_group_rules
    ]
    assert [name for name, protocol in rules if protocol == "112"] == [MARKS.name("alpha", "gateway")]
    context = await deploy(store, scene, count=0, address=SHARED, floating_ip=False)
    assert balancer_addresses(context.clusters["alpha"].blueprint) == {"kube-1": SHARED}
    await deploy(store, scene, count=0, address="10.76.0.251")
    await deploy(store, scene, count=0)
    assert scene.project.snapshot() == before


async def test_a_control_plane_leaves_the_gateways_group_only_after_the_handover(store: Store, scene: Scene) -> None:
    await deploy(store, scene, count=0)
    before = {*port_of(scene, "kube-1").security_group_ids}
    [step] = former_roles_steps(await deploy(store, scene, count=1), [Mock(phase=Phase.FORMER_GATEWAYS)])

    assert await run(step) == ["security groups of kube-1"]
    [left] = before - {*port_of(scene, "kube-1").security_group_ids}
    assert scene.project.rows["security_group"][left].name == MARKS.name("alpha", "gateway")
