"""An environment in the state that a scenario describes; its provider, machines, etcd and API only give answers."""

from __future__ import annotations

import json
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import AsyncMock, Mock, patch

import yaml

from core.cluster.context import ETCD_STARTED, ClusterContext
from core.cluster.spec.layout import Node
from core.cluster.spec.membership import Member
from core.cluster.spec.node_labels import APPLIED, ROLE_LABEL
from core.cluster.spec.versions import INSTALLED
from core.environment.anonymous_volumes.records import AnonymousVolume, within_mount
from core.environment.applications.variables import value_sources
from core.environment.context import EnvironmentContext
from core.machines.observed import HostFacts
from core.model.document import parse
from core.model.ports.allocation import ALL_PORTS
from core.providers.base import CloudMachine
from core.store.machines import MachineRecord
from core.store.store import Store
from core.workloads.passwords.declared import declared_servers
from tests.rendered.graphs import FOLDER

Part = dict[str, Any]

_PROVIDERS: dict[str, Part] = {
    "nspawn": {"kind": "nspawn"},
    # What matters of an inventory is that it keeps its machines.
    "inventory": {"kind": "nspawn"},
    "openstack": {"kind": "openstack", "cloud": "cloud", "flavor": "small", "image": "debian", "access": ["0.0.0.0/0"]},
    "kubeconfig": {"kind": "kubeconfig", "context": "dev"},
}

_SECRETS = {name: {"env": name} for name in ("access_key_id", "secret_access_key", "passphrase")}
_BACKUPS = {"bucket": "s3://vault/lab", **_SECRETS}

_FACTS = HostFacts(
    "x86_64", "6.1", "", "Debian", "debian", "13", "", "boot", 1, 0, 2, 0, 0, 0, False, (), {}, authority=b"ca"
)


@dataclass(frozen=True)
class Scenario:
    """An entry of `scenarios.yaml`, which explains the fields."""

    about: str
    components: list[Part] = field(default_factory=list)
    before: list[Part] = field(default_factory=list)
    provider: str = "nspawn"
    run: str = "deploy"
    target: str = ""
    silent: list[str] = field(default_factory=list)
    gone: list[str] = field(default_factory=list)
    etcd_down: list[str] = field(default_factory=list)
    unjoined: list[str] = field(default_factory=list)
    learners: list[str] = field(default_factory=list)
    stored: Part = field(default_factory=dict)
    volumes: list[Part] = field(default_factory=list)
    anonymous: list[Part] = field(default_factory=list)
    bundle: bool = False
    backups: bool = False
    firewall: bool = False
    wireguard_keys: bool = False

    def document(self, components: list[Part]) -> str:
        fields = {"provider": _PROVIDERS[self.provider], **({"backups": _BACKUPS} if self.backups else {})}
        fields |= {"firewall": {}} if self.firewall else {}
        return json.dumps({"environment": "lab", **fields, "components": components})


def read_scenarios() -> dict[str, Scenario]:
    """All scenarios, by the name of their text."""
    entries = yaml.safe_load((FOLDER / "scenarios.yaml").read_text(encoding="utf-8"))
    return {name: Scenario(**fields) for name, fields in entries.items()}


class Provider:
    """Lists its machines."""

    kind, simulated, gateway_ports, artifacts = "test", False, ALL_PORTS, None

    def __init__(self, world: World) -> None:
        self._world = world
        self.keeps_machines = world.scenario.provider == "inventory"

    async def machines(self) -> dict[str, CloudMachine]:
        return dict(self._world.machines)


class CloudProvider(Provider):
    """Also has a network, Cinder and Octavia, as OpenStack does."""

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self.shared_floating: dict[str, str] = {}
        self.services = SimpleNamespace(offered=AsyncMock(return_value=frozenset({"cinder", "octavia"})))
        self.network_changes, self.create_network = AsyncMock(return_value=[]), AsyncMock()

    former_role_changes = close_former_roles = port_changes = open_ports = AsyncMock()
    leftover_changes = remove_leftovers = console = AsyncMock()


