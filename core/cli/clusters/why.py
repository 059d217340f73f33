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
    """Say why an object of a cluster is not healthy, for example `why @prod/payments/pod/web-1`."""

    async def work(backend: BackendApi) -> Diagnosis:
        return await backend.diagnosis.explain(await _target(backend, place))

    found = run(work)
    if as_json:
        print_json(_record(found))
        return
    for line in _lines(found):
        say(line)


async def _target(backend: BackendApi, place: str) -> Target:
    """The object that this text names; the kind decides whether a namespace precedes it."""
    if place.startswith(CONTEXT):
        known = [one.cluster for one in await backend.contexts.list()]
    else:
        known = [ref for ref in await backend.live.clusters() if not ref.context]
    ref, rest = _cluster(place, known)
    *before, word, name = rest if len(rest) > 1 else ("", "")
    if not word or not name:
        raise Refusal(f"{place} names no object", fix=_FORM)
    kind = await backend.tables.kind(ref, word)
    if len(before) != int(kind.namespaced):
        needed = "needs a namespace" if kind.namespaced else "has no namespace"
        raise Refusal(f"{place}: a {kind.kind} {needed}", fix=_FORM)
    return Target(ref, kind, name, before[0] if before else "")


def _cluster(place: str, known: Sequence[ClusterRef]) -> tuple[ClusterRef, list[str]]:
    """The cluster, and the words behind it; the name of a context may contain slashes, so the longest one counts."""
    found = [ref for ref in known if place.startswith(f"{ref}/")]
    if not found:
        there = ", ".join(map(str, known)) or "none"
        what = "context" if place.startswith(CONTEXT) else "deployed cluster"
        raise NotFound(f"{place} begins with no known {what}", fix=f"the clusters are: {there}")
    ref = max(found, key=lambda ref: len(str(ref)))
    return ref, place.removeprefix(f"{ref}/").split("/")


def _lines(found: Diagnosis) -> Iterator[str]:
    yield found.reason
    for finding in found.findings:
        if not found.reason.endswith(finding.text):
            yield from ("", finding.text)
        yield from (f"  {evidence.source}: {evidence.text}" for evidence in finding.evidence)
        yield from (f"  may help: {_title(link)}" for link in finding.remedies)
    yield from (["", *found.notes] if found.notes else [])


def _title(link: ActionLink) -> str:
    from core.actions import action

    found = action(link.action)
    return f"{found.title}: {link.target}" + (f" (key {found.key} in the console)" if found.key else "")


def _record(found: Diagnosis) -> dict[str, Any]:
    return {
        **_object(found.target),
        "health": found.health,
        "reason": found.reason,
        "findings": [_finding(finding) for finding in found.findings],
        "notes": list(found.notes),
        "taken": found.taken,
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
