"""The steps that tell the machines which send alerts what to check."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import asdict, replace

from core.agent.alerts.settings import TARGETS, Targets
from core.agent.common.disk_space import HOST_PATHS, NODE_PATHS
from core.agent.common.probe import Answer
from core.agent.common.records import JSON
from core.cluster.context import ClusterContext
from core.cluster.daemons.kubelet import kubelet_configuration
from core.cluster.spec.blueprint import Quirks
from core.engine.step import Change, Step
from core.environment.backups.scheduled.savers import savers
from core.environment.context import EnvironmentContext
from core.environment.http_checks.route import Route
from core.environment.http_checks.routes import entrances, find_routes
from core.machines.state import DesiredState, File
from core.model.phases import Phase
from core.model.schema.release import HelmRelease
from core.providers.machine_context import MachineContext, Node
from core.workloads.releases.installed import release_ref

_PATIENCE = 5.0
"""Seconds for a request. Nobody waits for it, and a slow application is no reason to wake somebody."""

_EVICTION = ("evictionHard", "evictionSoft", "mergeDefaultEvictionSettings")


def target_steps(context: EnvironmentContext) -> list[Step]:
    """A step for each control plane and Docker host with `alerts`."""
    clusters = (cluster for cluster in context.clusters.values() if cluster.blueprint.cluster.alerts)
    return [
        *(_step(context, cluster, node) for cluster in clusters for node in cluster.blueprint.layout.control_planes),
        *(_step(context, host, host.node) for host in context.hosts.values() if host.host.alerts),
    ]


def _step(context: EnvironmentContext, site: MachineContext, node: Node) -> Step:
    routes: list[Route] = []

    def desired() -> DesiredState:
        text = json.dumps(asdict(_targets(context, site, routes)), indent=2)
        return DesiredState(files=(File(TARGETS, f"{text}\n".encode()),))

    async def probe() -> Sequence[Change]:
        routes[:] = (route for route in await find_routes(context) if route.site == site.component and route.port)
        return await step.probe()

    step = site.state_step(Phase.ALERT_TARGETS, f"what {node.name} checks for alerts", node, desired)
    return replace(step, probe=probe)


def _targets(context: EnvironmentContext, site: MachineContext, routes: Sequence[Route]) -> Targets:
    name, environment = site.component, context.environment
    ports = {f"{route.name} at {route.place}": _visits(context, route) for route in routes}
    saving = [node.name for owner, node in savers(context) if owner.component == name]
    if not isinstance(site, ClusterContext):
        applications = [each.name for each in context.hosts[name].host.applications]
        return Targets(applications, ports, list(HOST_PATHS), savers=saving)
    releases = (part for part in environment.components if isinstance(part, HelmRelease) and part.cluster == name)
    references = (release_ref(release, context.tenant) for release in releases)
    return Targets(
        applications=[pod.name for pod in environment.pods() if pod.cluster == name],
        ports=ports,
        paths=list(NODE_PATHS),
        releases=[f"{reference.namespace}/{reference.name}" for reference in references],
        kubelets={node.name: _eviction(site, node) for node in site.blueprint.layout.nodes},
        savers=saving,
        dns=site.blueprint.cluster.dns,
    )


def _visits(context: EnvironmentContext, route: Route) -> dict[str, JSON]:
    is_strict = not route.accepts(Answer(status=404, no_route=True))
    return {
        entrance.machine: {"request": route.request(entrance.address, _PATIENCE)._asdict(), "must_exist": is_strict}
        for entrance in entrances(context, route)
    }


def _eviction(cluster: ClusterContext, node: Node) -> JSON:
    """A machine that does not answer is taken to be like the others, so that its death changes no file."""
    blueprint = cluster.blueprint
    quirks = blueprint.quirks.get(node.name) or next(iter(blueprint.quirks.values()), Quirks())
    settings = kubelet_configuration(blueprint, node, quirks)
    return {name: settings[name] for name in _EVICTION if name in settings}