@dataclass
class World:
    """What the deployment of a scenario's earlier document has left: machines, etcd's members and Node objects."""

    scenario: Scenario
    store: Store
    machines: dict[str, CloudMachine] = field(default_factory=dict)
    members: dict[str, list[Member]] = field(default_factory=dict)
    nodes: dict[str, list[Part]] = field(default_factory=dict)

    def deploy_earlier_document(self) -> None:
        text = self.scenario.document(self.scenario.before)
        self.store.environments.ensure("lab")
        deployment = self.store.deployments.begin("lab", "deploy", text, "ada")
        self.store.deployments.end(deployment.id, "succeeded")
        context = EnvironmentContext(self.store, parse(text))
        context.load_components()
        for component, nodes in context.components_with_nodes():
            for node in nodes:
                self._add_machine(component.component, node)
        for cluster in context.clusters.values():
            self._start(cluster)
        for server in declared_servers(value_sources(context)):
            server.record.settle(server.logins(generate=True))

    def _add_machine(self, component: str, node: Node) -> None:
        name, address = node.name, node.address or f"10.0.0.{len(self.store.machines.list('lab')) + 11}"
        record = MachineRecord("lab", component, name, node.role, node.index, address=address, cloud_id=name)
        self.store.machines.upsert(record)
        if name not in self.scenario.gone:
            self.machines[name] = CloudMachine(name, name, "running", address)

    def _start(self, cluster: ClusterContext) -> None:
        blueprint, away = cluster.blueprint, {*self.scenario.silent, *self.scenario.gone}
        for key, value in {ETCD_STARTED: True, INSTALLED: dict(blueprint.versions), **self.scenario.stored}.items():
            self.store.values.set("lab", cluster.name, key, value)
        down, unjoined = {*away, *self.scenario.etcd_down}, self.scenario.unjoined
        voters = [Member(name, name, "", healthy=name not in down) for name in blueprint.voters if name not in unjoined]
        self.members[cluster.name] = [*voters, *(Member(name, name, "", True) for name in self.scenario.learners)]
        nodes = (node for node in blueprint.layout.nodes if node.name not in unjoined)
        self.nodes[cluster.name] = [_node_object(node, is_ready=node.name not in away) for node in nodes]

    def stand_ins(self) -> dict[str, Any]:
        """What answers in place of everything outside the home, by the name that it replaces."""
        provider = (CloudProvider if self.scenario.provider == "openstack" else Provider)(self)

        facts = replace(_FACTS, wireguard_key="key" if self.scenario.wireguard_keys else "")

        async def connect(_: Any, name: str) -> Any:
            if name in self.scenario.silent:
                raise TimeoutError
            return None

        async def ask_voter(cluster: ClusterContext, *_: Any, **__: Any) -> list[Member]:
            if cluster.name not in self.members:
                raise TimeoutError
            return self.members[cluster.name]

        async def listed(cluster: ClusterContext, path: str, fields: str = "") -> list[Part]:
            nodes = self.nodes.get(cluster.name, []) if path == "/api/v1/nodes" else []
            return [node for node in nodes if fields in ("", f"metadata.name={node['metadata']['name']}")]

        def open_api(_: Any, cluster: str) -> AsyncMock:
            return AsyncMock(return_value=Mock(get=AsyncMock(return_value={"items": self.nodes.get(cluster)})))

        anonymous = [_anonymous_volume(**fields) for fields in self.scenario.anonymous]

        return {
            "core.environment.data_migration.guarding.visible_volumes": AsyncMock(return_value=anonymous),
            "core.environment.data_migration.guarding._on_former_machines": AsyncMock(return_value=[]),
            "core.environment.context.EnvironmentContext.api": open_api,
            "core.environment.steps.clusters._RETRY_PAUSE": 0,
            "core.environment.upkeep.api_problem": AsyncMock(return_value=""),
            "core.cluster.plan.upkeep.ClusterUpkeep.refuse_unsafe": AsyncMock(),
            "core.environment.access.existing_cluster.ExistingCluster.opened": AsyncMock(),
            "core.environment.context.open_provider": lambda _: provider,
            "core.providers.machine_context.gather_host": AsyncMock(return_value=facts),
            "core.environment.plan.graph.preflight": AsyncMock(),
            "core.environment.plan.replacements.list_members": ask_voter,
            "core.machines.ssh.connections.Connections.get": connect,
            "core.cluster.context.ClusterContext.ask_voter": ask_voter,
            "core.cluster.context.ClusterContext.voter": _itself,
            "core.cluster.context.ClusterContext.listed": listed,
            "core.providers.machine_context.MachineContext.is_recorded": lambda *_: True,
            "core.cluster.plan.extra_roles.former_gateways": AsyncMock(return_value=[]),
            "core.workloads.pods.steps.find_hooks": _find_hooks,
            "core.workloads.docker.steps.find_hooks": _find_hooks,
        }


async def _itself(cluster: ClusterContext, **_: Any) -> ClusterContext:
    return cluster


def _find_hooks(sources: Any, owner: Any, application: Any, *_: Any) -> Any:
    """An application named `hooked` has a class with installation hooks."""
    return Mock(owner=owner, application=application) if application.name == "hooked" else None


def _anonymous_volume(component: str, machine: str, owner: str, in_claim: bool) -> AnonymousVolume:
    destination = within_mount("/data/db", "/data", "/claim") if in_claim else None
    return AnonymousVolume(component, machine, owner, owner, "id", "/data/db", "/anonymous", destination)


def _node_object(node: Node, *, is_ready: bool) -> Part:
    applied = {APPLIED: json.dumps({"labels": [ROLE_LABEL + role for role in node.extra_roles]})}
    status = {"conditions": [{"type": "Ready", "status": str(is_ready)}]}
    return {"metadata": {"name": node.name, "annotations": applied}, "spec": {}, "status": status}


@contextmanager
def opened(scenario: Scenario) -> Iterator[EnvironmentContext]:
    """The context of a scenario's run, in a home of its own."""
    with tempfile.TemporaryDirectory() as home, Store(Path(home)) as store, ExitStack() as patches:
        world = World(scenario, store)
        for name, stand_in in world.stand_ins().items():
            patches.enter_context(patch(name, stand_in))
        world.deploy_earlier_document()
        context = EnvironmentContext(store, parse(scenario.document(scenario.components or scenario.before)))
        if scenario.bundle:
            context.artifacts.bundle = Mock(index=Mock(further=()))
        yield context
