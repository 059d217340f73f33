"""The part of a status that names a component's data, and the age of its backups."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace

from core.agent.rehearsals.result import Rehearsal
from core.api.health import DATA_PERSISTENT
from core.api.status import ComponentStatus, ConditionStatus, DataStatus, NodeStatus
from core.cluster.health.conditions import CHECK_TIMEOUT
from core.environment.anonymous_volumes.in_clusters import find_in_existing
from core.environment.anonymous_volumes.records import AnonymousVolume
from core.environment.backups.coverage import with_ages
from core.environment.backups.data_listing import anonymous_data
from core.environment.backups.known_data import claims_out_of_reach, present_data
from core.environment.backups.rehearsals.condition import last_rehearsals
from core.environment.backups.scheduled.machine_status import Statuses
from core.environment.backups.volume_index import Data, Volume
from core.environment.context import EnvironmentContext
from core.machines.host_paths import REMOTE
from core.model.images.facts import ImageFacts
from core.model.images.well_known import well_known_facts
from core.support.errors import Trouble, Unknown


async def gather_data(context: EnvironmentContext) -> Mapping[str, Sequence[Data]]:
    """The data of each cluster and Docker host; in an existing cluster, the claims of each pod."""
    if context.existing is not None:
        anonymous = await _well_known_volumes(context)
        return {
            pod.name: [
                *claims_out_of_reach(pod),
                *anonymous_data(volume for volume in anonymous if volume.owner == pod.name),
            ]
            for pod in context.environment.pods()
        }
    names = [*context.clusters, *context.hosts]
    listed = await asyncio.gather(*(present_data(context, name) for name in names))
    return {name: data for name, (data, _) in zip(names, listed, strict=True)}


async def _well_known_volumes(context: EnvironmentContext) -> list[AnonymousVolume]:
    """A status is repeated too often to ask registries. If the API does not answer, each pod's condition says so."""

    async def facts_of(image: str) -> ImageFacts | None:
        return well_known_facts(image)

    with suppress(Trouble, OSError, Unknown):
        async with asyncio.timeout(CHECK_TIMEOUT):
            return await find_in_existing(context, facts_of)
    return []


def with_data(
    context: EnvironmentContext, status: ComponentStatus, data: Sequence[Data], statuses: Statuses
) -> ComponentStatus:
    """The status with its data, and with each host path among what its machine's death takes."""
    host_paths = [each.volume for each in data if each.volume.kind == "host-path" and each.obstacle != REMOTE]
    rehearsals = last_rehearsals(context.store, context.environment, statuses, status.name) if data else []
    ages = tuple(_with_rehearsal(each, rehearsals) for each in with_ages(context, data, statuses))
    nodes = tuple(_with_host_paths(node, host_paths) for node in status.nodes)
    return replace(status, data=ages, nodes=nodes, conditions=(*status.conditions, *_persistence(data)))


def _persistence(data: Sequence[Data]) -> tuple[ConditionStatus, ...]:
    """The component's list of data has the advice for each volume."""
    names = ", ".join(each.volume.name for each in data if each.is_anonymous)
    message = f"a new container would lose the data in {names}"
    return (ConditionStatus(DATA_PERSISTENT, "False", "AnonymousVolume", message),) if names else ()


def _with_rehearsal(data: DataStatus, rehearsals: Sequence[Rehearsal]) -> DataStatus:
    """Of several applications that were started on it, one that has failed counts."""
    own = (each for each in rehearsals if data.name in each.volumes and not each.skipped)
    worst = max(own, key=lambda each: (bool(each.problem), each.time), default=None)
    return replace(data, rehearsed=worst.time, rehearsal_problem=worst.problem) if worst else data


def _with_host_paths(node: NodeStatus, host_paths: Sequence[Volume]) -> NodeStatus:
    own = (volume.own_title for volume in host_paths if volume.machine == node.name)
    return replace(node, impact=replace(node.impact, data=(*node.impact.data, *own))) if node.impact else node
