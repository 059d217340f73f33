"""What is known of a component's data, even if something does not answer."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from core.cluster.health.conditions import CHECK_TIMEOUT
from core.environment.backups.coverage import last_listed
from core.environment.backups.data_listing import list_data
from core.environment.backups.volume_index import Data, Volume
from core.environment.context import EnvironmentContext
from core.model.schema.pod import KubernetesPod
from core.support.errors import Trouble, Unknown


async def present_data(context: EnvironmentContext, component: str) -> tuple[Sequence[Data], str]:
    """A component's data, and why it could not be listed, if so. What does not answer has the data that it had."""
    before = last_listed(context.store, context.name, component)
    try:
        _require_answer(context, component)
        async with asyncio.timeout(CHECK_TIMEOUT):
            listing = await list_data(context, component)
    except (Trouble, OSError, TimeoutError, Unknown) as trouble:
        return [*before, *_unlisted(context, component, before)], str(trouble) or "no answer"
    return [*listing.data, *(each for each in before if each.volume in listing.unseen)], ""


def _require_answer(context: EnvironmentContext, component: str) -> None:
    """A stopped engine is not asked, because its socket would start it."""
    if host := context.hosts.get(component):
        if ailment := host.ailment(host.node.name, "docker.service"):
            raise Trouble(f"the Docker engine is {ailment}")
        if host.node.name not in context.facts:
            raise Trouble("its machine does not answer")
    elif not context.clusters[component].api_exists:
        raise Trouble("no control plane runs")


def _unlisted(context: EnvironmentContext, component: str, listed: Sequence[Data]) -> list[Data]:
    """The document's claims that no backup has listed; none if the component never had a machine."""
    names = {each.volume.name for each in listed}
    declared = declared_data(context, component) if context.store.machines.list(context.name, component) else []
    return [each for each in declared if each.volume.name not in names]


def declared_data(context: EnvironmentContext, component: str) -> list[Data]:
    """The claims that the document's applications use in a cluster or on a Docker host, without their directories."""
    if host := context.hosts.get(component):
        names = {claim for application in host.host.applications for claim in application.claims}
        return [Data(Volume("volume", component, name, host.node.name, "")) for name in sorted(names)]
    names = {
        f"{context.tenant.namespace}/{claim}" for pod in context.environment.pods(component) for claim in pod.claims
    }
    return [Data(Volume("claim", component, name, "", "")) for name in sorted(names)]


def claims_out_of_reach(pod: KubernetesPod) -> list[Data]:
    """The claims of a pod in a kubeconfig's cluster."""
    obstacle = "its cluster's machines are out of reach"
    return [Data(Volume("claim", pod.name, claim, "", ""), obstacle) for claim in sorted(pod.claims)]
