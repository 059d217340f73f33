"""Chooses the data for a new backup, and names all that it leaves out."""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import replace

from core.api.data_ages import age_of_copy
from core.engine.step import Report
from core.environment.backups.coverage import last_listed, with_ages
from core.environment.backups.data_listing import Listing, list_data
from core.environment.backups.known_data import claims_out_of_reach, present_data
from core.environment.backups.scheduled.machine_status import read_statuses
from core.environment.backups.volume_index import Contents, Data
from core.environment.backups.volumes.restore_request import refuse_unfinished_volumes
from core.environment.context import EnvironmentContext
from core.machines.directory_trees import find_trees
from core.support.errors import Trouble

_LEFT_OUT = "not in the backup"


async def choose_contents(
    context: EnvironmentContext, component: str, report: Report, *, with_volumes: bool
) -> Contents:
    """The data of one component, by default of all, that a backup gets; the rest is reported by name.

    Raises:
        Trouble: `with_volumes`, a cluster, an engine or the machine of a volume does not answer.
    """
    components = [name for name in (*context.clusters, *context.hosts) if component in ("", name)]
    if with_volumes:
        refuse_unfinished_volumes(context, saving=True)
        data = [each for name in components for each in await _to_save(context, name, report)]
    else:
        data = [each for name in components for each in await _to_name(context, name, report)]
    data += [each for pod in context.environment.pods() if context.existing for each in claims_out_of_reach(pod)]
    saved = [each for each in data if with_volumes and not each.obstacle]
    contents = Contents(components, saved, [each for each in data if each not in saved])
    await _report_omitted(context, contents, report)
    return contents


async def _to_name(context: EnvironmentContext, component: str, report: Report) -> Sequence[Data]:
    data, trouble = await present_data(context, component)
    if trouble:
        report(f"{_LEFT_OUT}: the volumes of {component}, which cannot be listed: {trouble}", "warning")
    return data


async def _to_save(context: EnvironmentContext, component: str, report: Report) -> list[Data]:
    listing = await list_data(context, component)
    for path, reason in listing.no_data.items():
        report(f"{_LEFT_OUT}: host path {path} of {component}: {reason}")
    unseen = _unseen(context, component, listing)
    return [*[each if each.obstacle else await _checked(context, each) for each in listing.data], *unseen]


def _unseen(context: EnvironmentContext, component: str, listing: Listing) -> list[Data]:
    """Raises `Trouble` for a host path known to have data, or backups without it would replace those with it."""
    known = {each.volume for each in last_listed(context.store, context.name, component) if not each.obstacle}
    for volume in listing.unseen:
        if volume in known:
            raise _silent(volume.title, volume.machine)
    return [Data(volume, "its machine does not answer, and may have data there") for volume in listing.unseen]


async def _checked(context: EnvironmentContext, data: Data) -> Data:
    volume = data.volume
    if volume.machine not in context.facts:
        raise _silent(volume.title, volume.machine)
    exists = await find_trees(await context.connections.get(volume.machine), [volume.directory])
    return data if exists else replace(data, obstacle=f"{volume.machine} has no {volume.directory}", is_empty=True)


def _silent(title: str, machine: str) -> Trouble:
    return Trouble(f"the machine with {title} does not answer", where=machine, fix="start it, or use --no-volumes")


async def _report_omitted(context: EnvironmentContext, contents: Contents, report: Report) -> None:
    statuses = await read_statuses(context) if contents.omitted else {}
    for component in dict.fromkeys(each.volume.component for each in contents.omitted):
        omitted = [each for each in contents.omitted if each.volume.component == component]
        for each, status in zip(omitted, with_ages(context, omitted, statuses), strict=True):
            text = each.obstacle or age_of_copy(status, time.time())
            report(f"{_LEFT_OUT}: {each.volume.title}: {text}", "warning")
