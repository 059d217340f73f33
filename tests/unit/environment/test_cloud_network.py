"""The steps for a cloud's network, open ports and security groups."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

from core.engine.step import Change
from core.environment.cloud_network import cleanup_steps, cloud_network_steps, ports_steps, published_ports
from core.environment.context import EnvironmentContext
from core.model.schema.providers import OpenStack
from core.providers.base import ManagesNetwork, OpenPort
from core.providers.openstack.objects.names import Marks
from core.providers.openstack.provider import OpenStackCloud
from core.store.endpoints import EndpointRecord
from core.store.home import home_identity
from core.store.store import Store


def endpoint(component: str, port: int, scope: str, port_scope: str, protocol: str = "TCP") -> EndpointRecord:
    return EndpointRecord(component, "site", "10.0.0.1", port, scope, port_scope, 80, protocol)


def context(store: Store, cloud: object) -> EnvironmentContext:
    environment = SimpleNamespace(store=store, name="lab", cloud=cloud, machine_specs=list, machines={})
    return environment


class Cloud:
    """Says what it was asked, and that everything differs."""

    def __init__(self) -> None:
        self.asked: list[object] = []
        self.shared_floating: dict[str, str] = {}

    async def network_changes(self, specs: object) -> list[Change]:
        return [Change("create", "network")]

    async def port_changes(self, component: str, ports: object) -> list[Change]:
        self.asked.append((component, ports))
        return []

    async def leftover_changes(self, component: str) -> list[Change]:
        return [Change("delete", f"groups of {component}")]

    create_network = open_ports = remove_leftovers = console = network_changes
    former_role_changes = close_former_roles = network_changes


def test_openstack_manages_its_network() -> None:
    assert isinstance(OpenStackCloud(Marks("lab", "0" * 12, "1" * 12), OpenStack(cloud="c")), ManagesNetwork)


def test_a_provider_without_networks_has_no_such_steps(store: Store) -> None:
    plain = context(store, object())
    assert cloud_network_steps(plain) == []
    assert ports_steps(plain, "alpha", list) == []
    assert cleanup_steps(plain, "alpha") == []


def test_what_is_published_is_what_gateways_have_for_the_pods(store: Store) -> None:
    store.endpoints.replace("lab", "web", [
        endpoint("web", 80, "internal", "public"), endpoint("web", 80, "cloud", "public"),
        endpoint("web", 80, "public", "public"), endpoint("web", 5353, "cloud", "cloud", "UDP"),
        endpoint("web", 8080, "internal", "internal"),
    ])  # fmt: skip
    store.endpoints.replace("lab", "other", [endpoint("other", 81, "cloud", "public")])
    environment = context(store, Cloud())
    assert published_ports(environment, ["web"]) == [OpenPort(80, "TCP", True), OpenPort(5353, "UDP", False)]
    assert published_ports(environment, []) == []
    assert published_ports(environment, [], [(8443, "TCP")]) == [OpenPort(8443, "TCP", True)]


async def test_ports_are_asked_for_when_the_step_is_probed_not_when_it_is_planned(store: Store) -> None:
    cloud = Cloud()
    desired = [OpenPort(80, "TCP", True)]
    (only_step,) = ports_steps(context(store, cloud), "alpha", lambda: list(desired))
    desired.clear()
    assert await only_step.probe() == []
    assert cloud.asked == [("alpha", [])]


async def test_a_component_that_left_has_its_groups_removed(store: Store) -> None:
    (only_step,) = cleanup_steps(context(store, Cloud()), "alpha")
    assert [change.subject for change in await only_step.probe()] == ["groups of alpha"]


def test_a_home_has_an_identity_that_stays_and_no_other_has(store: Store, tmp_path_factory: Any) -> None:
    first = home_identity(store.home)
    assert len(first) == 12
    assert home_identity(store.home) == first
    assert home_identity(tmp_path_factory.mktemp("other")) != first
    assert [path.name for path in store.home.glob(".identity*")] == []
