"""Refuses document changes that a deployed environment cannot follow."""

from __future__ import annotations

from collections.abc import Iterator

from core.cluster.immutable_options import forbidden_changes
from core.cluster.spec.versions import DOWNGRADE, downgrade_advice
from core.model.environment import Environment
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.declaration import declared_machines
from core.store.documents import parse_stored
from core.store.store import Store
from core.support.errors import Refusal, Trouble


def refuse_changes(store: Store, environment: Environment) -> None:
    """Compare the declaration with what was deployed, from the database alone.

    Raises:
        Refusal: with every reason.
    """
    deployed = deployed_declaration(store, environment.name)
    if deployed and (provider_changes := list(_provider_changes(deployed, environment))):
        fix = "undo the change, or use another environment name"
        raise Refusal("; ".join(provider_changes), where=environment.name, fix=fix)
    if kind_changes := list(_changed_kinds(store, environment)):
        fix = "choose another name, or first deploy the document without it"
        raise Refusal("; ".join(kind_changes), where=environment.name, fix=fix)
    reasons = [
        reason for cluster in environment.clusters() for reason in _cluster_changes(store, environment.name, cluster)
    ]
    reasons += _name_conflicts(store, environment)
    if reasons:
        downgrade = all(DOWNGRADE in reason for reason in reasons)
        fix = downgrade_advice(environment.name) if downgrade else "undo the change, or create another cluster"
        raise Refusal("; ".join(reasons), where=environment.name, fix=fix)


def is_same_provider(deployed: Environment, environment: Environment) -> bool:
    """Whether two documents agree in the provider's immutable fields."""
    return not any(_provider_changes(deployed, environment))


def _provider_changes(deployed: Environment, environment: Environment) -> Iterator[str]:
    """Changes of immutable provider fields."""
    before, after = deployed.provider, environment.provider
    names = ("kind",) if before.kind != after.kind else after.FIXED
    for name in names:
        old, new = getattr(before, name), getattr(after, name)
        if old != new:
            yield f"provider.{name} cannot be changed from {old or 'none'} to {new or 'none'} once it is deployed"


def deployed_declaration(store: Store, environment: str) -> Environment | None:
    """The document of the newest deployment, whether it succeeded or not."""
    record = store.environments.get(environment)
    if record is None or record.document is None:
        return None
    try:
        return parse_stored(record.document, environment)
    except Trouble:
        # A document of another version cannot be compared, and must not block a new deployment.
        return None


def _cluster_changes(store: Store, environment: str, cluster: KubernetesCluster) -> Iterator[str]:
    for reason in forbidden_changes(cluster, store.values.all(environment, cluster.name)):
        yield f"{cluster.name}: {reason}"


def _changed_kinds(store: Store, environment: Environment) -> Iterator[str]:
    """Components whose machines would be removed without being a loss, because their name stays in the document."""
    for host in environment.hosts():
        if any(record.role != "docker-host" for record in store.machines.list(environment.name, host.name)):
            yield f"{host.name} is a cluster, and cannot become a Docker host"
    for cluster in environment.clusters():
        if any(record.role == "docker-host" for record in store.machines.list(environment.name, cluster.name)):
            yield f"{cluster.name} is a Docker host, and cannot become a cluster"


def _name_conflicts(store: Store, environment: Environment) -> Iterator[str]:
    owners = {record.name: record.component for record in store.machines.list(environment.name)}
    for component, names in declared_machines(environment).items():
        for owner in sorted({owners[name] for name in names if name in owners} - {component}):
            conflicting = ", ".join(name for name in names if owners.get(name) == owner)
            yield f"{component}: {conflicting} belongs to {owner} as long as that one's machines are not removed"
