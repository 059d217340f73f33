"""`gondolier compare`."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from dataclasses import asdict
from typing import TYPE_CHECKING, Any

import click

from core.api.live.comparison import NamespaceRef, ObjectPair
from core.api.live.search import Unread
from core.api.objects import CONTEXT, ClusterRef
from core.cli.arguments import (
    CLUSTER,
    Targets,
    target_argument,
)
from core.cli.clusters.places import locate, require_namespace
from core.cli.output import columns, say
from core.cli.running import FAILED, json_option, print_json, run, stop
from core.support.errors import NotFound

if TYPE_CHECKING:
    from core.api.backend import BackendApi

DIFFERENT = 6
"""The exit code if the namespaces differ; 1 says that they could not be compared."""

_CLUSTERS = Targets((CLUSTER,), contexts=True, unfinished=True)


@click.command()
@target_argument("CLUSTER/NAMESPACE", _CLUSTERS, "left")
@target_argument("CLUSTER/NAMESPACE", _CLUSTERS, "right")
@json_option
def compare(left: str, right: str, as_json: bool) -> None:
    """Compare two namespaces, for example `compare lab/alpha/shop @prod/shop`; exits with 6 if they differ.

    A cluster is ENVIRONMENT/CLUSTER or @CONTEXT.
    """
    places = _place(left), _place(right)

    async def work(backend: BackendApi) -> tuple[list[ObjectPair], list[Unread]]:
        try:
            updates = [progress async for progress in backend.comparison.namespaces(*places)]
        except NotFound:
            await _name_the_mistake(backend, places)
            raise
        pairs = [pair for progress in updates for pair in progress.pairs if not pair.equal]
        return sorted(pairs, key=_order), [unread for progress in updates for unread in progress.unread]

    pairs, unread = run(work)
    if as_json:
        print_json([_record(pair) for pair in pairs])
    elif pairs:
        for line in columns([["kind", "name", "result", "differences"], *(_row(pair, places) for pair in pairs)]):
            say(line)
    _report_unread(unread)
    sys.exit(DIFFERENT if pairs else 0)


def _report_unread(unread: Sequence[Unread]) -> None:
    """Warn about the kinds that a server's role hides, and fail for any other kind that could not be read.

    A role hides kinds by design, whereas in a kubeconfig context nobody knows what the user should see.
    """
    hidden = [failure for failure in unread if failure.forbidden and not failure.cluster.context]
    if kinds := sorted({failure.kind for failure in hidden}):
        say(f"warning: not compared, because your role may not read them: {', '.join(kinds)}", err=True)
    if failures := [failure for failure in unread if failure not in hidden]:
        stop(FAILED, *(f"failed: {failure.kind} in {failure.cluster}: {failure.reason}" for failure in failures))


async def _name_the_mistake(backend: BackendApi, places: Sequence[NamespaceRef]) -> None:
    """Raises `NotFound` with what may have been meant."""
    for place in places:
        await locate(backend, str(place.cluster))
    for place in places:
        await require_namespace(backend, place.cluster, place.namespace)


def _place(text: str) -> NamespaceRef:
    # The name of a context may contain slashes, that of a namespace cannot.
    cluster, _, namespace = text.rstrip("/").rpartition("/")
    if cluster.startswith(CONTEXT) and cluster != CONTEXT and namespace:
        return NamespaceRef(ClusterRef(cluster, ""), namespace)
    environment, _, name = cluster.partition("/")
    if not (environment and name and namespace):
        raise click.UsageError(f"{text!r}: expected ENVIRONMENT/CLUSTER/NAMESPACE or @CONTEXT/NAMESPACE")
    return NamespaceRef(ClusterRef(environment, name), namespace)


def _order(pair: ObjectPair) -> tuple[str, str]:
    return pair.kind.kind, pair.target.name


def _result(pair: ObjectPair) -> str:
    if pair.left is None:
        return "only right"
    return "only left" if pair.right is None else "different"


def _row(pair: ObjectPair, places: Sequence[NamespaceRef]) -> list[str]:
    result = {"only left": f"only in {places[0]}", "only right": f"only in {places[1]}"}.get(_result(pair), "different")
    fields = [f"{field.path}: {field.left or 'none'} → {field.right or 'none'}" for field in pair.fields]
    remainder = [f"{pair.count - len(fields)} more"] if pair.count > len(fields) else []
    return [pair.kind.kind, pair.target.name, result, ", ".join([*fields, *remainder])]


def _record(pair: ObjectPair) -> dict[str, Any]:
    fields = [asdict(field) for field in pair.fields]
    identity = {"kind": pair.kind.kind, "version": pair.kind.version, "name": pair.target.name}
    return {**identity, "result": _result(pair), "count": pair.count, "fields": fields}
