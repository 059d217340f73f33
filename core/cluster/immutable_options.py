"""Options that cannot be changed after a cluster's creation: stored, and compared with its spec."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from core.cluster.context import ClusterContext
from core.cluster.spec.versions import INSTALLED, recorded_versions, version_problem
from core.engine.step import Change, Report, Step
from core.model.checks.cluster import service_network
from core.model.phases import Phase
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.providers import ProviderModel
from core.model.schema.versions import minor_of

OPTIONS = "options"
"""Key in the store: the options with which a cluster was created."""

VERSION = "version"
"""Key in the store: the Kubernetes minor version of the control plane."""

_IMMUTABLE = ("network", "pod_cidr", "service_cidr", "dns_domain", "node_pattern", "gateway_pattern")
_DEFAULT_RUNTIME = "containerd"


def immutable_options(cluster: KubernetesCluster) -> dict[str, str]:
    """The options on which running pods, addresses and names depend; the default runtime is not listed."""
    runtime = {} if cluster.runtime == _DEFAULT_RUNTIME else {"runtime": cluster.runtime}
    return {name: str(getattr(cluster, name)) for name in _IMMUTABLE} | runtime


def with_service_range(
    cluster: KubernetesCluster, provider: ProviderModel, stored: Mapping[str, object]
) -> KubernetesCluster:
    """The cluster with its service range set; a deployed cluster keeps the default with which it was created."""
    if "service_cidr" in cluster.model_fields_set:
        return cluster
    options = stored.get(OPTIONS)
    stored_range = options.get("service_cidr") if isinstance(options, Mapping) else None
    return cluster.model_copy(update={"service_cidr": stored_range or service_network(cluster, provider)})


def forbidden_changes(cluster: KubernetesCluster, stored: Mapping[str, object]) -> list[str]:
    """The spec's changes that are not possible, one message each; `stored` are the cluster's values in the store."""
    options = stored.get(OPTIONS)
    before: Mapping[str, str] = options if isinstance(options, Mapping) else {}
    messages = [
        f"{name} cannot be changed from {before[name]} to {value} on a deployed cluster"
        for name in _IMMUTABLE
        if name in before
        and before[name] != (value := str(getattr(cluster, name)))
        and (name != "service_cidr" or name in cluster.model_fields_set)
    ]
    if before and (runtime := before.get("runtime", _DEFAULT_RUNTIME)) != cluster.runtime:
        messages.append(
            f"runtime cannot be changed from {runtime} to {cluster.runtime} on a deployed cluster: "
            "declare another cluster with it, and move the applications there"
        )
    minor = stored.get(VERSION)
    problem = version_problem(minor if isinstance(minor, str) else None, recorded_versions(stored), cluster.version)
    return [*messages, problem] if problem else messages


def options_step(context: ClusterContext) -> Step:
    """Store the cluster's options before they are used."""
    options = {OPTIONS: immutable_options(context.blueprint.cluster)}
    return _store_step(context, Phase.RECORD_OPTIONS, "store the cluster's options", options)


def version_step(context: ClusterContext) -> Step:
    """Store the control plane's version once its API answers, and those of all components."""
    blueprint = context.blueprint
    versions = {VERSION: minor_of(blueprint.cluster.version), INSTALLED: dict(blueprint.versions)}
    recorded = context.as_installed and context.store.values.get(context.environment, context.name, VERSION)
    return _store_step(context, Phase.RECORD_VERSION, "store the cluster's version", {} if recorded else versions)


def _store_step(context: ClusterContext, phase: Phase, title: str, desired: Mapping[str, object]) -> Step:
    values = context.store.values

    async def probe() -> Sequence[Change]:
        stored = values.all(context.environment, context.name)
        is_current = all(stored.get(key) == value for key, value in desired.items())
        return [] if is_current else [Change("update", f"record of the cluster's {phase}")]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        for key, value in desired.items():
            values.set(context.environment, context.name, key, value)

    return context.step(phase, title, probe, apply)
