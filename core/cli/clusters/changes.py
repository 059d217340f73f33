"""`gondolier changes`."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict
from itertools import product
from typing import TYPE_CHECKING, Any

import click

from core.cli.arguments import (
    CLUSTER,
    Targets,
    period,
    target_argument,
)
from core.cli.clusters.places import locate_namespace, require_namespace
from core.cli.output import columns, say
from core.cli.running import FAILED, json_option, print_json, run, stop
from core.support.errors import NotFound
from core.support.times import local_time

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.api.live.changes import Change, ChangesQuery, Timeline


@click.command()
@target_argument("[PLACE]…", Targets((CLUSTER,), alone=True, contexts=True), "places", nargs=-1)
@click.option(
    "--since",
    "seconds",
    metavar="PERIOD",
    default="10m",
    show_default=True,
    callback=period,
    help="How far back to go: 90s, 10m, 1h30m, 7d.",
)
@json_option
def changes(places: tuple[str, ...], seconds: float, as_json: bool) -> None:
    """List recent changes in clusters, newest first.

    PLACE is ENVIRONMENT, ENVIRONMENT/CLUSTER or @CONTEXT, the last two also with /NAMESPACE.

    Without a place: in the clusters of all environments, or else in the current context of your kubeconfig.
    """

    async def work(backend: BackendApi) -> list[Timeline]:
        queries = [await _named_query(backend, place, seconds) for place in places]
        if not queries:
            return [await backend.changes.read(await _default_query(backend, seconds))]
        return [await _read_named(backend, query) for query in queries]

    timelines = run(work)
    newest_first = sorted(
        (change for timeline in timelines for change in timeline.changes), key=lambda change: -change.time
    )
    if as_json:
        print_json([_record(change) for change in newest_first])
    else:
        for line in columns([["when", "what", "where", "object", "who", "change"], *map(_row, newest_first)]):
            say(line)
    _report_troubles(timelines)


async def _read_named(backend: BackendApi, query: ChangesQuery) -> Timeline:
    """The changes of a place; a namespace that does not exist is misspelt, unless something is remembered of it."""
    timeline = await backend.changes.read(query)
    remembered = {change.namespace for change in timeline.changes}
    answering = [source.cluster for source in timeline.sources if not source.away]
    for ref, namespace in product(answering, set(query.namespaces) - remembered):
        await require_namespace(backend, ref, namespace)
    return timeline


async def _default_query(backend: BackendApi, seconds: float) -> ChangesQuery:
    """The clusters of all environments, or kubectl's current context where there are none."""
    from core.api.live.changes import ChangesQuery

    own_clusters = tuple(ref for ref in await backend.live.clusters() if not ref.context)
    current = () if own_clusters else tuple(context for context in await backend.contexts.list() if context.current)
    if not own_clusters and not current:
        raise NotFound("there is no cluster yet", fix="deploy an environment, or name a context of your kubeconfig")
    names = tuple(context.namespace for context in current if context.namespace)
    return ChangesQuery(own_clusters or tuple(context.cluster for context in current), names, seconds=seconds)


async def _named_query(backend: BackendApi, place: str, seconds: float) -> ChangesQuery:
    from core.api.live.changes import ChangesQuery

    clusters, namespace = await locate_namespace(backend, place)
    return ChangesQuery(clusters, (namespace,) if namespace else (), seconds=seconds)


def _record(change: Change) -> dict[str, Any]:
    target = change.target
    return {
        "time": change.time,
        "what": change.what,
        "cluster": str(change.cluster),
        "namespace": change.namespace,
        "kind": target.kind.kind if target else "",
        "name": target.name if target else change.subject,
        "owner": change.owner,
        "text": change.text,
        "who": change.who,
        "count": change.count,
        "fields": [asdict(field) for field in change.fields],
        "details": list(change.details),
    }


def _row(change: Change) -> list[str]:
    when = local_time(change.time)
    where = f"{change.cluster}/{change.namespace}" if change.namespace else str(change.cluster)
    text = f"×{change.count} {change.text}" if change.count > 1 else change.text
    return [when, change.what, where, change.subject, change.who, text]


def _report_troubles(timelines: Sequence[Timeline]) -> None:
    """Name on standard error what could not be read; fail if no cluster answered."""
    sources = [source for timeline in timelines for source in timeline.sources]
    for source in sources:
        if source.trouble:
            say(f"{source.cluster}: cannot read {', '.join(source.missing)}: {source.trouble}", err=True)
    if all(source.away for source in sources):
        stop(FAILED)
