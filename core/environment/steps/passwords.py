"""Adds the steps of databases' passwords to the runs that change applications or their data."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property, partial
from itertools import islice

from core.api.home.orders import DEPLOY, RESTORE
from core.engine.step import Step, component_step
from core.environment.applications.variables import value_sources
from core.environment.applications.workload_contexts import workload_contexts
from core.environment.context import EnvironmentContext
from core.environment.docker_hosts.steps import docker_context
from core.machines.directory_trees import find_trees
from core.model.phases import Phase
from core.model.ports.connections import Unit, scope_id
from core.model.schema.declaration import Declaration
from core.store.surroundings import surroundings
from core.workloads.passwords.declared import Declared, Server, declared_applications, declared_servers
from core.workloads.passwords.guard import Guard
from core.workloads.passwords.in_clients import InClient
from core.workloads.passwords.in_database import ANSWER_SECONDS, InDatabase
from core.workloads.passwords.in_pods import InPods
from core.workloads.passwords.on_hosts import OnHost
from core.workloads.passwords.runtime import Runtime
from core.workloads.pods.claims import LOCAL_DATA_DIRECTORY
from core.workloads.reconciler import Reconciler
from core.workloads.variables import ValueSources
from core.workloads.versions.records import VersionRecord

_AROUND = (Phase.WORKLOAD, Phase.CONTAINER, Phase.APPLICATION_READY)
_DEPLOYED = (DEPLOY, "succeeded")


def with_passwords(context: EnvironmentContext, steps: Sequence[Step]) -> list[Step]:
    """The steps of a run, with those of the passwords; other actions than a roll-back change none."""
    if context.as_installed and context.as_installed.rebuild:
        passwords = Passwords(context)
        return [*passwords.around(steps), *passwords.database_steps(), *passwords.client_steps()]
    if context.acts_on is not None and not context.rolling_back:
        return list(steps)
    passwords = Passwords(context, context.rolling_back or None)
    return [*passwords.around(steps), *passwords.guards(), *passwords.database_steps(), *passwords.client_steps()]


class Passwords:
    """The steps for all databases, or for those with which one of these `units` has to do."""

    def __init__(self, context: EnvironmentContext, units: Collection[Unit] | None = None) -> None:
        self._context, self._sources = context, value_sources(context)
        self._everybody = declared_applications(self._sources)
        # A blind plan must not tell its author whether a guess is the password, or is part of a secret.
        servers = () if surroundings().is_blind else declared_servers(self._sources)
        groups = [(server, server.clients(self._everybody)) for server in servers if server.is_readable]
        self._replaced = self._rolled_back()
        self.groups = [group for group in groups if units is None or self._concerns(*group, units=set(units))]

    def _concerns(self, server: Server, clients: Sequence[Declared], *, units: set[Unit]) -> bool:
        return any(each.unit in units for each in (*clients, *server.clients(self._replaced)))

    def _rolled_back(self) -> list[Declared]:
        """The applications that a roll-back replaces, as they were last deployed."""
        documents = islice(self._sources.previous_documents(()), 1) if self._context.rolling_back else ()
        deployed = (
            each for old in documents for each in declared_applications(replace(self._sources, declaration=old))
        )
        return [each for each in deployed if each.unit in self._context.rolling_back]

    def guards(self) -> Iterator[Step]:
        for scope in sorted(self._scopes_with_data() & self._runtimes.keys()):
            servers, runtime = [each for each, _ in self.groups if scope_id(each.host) == scope], self._runtimes[scope]
            expected = _claims_of_last_deployment(self._context, self._sources, scope)
            guard = Guard(runtime, scope, servers, self._everybody, self._copy_times(), self._replaced, expected)
            title = "check the data and passwords of applications"
            step = component_step(runtime.name, Phase.DATA_GUARD, title, guard.probe, guard.apply)
            yield replace(step, losses=guard.losses)

    def database_steps(self) -> Iterator[Step]:
        for server, work in self._in_databases:
            step = self._step(server, Phase.DATABASE_PASSWORDS, f"passwords in {server.title}", work)
            yield replace(step, losses=work.losses)

    def client_steps(self) -> Iterator[Step]:
        for client in self._everybody:
            if servers := [server for server, clients in self.groups if client in clients]:
                work = InClient(self._runtimes[scope_id(client.host)], client, servers)
                yield self._step(client, Phase.CLIENT_PASSWORDS, f"passwords that {client.title} uses", work)

    def around(self, steps: Iterable[Step]) -> list[Step]:
        """The steps, of which those that replace a database or wait for it take care of its logins meanwhile."""
        changed = list(steps)
        for server, work in self._in_databases:
            own = {f"{place_of(server)}/{phase.key}" for phase in _AROUND}
            changed = [work.around(step) if step.id in own else step for step in changed]
        return changed

    def while_waiting(self, step: Step) -> Step:
        """A wait for all of the databases."""
        for _, work in self._in_databases:
            step = work.around(step)
        return step

    @cached_property
    def _in_databases(self) -> list[tuple[Server, InDatabase]]:
        servers, ships = (
            (each for each, _ in self.groups if each.database.engine.dialect),
            self._context.acts_on is None,
        )
        return [(each, InDatabase(self._runtimes[scope_id(each.host)], each, ships=ships)) for each in servers]

    @cached_property
    def _runtimes(self) -> dict[str, Runtime]:
        context = self._context
        runtimes = dict[str, Runtime]()
        for workloads in workload_contexts(context):
            runtimes[workloads.cluster_name] = InPods(workloads, partial(_has_directory, context, workloads.name))
        return runtimes | {name: OnHost(docker_context(context, host)) for name, host in context.hosts.items()}

    def _scopes_with_data(self) -> set[str]:
        scopes = {scope_id(server.host) for server, _ in self.groups}
        if self._context.rolling_back:
            return scopes
        scopes |= _scopes_with_claims(self._sources.declaration)
        earlier = islice(self._sources.previous_documents(()), 1) if self._runtimes.keys() - scopes else ()
        return scopes.union(*map(_scopes_with_claims, earlier))

    def _copy_times(self) -> dict[Unit, float] | None:
        """When the run began that made each copy: it has recorded its new passwords before that."""
        context = self._context
        taking = (unit for unit, target in context.rolling_back.items() if target.takes_data)
        copies = {unit: VersionRecord(context.store, context.name, unit).kept_copy for unit in taking}
        starts = [run.started for run in context.store.deployments.list(context.name)] if copies else []
        times = {
            unit: max((start for start in starts if start <= copy.time), default=0.0)
            for unit, copy in copies.items()
            if copy
        }
        return times if context.rolling_back else None

    def _step(self, declared: Declared, phase: Phase, title: str, work: Reconciler) -> Step:
        component, is_alone = declared.host.name, bool(declared.unit[1]) or len(declared.host.applications) == 1
        step_id = f"{place_of(declared)}/{phase.key}{'' if is_alone else f'-{declared.application.name}'}"
        target = host.host.machine if (host := self._context.hosts.get(component)) else component
        return Step(step_id, component, target, phase, title, work.probe, work.apply, deadline=3 * ANSWER_SECONDS)


def place_of(declared: Declared) -> str:
    """What the ids of its steps begin with."""
    return "/".join(filter(None, declared.unit))


def _scopes_with_claims(document: Declaration) -> set[str]:
    return {scope_id(host) for _, host, application in document.applications() if application.writable_claims}


def _claims_of_last_deployment(context: EnvironmentContext, sources: ValueSources, scope: str) -> frozenset[str]:
    """Empty once another run has begun that may have lost them with consent, or not have created them yet."""
    runs = context.store.deployments.list(context.name)
    last = next((run for run in runs if run.state != "succeeded" or run.action in (DEPLOY, RESTORE)), None)
    documents = islice(sources.previous_documents(()), 1) if last and (last.action, last.state) == _DEPLOYED else ()
    applications = (each for old in documents for _, host, each in old.applications() if scope_id(host) == scope)
    return frozenset(claim for application in applications for claim in application.created_claims)


async def _has_directory(context: EnvironmentContext, cluster: str, claim: str) -> bool:
    nodes = context.clusters[cluster].blueprint.layout.nodes if cluster in context.clusters else ()
    for node in (node for node in nodes if node.name in context.facts or context.ownership.taken):
        trees = await find_trees(await context.connections.get(node.name), [f"{LOCAL_DATA_DIRECTORY}/{claim}"])
        if not all(tree.empty for tree in trees.values()):
            return True
    return False
