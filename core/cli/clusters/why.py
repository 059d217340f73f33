"""`gondolier why`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any

import click

from core.api.live.diagnosis import ActionLink, Diagnosis, Evidence, Finding
from core.api.objects import CONTEXT, ClusterRef, Target
from core.cli.output import say
from core.cli.running import json_option, print_json, run
from core.support.errors import NotFound, Refusal

if TYPE_CHECKING:
    from core.api.backend import BackendApi

_FORM = "write @CONTEXT/NAMESPACE/KIND/NAME or ENVIRONMENT/CLUSTER/NAMESPACE/KIND/NAME, without a namespace for a node"


@click.command()
@click.argument("place", metavar="@CONTEXT/NAMESPACE/KIND/NAME|ENVIRONMENT/CLUSTER/NAMESPACE/KIND/NAME")
@json_option
def why(place: str, as_json: bool) -> None:
    """Explain why an object of a cluster is not healthy, for example `why @prod/payments/pod/web-1`."""

    async def work(backend: BackendApi) -> Diagnosis:
        return await backend.diagnosis.explain(await _target(backend, place))

    diagnosis = run(work)
    if as_json:
        print_json(_record(diagnosis))
        return
    for line in _lines(diagnosis):
        say(line)


async def _target(backend: BackendApi, place: str) -> Target:
    """The object that this text names; the kind decides whether a namespace precedes it."""
    if place.startswith(CONTEXT):
        clusters = [context.cluster for context in await backend.contexts.list()]
    else:
        clusters = [ref for ref in await backend.live.clusters() if not ref.context]
    ref, rest = _cluster(place, clusters)
    *before, kind_name, name = rest if len(rest) > 1 else ("", "")
    if not kind_name or not name:
        raise Refusal(f"{place} names no object", fix=_FORM)
    kind = await backend.tables.kind(ref, kind_name)
    if len(before) != int(kind.namespaced):
        needed = "needs a namespace" if kind.namespaced else "has no namespace"
        raise Refusal(f"{place}: a {kind.kind} {needed}", fix=_FORM)
    return Target(ref, kind, name, before[0] if before else "")


def _cluster(place: str, clusters: Sequence[ClusterRef]) -> tuple[ClusterRef, list[str]]:
    """The cluster, and the rest of the path; the name of a context may contain slashes, so the longest one counts."""
    matching = [ref for ref in clusters if place.startswith(f"{ref}/")]
    if not matching:
        names = ", ".join(map(str, clusters)) or "none"
        noun = "context" if place.startswith(CONTEXT) else "deployed cluster"
        raise NotFound(f"{place} begins with no known {noun}", fix=f"the clusters are: {names}")
    ref = max(matching, key=lambda ref: len(str(ref)))
    return ref, place.removeprefix(f"{ref}/").split("/")


def _lines(diagnosis: Diagnosis) -> Iterator[str]:
    yield diagnosis.reason
    for finding in diagnosis.findings:
        if not diagnosis.reason.endswith(finding.text):
            yield from ("", finding.text)
        yield from (f"  {evidence.source}: {evidence.text}" for evidence in finding.evidence)
        yield from (f"  may help: {_title(link)}" for link in finding.remedies)
    yield from (["", *diagnosis.notes] if diagnosis.notes else [])


def _title(link: ActionLink) -> str:
    from core.actions import action

    remedy = action(link.action)
    return f"{remedy.title}: {link.target}" + (f" (key {remedy.key} in the console)" if remedy.key else "")


def _record(diagnosis: Diagnosis) -> dict[str, Any]:
    return {
        **_object(diagnosis.target),
        "health": diagnosis.health,
        "reason": diagnosis.reason,
        "findings": [_finding(finding) for finding in diagnosis.findings],
        "notes": list(diagnosis.notes),
        "taken": diagnosis.taken,
    }


def _finding(finding: Finding) -> dict[str, Any]:
    return {
        "cause": finding.cause,
        "text": finding.text,
        "health": finding.health,
        "container": finding.container,
        "node": finding.node,
        "evidence": [_evidence(evidence) for evidence in finding.evidence],
        "remedies": [{"action": link.action, **_object(link.target)} for link in finding.remedies],
    }


def _evidence(evidence: Evidence) -> dict[str, Any]:
    return {name: getattr(evidence, name) for name in ("source", "text", "time", "count")}


def _object(target: Target) -> dict[str, str]:
    return {
        "cluster": str(target.cluster),
        "namespace": target.namespace,
        "kind": target.kind.kind,
        "name": target.name,
    }
