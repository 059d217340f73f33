"""`gondolier why`."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import click

from core.api.objects import Target
from core.cli.arguments import (
    CLUSTER,
    Targets,
    target_argument,
)
from core.cli.clusters.places import advising, locate
from core.cli.output import say
from core.cli.running import json_option, print_json, run
from core.support.errors import Refusal, UnknownName

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.api.live.diagnosis import ActionLink, Diagnosis, Evidence, Finding

_FORM = "write @CONTEXT/NAMESPACE/KIND/NAME or ENVIRONMENT/CLUSTER/NAMESPACE/KIND/NAME, without a namespace for a node"


@click.command()
@target_argument(
    "@CONTEXT/NAMESPACE/KIND/NAME|ENVIRONMENT/CLUSTER/NAMESPACE/KIND/NAME",
    Targets((CLUSTER,), contexts=True, unfinished=True),
    "place",
)
@json_option
def why(place: str, as_json: bool) -> None:
    """Explain why an object of a cluster is not healthy, for example `why @prod/payments/pod/web-1`."""

    async def work(backend: BackendApi) -> Diagnosis:
        target = await _target(backend, place)
        async with advising(backend, target):
            return await backend.diagnosis.explain(target)

    diagnosis = run(work)
    if as_json:
        print_json(_record(diagnosis))
        return
    for line in _lines(diagnosis):
        say(line)


async def _target(backend: BackendApi, place: str) -> Target:
    """The object that this text names; the kind decides whether a namespace precedes it."""
    (ref, *_), rest = await locate(backend, place)
    *before, kind_name, name = rest if len(rest) > 1 else ("", "")
    if not kind_name or not name:
        raise Refusal(f"{place} names no object", fix=_FORM)
    try:
        kind = await backend.tables.kind(ref, kind_name)
    except UnknownName:
        # In `shop/pod`, the kind is not misspelt: the name is missing.
        if not before and any(name.lower() in served.names for served in await backend.tables.kinds(ref)):
            raise Refusal(f"{place} names no object: a name must follow {name}", fix=_FORM) from None
        raise
    if len(before) != int(kind.namespaced):
        needed = "needs a namespace" if kind.namespaced else "has no namespace"
        raise Refusal(f"{place}: a {kind.kind} {needed}", fix=_FORM)
    return Target(ref, kind, name, before[0] if before else "")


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
