"""The logins of an environment on an existing cluster, whose nodes are not ours: a pull secret in its namespace."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from core.cluster.daemons.registry import docker_configuration, pull_secret
from core.engine.step import Change, Report, Step, component_step
from core.environment.access.existing_cluster import ExistingCluster
from core.kube.client import paths
from core.kube.client.api import Object
from core.model.phases import Phase
from core.model.schema.secret import Credentials
from core.workloads.pods.ownership import apply_owned, check_names_free, labels_of
from core.workloads.tenant import ENVIRONMENT, MANAGED_BY, MANAGER


def pull_secret_step(name: str, existing: ExistingCluster, logins: Sequence[Credentials]) -> Step:
    """Keep these logins in the pull secret of the environment with this name; without any, remove it."""
    secret = _PullSecret(existing, logins)
    return component_step(name, Phase.REGISTRY_LOGIN, "registry logins", secret.probe, secret.apply)


@dataclass(frozen=True, slots=True)
class _PullSecret:
    existing: ExistingCluster
    logins: Sequence[Credentials]

    async def probe(self) -> Sequence[Change]:
        live, tenant = await self._live(), self.existing.tenant
        subject, servers = f"Secret {tenant.pull_secret}", ", ".join(login.server for login in self.logins)
        if not self.logins:
            return [Change("delete", subject)] if live else []
        if live is None:
            await check_names_free(await self.existing.api(), [self._desired()], tenant.owns)
        elif live.get("data") == self._desired()["data"]:
            return []
        return [Change("update" if live else "create", subject, after=servers, secret=True)]

    async def apply(self, changes: Sequence[Change], report: Report) -> None:
        cluster = await self.existing.api()
        if self.logins:
            await apply_owned(cluster, self._desired(), self.existing.tenant.owns)
        elif live := await self._live():
            await cluster.delete(self._path(), uid=live["metadata"]["uid"])
        report(f"{changes[0].subject} {'written' if self.logins else 'removed'}")

    async def _live(self) -> Object | None:
        live = await (await self.existing.api()).get(self._path())
        return live if live and self.existing.tenant.owns(labels_of(live)) else None

    def _path(self) -> str:
        return paths.item("v1", "secrets", self.existing.namespace, self.existing.tenant.pull_secret)

    def _desired(self) -> Object:
        tenant = self.existing.tenant
        # With a component's label, the Secret would count as the leftover of a pod.
        labels = {MANAGED_BY: MANAGER, ENVIRONMENT: tenant.environment}
        metadata = {"name": tenant.pull_secret, "namespace": tenant.namespace, "labels": labels}
        return pull_secret(metadata, docker_configuration(self.logins))
