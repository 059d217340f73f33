"""Collects what the steps of a deployment want on machines and in the cluster, without running any of them."""

from __future__ import annotations

import json
import tempfile
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import Any
from unittest.mock import patch

from core.cluster.context import ClusterContext
from core.cluster.daemons.acme import service_state
from core.cluster.daemons.addons import ADDONS, addon_objects
from core.cluster.daemons.docker_engine import cgroup_parent
from core.cluster.daemons.etcd import etcd_state, initial_file, peer_url
from core.cluster.daemons.system_objects import Manifest
from core.cluster.firewall.rules import firewall_state
from core.cluster.networks import calico
from core.cluster.networks.calico_settings import CONTROLLERS
from core.cluster.networks.flannel import flannel_configuration
from core.cluster.objects import objects_step
from core.cluster.plan import steps as phases
from core.cluster.plan.cluster_steps import cluster_steps
from core.cluster.spec.blueprint import Blueprint, Quirks
from core.cluster.spec.certificates import cluster_leaves, node_leaves
from core.cluster.spec.keyring import ENCRYPTION, Key, configuration
from core.cluster.spec.pki import Leaf, Pair, Pki
from core.environment.context import EnvironmentContext
from core.environment.docker_hosts.engine import machine_steps
from core.environment.firewall.admitted import Addresses, machine_rules
from core.environment.host_context import HostContext
from core.machines.state import DesiredState
from core.model.checks.addons import enabled_addons
from core.model.document import parse
from core.model.phases import Phase
from core.model.ports.allocation import ALL_PORTS
from core.model.ports.siblings import plain_names
from core.providers.base import CloudMachine
from core.providers.machine_context import MachineContext
from core.store.store import Store
from core.workloads.docker.configuration import container_configuration
from core.workloads.docker.labels import Owner
from core.workloads.docker.placement import place_applications
from core.workloads.pods.ports import desired_services
from core.workloads.pods.rendering import service_name, workload_manifest
from core.workloads.pods.siblings import alias_manifest
from core.workloads.tenant import SOLE_TENANT
from tests.rendered.suites import Document
from tests.vms.config_drive import USER


@dataclass
class Desired:
    """The `states` of each machine, the `objects` in the API, and `settings` that go elsewhere, each by its title."""

    versions: dict[str, str] = field(default_factory=dict)
    certificates: list[Leaf] = field(default_factory=list)
    states: dict[str, list[DesiredState]] = field(default_factory=partial(defaultdict, list))
    objects: list[Manifest] = field(default_factory=list)
    settings: dict[str, Any] = field(default_factory=dict)


class Placeholders(Pki):
    """Has the names of keys and certificates in their place."""

    def authority(self, name: str) -> bytes:
        return f"<authority {name}>".encode()

    def pair(self, file: str) -> Pair:
        return Pair(f"<certificate {file}>".encode(), f"<key {file}>".encode())

    def secret(self, name: str) -> bytes:
        return configuration([Key("key-1", "<secret>")]) if name == ENCRYPTION else f"<secret {name}>".encode()


def collect(document: Document, quirks: Callable[[str], Quirks]) -> Desired:
    """All that a first deployment of the document brings to machines with these quirks, by their names."""
    desired = Desired()
    with tempfile.TemporaryDirectory() as home, Store(Path(home)) as store, _recording(desired):
        context = EnvironmentContext(store, parse(json.dumps(document)))
        context.load_components()
        for cluster in context.clusters.values():
            cluster.blueprint.pki = Placeholders(Path(home))
            cluster.blueprint.quirks = dict(_quirks_with_keys(cluster.blueprint, quirks))
            _add_cluster(desired, context, cluster)
        for host in context.hosts.values():
            host.quirks = quirks(host.node.name)
            _add_host(desired, context, host)
    return desired


def _quirks_with_keys(blueprint: Blueprint, quirks: Callable[[str], Quirks]) -> Iterator[tuple[str, Quirks]]:
    """Each machine makes its own key for WireGuard."""
    for name in (node.name for node in blueprint.layout.nodes):
        yield name, replace(quirks(name), wireguard_key=f"<key-of-{name}>" if blueprint.cluster.wireguard else "")


