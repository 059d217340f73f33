"""The context of an environment: its provider, connections, keys and clusters."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cache, partial
from pathlib import Path

import yaml

from core.catalogue.kept_images import expand_as_deployed
from core.cluster.context import ClusterContext
from core.cluster.immutable_options import with_service_range
from core.cluster.nodes.fence import fenced_hosts
from core.cluster.spec.blueprint import Blueprint
from core.cluster.spec.layout import Layout, Node
from core.cluster.spec.pki import Pki
from core.cluster.spec.versions import ROLLING_BACK, newest_versions, recorded_versions
from core.engine.step import Step
from core.environment.access.addresses import MachineAccess, host_connection_name
from core.environment.access.api_routes import ApiRoutes
from core.environment.access.existing_cluster import ExistingCluster
from core.environment.access.former_hosts import as_declared, former_hosts, former_login
from core.environment.access.ownership_marks import ownership_of
from core.environment.access.ssh_keys import host_key, login_key
from core.environment.artifacts import artifact_cache, open_artifacts
from core.environment.checks.machines import Admission
from core.environment.host_context import HostContext
from core.environment.layouts import layout_of, with_future_addresses
from core.environment.restricted_deployment import AsInstalled, held_nodes, is_usable
from core.kube.client.api import Cluster
from core.kube.client.lazy_imports import load_aiohttp
from core.machines.artifacts import effective_table
from core.machines.observed import HostFacts
from core.machines.ssh.connections import Connections
from core.model.environment import Environment
from core.model.host_data import claim_pools, declared_host_paths, release_namespaces
from core.model.ports.connections import Unit
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.container import MAX_GRACE_PERIOD
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.machine_names import MachineName
from core.model.schema.providers import Kubeconfig
from core.providers.base import Cloud, CloudMachine, InventoryHost, MachineSpec, ManagesNetwork
from core.providers.factory import ProviderContext, open_provider
from core.providers.machine_context import Ask, MachineContext, host_facts
from core.providers.provisioning import inspect_host
from core.store.documents import with_attachments
from core.store.keys import host_key_file, keys_directory
from core.store.machines import MachineRecord
from core.store.replacements import pending_replacements as unwanted_machines
from core.store.settings import read_settings
from core.store.store import Store
from core.store.surroundings import surroundings, use_copies
from core.support.deadlines import SLOW_ANSWER
from core.support.errors import Trouble
from core.support.programs import Completed
from core.workloads.tenant import Tenant
from core.workloads.versions.records import Target

MachineOwner = KubernetesCluster | DockerStandaloneHost
"""A component with machines."""


class EnvironmentContext:
    """Everything that steps and status checks of an environment need; opening it creates nothing.

    `declared` is what the document says, `environment` the same with files and the catalogue filled in.
    `clusters` and `hosts` hold a context for every declared cluster and Docker host, in the document's order;
    `existing` is the provider's cluster, if it has one. `taken` are names that a person typed to take machines over,
    `facts` those of the reachable machines. `former` are the names of machines that an inventory no longer has.
    For a plan, machines can be `assumed_gone` that are to be replaced. `as_installed` is set by `keep_as_installed`.
    `record_at_opening` lets a run find out that another one has deployed a document in the meantime.
    `replacing` is the machine that an action wants replaced, until its run has stored that. `only` are the nodes
    that an upgrade takes first, empty for all. `rendered` has the objects of releases whose images must be known.
    `acts_on` is None in a deployment; any other run may change the applications of only this component, if any.
    `stand_ins` has, by cluster, a worker beyond the declared ones. With `keeps_versions`, no cluster gets newer
    programs. `limit` may change the steps of a deployment. `withdrawn` says, by machine, why it is not replaced.
    `candidates` are the facts of an inventory's hosts, by the machine that each is to become.
    `rolling_back` has the pods and containers of a roll-back, which changes no others.
    `has_anonymous_volumes` is true once the graph of a run has found data in one.
    """

    def __init__(
        self, store: Store, environment: Environment, *, removing: bool = False, taken: Iterable[str] = ()
    ) -> None:
        surroundings().admit(environment)
        use_copies(store.home, environment.name)
        self.store = store
        self.declared = environment
        self.record_at_opening = store.environments.get(environment.name)
        whole = with_attachments(store, environment)
        # A removal needs no catalogue, which may have changed since.
        self.environment = whole if removing else expand_as_deployed(store, whole)
        self.name = environment.name
        self.keys = keys_directory(store.home, self.name)
        self.cloud: Cloud = open_provider(ProviderContext(environment, store, artifact_cache(), self._inspect_host))
        self.artifacts = self.cloud.artifacts or open_artifacts(
            read_settings(), effective_table(store.home), environment.bundle
        )
        self.machine_access = MachineAccess(
            environment,
            self.keys,
            partial(store.machines.list, self.name),
            self.record,
            cache(partial(former_login, store, self.name)),
        )
        self.connections = Connections(self.machine_access.access, artifact_cache() / "checksums")
        self.api_routes = ApiRoutes(self.machine_access, self.connections, self.record)
        self.ownership = ownership_of(store, self.name, self.connections, frozenset(taken))
        self.machines: dict[str, CloudMachine] = {}
        self.former: frozenset[str] = frozenset()
        self.assumed_gone: frozenset[str] = frozenset()
        self.as_installed: AsInstalled | None = None
        self.only: frozenset[str] = frozenset()
        self.acts_on: str | None = None
        self.rolling_back: dict[Unit, Target] = {}
        self.replacing: MachineRecord | None = None
        self.withdrawn: dict[str, str] = {}
        self.stand_ins: dict[str, Node] = {}
        self.keeps_versions = False
        self.has_anonymous_volumes = False
        self.limit: Callable[[list[Step]], list[Step]] = list
        self.rendered: dict[str, list[dict[str, object]]] = {}
        self.facts: dict[str, HostFacts] = {}
        self.candidates: dict[str, HostFacts] = {}
        self.clusters: dict[str, ClusterContext] = {}
        self.hosts: dict[str, HostContext] = {}
        self._apis: dict[tuple[object, ...], Cluster] = {}
        self.existing: ExistingCluster | None = None
        if isinstance(provider := environment.provider, Kubeconfig):
            self.existing = ExistingCluster(store, environment, provider, frozenset(taken))

    async def close(self) -> None:
        await asyncio.gather(*(api.close() for api in self._apis.values()))
        if self.existing is not None:
            await self.existing.close()
        await self.connections.close()
        await self.artifacts.close()
        await self.cloud.close()

    @property
    def scaled_pod(self) -> str:
        """The pod whose number of replicas this run changes, or ""."""
        is_pod = any(pod.name == self.acts_on for pod in self.environment.pods())
        return self.acts_on if self.acts_on and is_pod and not self.rolling_back else ""

    def keep_as_installed(self, *, rebuild: bool = False) -> None:
        """From the next `observe` on, deployments keep versions and machines, and remove nothing; see `AsInstalled`."""
        self.as_installed, self.acts_on = AsInstalled(rebuild), ""

    async def observe(self, patience: float = SLOW_ANSWER, ask: Ask | None = None) -> None:
        """Query the provider and every existing machine, and build the components' contexts from the answers.

        A machine that has not logged us in or answered after `patience` seconds counts as silent, unless there
        is another way to `ask` it.
        """
        await self.find_machines()
        self.load_components()
        self.facts, ask = {}, ask or partial(host_facts, patience)
        await asyncio.gather(
            *((asyncio.to_thread(load_aiohttp),) if self.clusters and self.machines else ()),
            *(self._gather_facts(component, nodes, ask) for component, nodes in self.components_with_nodes()),
        )
        leaving = {node.name for cluster in self.clusters.values() for node in cluster.blueprint.layout.leaving}
        # An inventory has no power state: a machine counts as lost if it was removed from it and does not answer.
        for name in (self.former & leaving & self.machines.keys()) - self.facts.keys():
            self.machines[name] = replace(self.machines[name], status="error")

    async def find_machines(self) -> None:
        """Query the provider; machines that an inventory no longer has are kept as long as they are nodes."""
        self.machines = await self.cloud.machines()
        if self.cloud.keeps_machines:
            records = [record for record in self.store.machines.list(self.name) if record.role != "docker-host"]
            former = former_hosts(
                records, self.machines, lambda machine: self.machine_access.pinned(machine.name, machine.id, "")
            )
            self.machines |= former
            self.former = frozenset(former)
        for name in self.assumed_gone:
            self.machines.pop(name, None)

    def record(self, name: str) -> MachineRecord | None:
        """A machine's record, with its current address."""
        record = self.store.machines.get(self.name, name)
        return record and self._with_current_address(record)

    def _with_current_address(self, record: MachineRecord) -> MachineRecord:
        machine = self.machines.get(record.name)
        return as_declared(record, machine) if machine and self.cloud.keeps_machines else record

    def components_with_nodes(self) -> Iterator[tuple[MachineContext, Sequence[Node]]]:
        """Every component with machines: the declared ones, and those that leave."""
        for cluster in self.clusters.values():
            yield cluster, (*cluster.blueprint.layout.nodes, *cluster.blueprint.layout.leaving)
        yield from ((host, (host.node,)) for host in self.hosts.values())

    def load_components(self) -> None:
        """Build the components' contexts from the database alone."""
        self.clusters = {cluster.name: self._cluster(cluster) for cluster in self.environment.clusters()}
        self.hosts = {host.name: self._host(host) for host in self.environment.hosts()}

    def cluster_keys(self, cluster: str) -> Path:
        """The directory of a cluster's certificates, apart from the environment's own keys."""
        return self.keys / "clusters" / cluster

    def machine_spec(self, component: MachineOwner, node: Node) -> MachineSpec:
        """The spec of a machine; its keys are created if missing."""
        host_key(self.keys, node.name)
        return replace(self.keyless_spec(component, node), login_key=login_key(self.keys))

    def keyless_spec(self, component: MachineOwner, node: Node) -> MachineSpec:
        """The spec of a machine without a login key, which is enough for checks."""
        unwanted = unwanted_machines(self.store, self.name, component.name, self.replacing)
        fenced = fenced_hosts(self.store, self.name, component.name) or {}
        return MachineSpec(
            environment=self.name,
            component=component.name,
            role=node.role,
            name=node.name,
            host_key=host_key_file(self.store.home, self.name, node.name),
            login_key="",
            extra_roles=node.extra_roles,
            options=(
                *((("instead_of", replaced[0]),) if (replaced := unwanted.get(node.name)) and replaced[0] else ()),
                *(("fenced", host["host"]) for host in fenced.values()),
                *((("address", node.address),) if node.address else ()),
                *((("restoring", ""),) if self.admission.restoring and self.cloud.keeps_machines else ()),
                *self.environment.provider.machine_options(
                    self.environment.components, component, MachineName(node.name, node.role, node.index, node.pool)
                ),
            ),
        )

    def machine_specs(self) -> list[MachineSpec]:
        """The specs of all declared machines without keys, for checks."""
        of_clusters = [
            self.keyless_spec(context.blueprint.cluster, node)
            for context in self.clusters.values()
            for node in context.blueprint.layout.nodes
        ]
        return [*of_clusters, *(self.keyless_spec(context.host, context.node) for context in self.hosts.values())]

    @property
    def admission(self) -> Admission:
        return Admission(self.facts, restoring=self.as_installed is not None and self.as_installed.rebuild)

    @property
    def tenant(self) -> Tenant:
        """Where the objects of the environment's pods are in their cluster."""
        if self.existing is not None:
            return self.existing.tenant
        pools = ((cluster.name, pool) for cluster in self.environment.clusters() for pool in cluster.pools)
        return Tenant(pool_taints=tuple((name, pool.name, each) for name, pool in pools for each in pool.taints or ()))

    def api(self, cluster: str) -> Callable[[], Awaitable[Cluster]]:
        """A cluster's API with the operator's rights, opened once for each way to reach it."""
        if self.existing is not None:
            return self.existing.api

        async def opened() -> Cluster:
            blueprint, nodes = self.clusters[cluster].blueprint, self.clusters[cluster].api_candidates()
            servers = {node.name: self.api_routes.url(blueprint, node) for node in nodes}
            # A run may change the control planes, the certificate or the authority that it began with. The earlier
            # client stays open, because other steps may be using it.
            access = cluster, *servers.items(), blueprint.pair("super-admin").certificate, blueprint.authority("ca")
            if access not in self._apis:
                kubeconfig = yaml.safe_load(blueprint.kubeconfig("super-admin", next(iter(servers.values()))))
                resolvers = {name: self.api_routes.route(cluster, name, url) for name, url in servers.items()}
                # Where no other server can be tried and the machine is up, a slow handshake is no reason to give up.
                patient = len(servers) == 1 and servers.keys() <= self.facts.keys()
                self._apis[access] = Cluster(kubeconfig, cluster, servers=resolvers, patient=patient)
            return self._apis[access]

        return opened

    async def run_on(self, node: str, command: str, *, timeout: float = 60) -> Completed:
        """Run a command on a machine of the environment."""
        return await (await self.connections.get(node)).run(command, timeout=timeout)

    async def run_patiently_on(self, node: str, command: str) -> Completed:
        """Run a command that may wait for containers to stop."""
        return await self.run_on(node, command, timeout=MAX_GRACE_PERIOD + 60)

    def _cluster(self, cluster: KubernetesCluster) -> ClusterContext:
        layout = self.layout(cluster)
        stored = self.store.values.all(self.name, cluster.name)
        offered, recorded, mode = self.artifacts.versions(cluster.version), recorded_versions(stored), self.as_installed
        if mode:
            layout = layout.keeping([name for name, machine in self.machines.items() if is_usable(machine)])
        held = held_nodes(layout, self.only, stored)
        is_kept = mode is not None or self.keeps_versions or len(held) == len(layout.nodes)
        blueprint = Blueprint(
            cluster=with_service_range(cluster, self.environment.provider, stored),
            layout=layout,
            versions={**offered, **recorded} if is_kept else newest_versions(offered, recorded),
            keeps_versions=is_kept and ROLLING_BACK not in stored,
            held=held,
            bundled=self.environment.bundle is not None,
            pki=Pki(self.cluster_keys(cluster.name)),
            addresses={node.name: node.address for node in (*layout.nodes, *layout.leaving) if node.address},
            floating={record.name: record.floating for record in self._records(cluster) if record.floating},
            shared_floating=self.cloud.shared_floating if isinstance(self.cloud, ManagesNetwork) else {},
        )
        return ClusterContext(
            environment=self.name,
            component=cluster.name,
            blueprint=blueprint,
            cloud=self.cloud,
            connections=self.connections,
            artifacts=self.artifacts,
            store=self.store,
            api=self.api(cluster.name),
            as_installed=is_kept,
            host_paths=declared_host_paths(self.environment, cluster.name),
            release_namespaces=release_namespaces(self.environment, cluster.name),
            claim_pools=claim_pools(self.environment, cluster.name),
            identity=lambda node: self._identity(cluster, node),
            ownership=self.ownership,
            check=lambda name, facts: self.admission.check(cluster, name, facts),
            machines=self.machines,
        )

    def _records(self, cluster: KubernetesCluster) -> list[MachineRecord]:
        return self.store.machines.list(self.name, cluster.name)

    def _host(self, host: DockerStandaloneHost) -> HostContext:
        records = {record.name: record for record in self.store.machines.list(self.name)}
        return HostContext(
            environment=self.name,
            component=host.name,
            host=host,
            node=Node(host.machine, "docker-host", 1, self._addresses(records).get(host.machine)),
            cloud=self.cloud,
            connections=self.connections,
            artifacts=self.artifacts,
            store=self.store,
            identity=lambda node: self._identity(host, node),
            ownership=self.ownership,
            check=lambda name, facts: self.admission.check(host, name, facts),
            machines=self.machines,
        )

    def layout(self, cluster: KubernetesCluster) -> Layout:
        """The declared machines with their addresses, and surplus machines."""
        records = {record.name: self._with_current_address(record) for record in self.store.machines.list(self.name)}
        addresses, stand_in = self._addresses(records), self.stand_ins.get(cluster.name)
        layout = layout_of(cluster, records.values(), addresses)
        return layout.with_stand_in(replace(stand_in, address=addresses.get(stand_in.name))) if stand_in else layout

    def _addresses(self, records: dict[str, MachineRecord]) -> dict[str, str]:
        """Known addresses; if this program assigns them, also those of future machines."""
        addresses = {record.name: record.address for record in records.values() if record.address}
        if self.cloud.keeps_machines:
            addresses = {name: address for name, address in addresses.items() if name not in self.assumed_gone}
        return with_future_addresses(self.environment, addresses, (node.name for node in self.stand_ins.values()))

    def _identity(self, component: MachineOwner, node: Node) -> MachineRecord:
        record = self.store.machines.get(self.name, node.name)
        machine = self.machines.get(node.name)
        return MachineRecord(
            environment=self.name,
            component=component.name,
            name=node.name,
            role=node.role,
            index=node.index,
            generation=record.generation if record else 1,
            address=node.address,
            host_key=self.machine_access.pinned(
                node.name, machine.id if machine else None, record.host_key if record else None
            ),
        )

    async def _inspect_host(self, host: InventoryHost, spec: MachineSpec, timeout: float) -> HostFacts:
        """Inspect a host that is to become a machine; see `core.providers.inventory.provider.InspectHost`."""
        connection = await self.connections.get(host_connection_name(host.name))
        await connection.wait(timeout)
        facts = await inspect_host(host.name, connection)
        self.ownership.require_ownership(spec.component, spec.name, host.name, facts)
        (self.clusters.get(spec.component) or self.hosts[spec.component]).consider(host.name, facts)
        self.candidates[spec.name] = facts
        return facts

    async def _gather_facts(self, context: MachineContext, nodes: Sequence[Node], ask: Ask) -> None:
        """Gather the facts of all existing machines; one that does not answer is skipped."""

        async def gather_from(node: Node) -> None:
            try:
                facts = await ask(context, node)
            except (Trouble, OSError, TimeoutError):
                # This includes refused logins: the machine's own step reports them, and other machines go on.
                return
            self.facts[node.name] = facts
            context.record_facts(node, facts)

        await asyncio.gather(*(gather_from(node) for node in nodes if context.exists(node)))
