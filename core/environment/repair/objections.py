"""What the store and a status have against a repair; the server asks before it queues one, and the repair again."""

from __future__ import annotations

from core.api.status import ComponentStatus
from core.environment.repair import policy
from core.model.checks.exempt_machines import names_of
from core.model.environment import Environment
from core.model.schema.cluster import KubernetesCluster, Repair
from core.store.store import Store
from core.support.errors import Refusal


def declared_repair(declared: Environment, name: str) -> tuple[KubernetesCluster, Repair]:
    """The cluster with its policy. Raises `Refusal` if it has none."""
    cluster = next((each for each in declared.clusters() if each.name == name), None)
    if cluster is None or cluster.repair is None:
        raise Refusal("the document no longer asks for repairs", where=name)
    return cluster, cluster.repair


def refuse_repair(store: Store, declared: Environment, status: ComponentStatus, machine: str) -> None:
    """Raises `Refusal` if the machine may not be repaired, with a fix if `replace-node` would not help."""
    (cluster, repair), record = declared_repair(declared, status.name), store.machines.get(declared.name, machine)
    names = names_of(declared, cluster, machine, record.cloud_id if record else None)
    if reason := policy.objection(repair, status, machine, names):
        raise Refusal(reason, where=machine)
    if run := policy.failed_deployment(store.deployments.list(declared.name)):
        reason = f"run {run.number} ({run.action}) did not succeed, so its document may not build a working machine"
        raise Refusal(reason, where=machine, fix=f"correct the document and run `gondolier deploy {declared.name}`")