@contextmanager
def _recording(noted: Desired) -> Iterator[None]:
    """Note the state or the objects of each step that is made in the block."""
    state_step = MachineContext.state_step

    def note_state(context: MachineContext, phase: Phase, title: str, node: Any, desired: Any, **options: Any) -> Any:
        noted.states[node.name].append(desired())
        return state_step(context, phase, title, node, desired, **options)

    def note_objects(context: ClusterContext, phase: Phase, title: str, objects: Callable[[], Any]) -> Any:
        noted.objects += objects()
        return objects_step(context, phase, title, objects)

    with (
        patch.object(MachineContext, "state_step", note_state),
        patch.object(phases, "objects_step", note_objects),
        patch.object(calico, "objects_step", note_objects),
    ):
        yield


def _add_cluster(desired: Desired, context: EnvironmentContext, cluster: ClusterContext) -> None:
    blueprint = cluster.blueprint
    # Titles name machines in this order, whatever the order of their steps: a changed text makes its suite due.
    desired.states |= {node.name: [] for node in blueprint.layout.nodes if node.name not in blueprint.voters}
    cluster_steps(cluster, partial(context.machine_spec, blueprint.cluster))
    _add_etcd(desired, blueprint)
    _add_network(desired, blueprint)
    if context.environment.firewall:
        _add_firewall(desired, context, cluster)
    if blueprint.cluster.has_duties:
        for node in blueprint.layout.control_planes:
            desired.states[node.name].append(service_state(blueprint, node, context.name))
    desired.versions |= blueprint.versions
    desired.certificates += cluster_leaves()
    desired.certificates += [leaf for node in blueprint.layout.nodes for leaf in node_leaves(blueprint, node)]
    addons = enabled_addons(context.environment, cluster.name, offered=())
    desired.objects += [
        item for addon in ADDONS if addon.name in addons for item in addon_objects(addon, blueprint, features=addons)
    ]
    desired.objects += _pod_objects(context, cluster.name)


def _add_etcd(desired: Desired, blueprint: Blueprint) -> None:
    voters = [blueprint.layout.node(name) for name in blueprint.voters]
    first_start = initial_file(
        {node.name: peer_url(blueprint, node) for node in voters}, existing=False, token="<token>"
    )
    for node in voters:
        desired.states[node.name] += [etcd_state(blueprint, node), DesiredState(files=(first_start,))]


def _add_network(desired: Desired, blueprint: Blueprint) -> None:
    network = blueprint.cluster.network
    settings = CONTROLLERS if network == "calico" else json.loads(flannel_configuration(blueprint))
    desired.settings[f"settings of {network} in etcd"] = settings


def _add_firewall(desired: Desired, context: EnvironmentContext, cluster: ClusterContext) -> None:
    members = list(cluster.blueprint.addresses.values())
    for node in cluster.blueprint.layout.nodes:
        rules = machine_rules(context, cluster, node.roles, Addresses(members, members), ssh_port=22)
        desired.states[node.name].append(firewall_state(rules))


def _pod_objects(context: EnvironmentContext, cluster: str) -> Iterator[Manifest]:
    for plain in plain_names(context.environment.pods(cluster), {}, {}):
        yield alias_manifest(SOLE_TENANT, plain.holder, plain.name, service_name(plain.holder, plain.name))
    for pod in context.environment.pods(cluster):
        yield from (service.manifest for service in desired_services(context.environment, cluster, pod, ()))
        yield workload_manifest(pod, {application.name: {} for application in pod.applications}) or {}


def _add_host(desired: Desired, context: EnvironmentContext, host: HostContext) -> None:
    name = host.node.name
    context.machines[name] = CloudMachine(name, name, "running", host.node.address, user=USER)
    machine_steps(host, partial(context.machine_spec, host.host))
    owner, placements = Owner(context.name, host.component), place_applications(host.host, {}, {}, ALL_PORTS)
    for application in host.host.applications:
        desired.settings[f"container {application.name}"] = container_configuration(
            owner, application, {}, placements[application.name], cgroup_parent(host.known_quirks)
        )
