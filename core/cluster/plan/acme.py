"""The steps that install a cluster's agents for `acme` and `alerts`, or remove them when both have left."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from core.agent.certificates.records import merged
from core.agent.certificates.settings import NAME
from core.cluster.acme_records import cluster_records, copy_to_cluster, home_records
from core.cluster.context import ClusterContext, single_change
from core.cluster.daemons.acme import WITHOUT_AGENT, acme_objects, alerts_objects, gateway_addresses, service_state
from core.cluster.daemons.system_objects import Manifest, is_managed
from core.cluster.objects import get_live, object_changes, object_name
from core.cluster.spec.layout import Node
from core.cluster.waiting import api_problem
from core.engine.step import Change, Report, Step
from core.machines.ssh.connection import Connection
from core.model.phases import Phase
from core.support.errors import Unknown

_TITLE, _AGENT = Phase.ACME_OBJECTS.title, Phase.ACME_AGENT.title


def acme_steps(context: ClusterContext, hosts: Sequence[str]) -> list[Step]:
    """The steps for the agents on the control planes and for their objects; none if the cluster never had agents."""
    layout = context.blueprint.layout
    if context.blueprint.cluster.has_duties:
        agents = [_agent_step(context, node) for node in layout.control_planes]
    else:
        agents = [
            _removal_step(context, node) for node in layout.control_planes if _leaf(context, node, "crt").exists()
        ]
    objects = _Objects(context, hosts)
    return [context.step(Phase.ACME_OBJECTS, _TITLE, objects.probe, objects.apply), *agents] if agents else []


def _agent_step(context: ClusterContext, node: Node) -> Step:
    state = partial(service_state, context.blueprint, node, context.environment)
    return context.state_step(Phase.ACME_AGENT, f"{_AGENT} on {node.name}", node, state, deadline=600)


def _removal_step(context: ClusterContext, node: Node) -> Step:
    async def forget(connection: Connection, report: Report) -> None:
        for suffix in ("key", "crt"):
            _leaf(context, node, suffix).unlink(missing_ok=True)

    title = f"remove the {_AGENT} from {node.name}"
    return context.state_step(Phase.ACME_AGENT, title, node, lambda: WITHOUT_AGENT, verify=forget)


def _leaf(context: ClusterContext, node: Node, suffix: str) -> Path:
    """An agent's client certificate in the home, which is there for as long as its machine may have the agent."""
    return context.blueprint.pki.directory / f"acme-{node.name}.{suffix}"


@dataclass(frozen=True, slots=True)
class _Objects:
    """Probe and apply of the agents' objects; the Secret with the records is never deleted."""

    context: ClusterContext
    hosts: Sequence[str]

    async def probe(self) -> Sequence[Change]:
        try:
            desired = self._desired()
        except Unknown as unknown:
            return single_change("create", _TITLE, f"when {unknown} is known")
        if await api_problem(self.context):
            return single_change("create" if desired else "delete", _TITLE, ", ".join(self.hosts))
        changes, live = await object_changes(self.context, desired), await cluster_records(self.context)
        if self.context.blueprint.cluster.acme and merged(home_records(self.context), live) != live:
            changes.append(Change("update", "ACME certificates, from the home's copy", secret=True))
        return changes + [Change("delete", object_name(manifest)) for manifest in await self._surplus(desired)]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        api, desired = await self.context.api(), self._desired()
        for manifest in desired:
            await api.apply(manifest)
            if manifest["kind"] == "Secret":
                await copy_to_cluster(self.context)
        for manifest in reversed(surplus := await self._surplus(desired)):
            await api.delete(await api.path_of(manifest), uid=manifest["metadata"]["uid"])
        if self.context.blueprint.cluster.acme:
            report(f"host names for ACME: {', '.join(self.hosts) or 'none'}")
        elif any(manifest["metadata"]["name"] == NAME and manifest["kind"] != "Lease" for manifest in surplus):
            report("without `acme`, the certificates of host names stay, but are no longer renewed", "warning")

    def _desired(self) -> list[Manifest]:
        blueprint, acme = self.context.blueprint, self.context.blueprint.cluster.acme
        ordering = acme_objects(self.hosts, gateway_addresses(blueprint), by_http=not acme.dns) if acme else []
        return _distinct([*ordering, *(alerts_objects() if blueprint.cluster.alerts else ())])

    async def _surplus(self, desired: Sequence[Manifest]) -> list[Manifest]:
        api, kept = await self.context.api(), {*map(_place, desired)}
        _, *possible = _distinct([*acme_objects(["any"], {}), *alerts_objects()])
        others = await asyncio.gather(
            *(get_live(api, manifest) for manifest in possible if _place(manifest) not in kept)
        )
        return [live for live in others if live and is_managed(live)]


def _distinct(manifests: Sequence[Manifest]) -> list[Manifest]:
    """The duties share the lease."""
    return list({_place(manifest): manifest for manifest in manifests}.values())


def _place(manifest: Manifest) -> tuple[str, str, str]:
    return manifest["kind"], manifest["metadata"].get("namespace", ""), manifest["metadata"]["name"]
