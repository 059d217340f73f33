"""Ways to a deployed cluster for other programs: its kubeconfig, and direct questions from Python."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import yaml

from core.backend.records import Records
from core.cluster.context import ClusterContext
from core.cluster.daemons.api_server import declared_api_url
from core.environment.applications.workload_contexts import workload_context
from core.environment.checks.deployed import requiring_deployment
from core.environment.context import EnvironmentContext
from core.kube.client.session import private_kubeconfig
from core.support.errors import NotFound, Refusal
from core.workloads.managed import ManagedCluster


class Clusters:
    """Hands out access to clusters."""

    def __init__(self, records: Records) -> None:
        self._records = records

    async def kubeconfig(self, environment: str, cluster: str) -> str:
        """An administrator's kubeconfig."""
        declared = self._records.deployed(environment)
        async with self._records.context(declared) as context:
            context.machines = await context.cloud.machines()
            await context.observe()
            found = _cluster(context, cluster)
            with requiring_deployment(cluster):
                address = declared_api_url(found.blueprint.cluster) or await context.api_address(cluster)
                return found.blueprint.kubeconfig("admin", address, user="gondolier-admin").decode()

    @asynccontextmanager
    async def kubeconfig_file(self, environment: str, cluster: str) -> AsyncIterator[Path]:
        """An administrator's kubeconfig for programs of this computer, until the end of the block.

        Its server is one that is ready, if needed at a port of this computer that leads there through a jump host.
        """
        async with self._records.context(self._records.deployed(environment)) as context:
            context.load_components()
            found = _cluster(context, cluster)
            with requiring_deployment(cluster):
                url = await (await context.api(cluster)()).url()
                text = found.blueprint.kubeconfig("admin", url, user="gondolier-admin")
            with private_kubeconfig(yaml.safe_load(text)) as path:
                yield path

    @asynccontextmanager
    async def managed(self, environment: str, cluster: str) -> AsyncIterator[ManagedCluster]:
        """A cluster asked directly, for programs; the block is one entry of the journal of operations.

        Raises:
            Refusal: the environment is not deployed, or it is read-only.
        """
        declared = self._records.deployed(environment)
        self._records.require_writable(environment)
        with self._records.journal.entry("managed", environment=environment, cluster=cluster, subject=cluster):
            async with self._records.context(declared) as context:
                await context.observe()
                found = _cluster(context, cluster)
                with requiring_deployment(cluster):
                    yield ManagedCluster(workload_context(context, found), context.run_on)


def _cluster(context: EnvironmentContext, name: str) -> ClusterContext:
    """A cluster of the environment.

    Raises:
        Refusal: the environment uses a cluster that exists already.
        NotFound: there is none of that name.
    """
    if context.existing is not None:
        what = f"its cluster is that of context {context.existing.provider.context} in your own kubeconfig"
        raise Refusal(what, where=context.name)
    if name not in context.clusters:
        raise NotFound(f"there is no cluster {name} in environment {context.name}")
    return context.clusters[name]
