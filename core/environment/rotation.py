"""The run that exchanges a cluster's authorities or its encryption key: a deployment for each phase."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from core.cluster.pki import Pki
from core.cluster.secrets_at_rest import secrets_step
from core.cluster.succession import ROTATIONS, Succession, begin, finish, turn
from core.engine.run import Order, Run, Stage
from core.engine.step import Graph, Report
from core.environment.build import deployment_graph
from core.environment.context import EnvironmentContext


def rotation(context: EnvironmentContext, document: str, what: str, clusters: Sequence[str]) -> Run:
    """Exchange keys of some clusters, or finish an exchange that was interrupted.

    Each phase is a deployment of the whole document, and the next one begins only when it has reached every machine.
    """

    def phase(change: Callable[[Sequence[Succession]], None], text: str) -> Stage:
        async def stage(report: Report) -> Graph:
            for cluster in clusters:
                change(ROTATIONS[what](Pki(context.cluster_keys(cluster))))
            report(text)
            return await deployment_graph(context)

        return stage

    async def secrets(report: Report) -> Graph:
        await context.observe()
        return Graph.of([secrets_step(context.clusters[name]) for name in clusters])

    stages = [
        phase(begin, f"{what}: the new ones are accepted beside the old ones"),
        phase(turn, f"{what}: the new ones are used, the old ones still accepted"),
        *([secrets] if what == "encryption-key" else []),
        phase(finish, f"{what}: the old ones are accepted no longer"),
    ]
    return Run(context.store, Order(context.name, f"rotate-{what}", document), stages)
