"""Keeps a scaled count of workers, gateways or replicas when the same file is applied again."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress

from core.backend.runs.counts import Counted, counts_of
from core.environment.runs import SCALINGS
from core.model.environment import Environment
from core.model.scaling import ScalingLimit, with_group_like, with_replicas
from core.store.documents import parse_stored
from core.store.store import Store
from core.support.errors import Trouble


def keep_counts(store: Store, deployed: Environment, document: Environment) -> tuple[Environment, list[str]]:
    """Keep each scaled count that the document does not change; return the resulting document and the warnings."""
    present, wanted, warnings = counts_of(deployed), counts_of(document), []
    differing = [counted for counted in wanted if present.get(counted, wanted[counted]) != wanted[counted]]
    for counted, declared in _last_declared(store, deployed.name, differing).items():
        # No action removes the last worker or gateway, so a document's 0 is the only way back.
        if declared == wanted[counted] and (declared or "/" in counted.target):
            # A lower maximum in the document is a change of its own.
            with suppress(ScalingLimit):
                document = _with_count(document, deployed, counted, present[counted])
                warnings.append(
                    f"{counted.target} keeps the {present[counted]} {counted.what} that it was scaled to – "
                    f"the document's {declared} counts again once you change it, or scale back"
                )
    return document, warnings


def _with_count(document: Environment, deployed: Environment, counted: Counted, count: int) -> Environment:
    if counted.what == "replicas":
        return with_replicas(document, counted.target, count)
    cluster, _, pool = counted.target.partition("/")
    return with_group_like(document, deployed, cluster, "gateway" if counted.what == "gateways" else "worker", pool)


def _last_declared(store: Store, environment: str, wanted: Iterable[Counted]) -> dict[Counted, int]:
    """For each count, the value that the last run other than a scaling has changed it to."""
    declared, previous = dict[Counted, int](), dict[Counted, int]()
    for action, counts in _history(store, environment) if wanted else ():
        if action not in SCALINGS:
            changed = (counted for counted in wanted if counted in counts and counts[counted] != previous.get(counted))
            declared |= {counted: counts[counted] for counted in changed}
        previous = dict(counts)
    return declared


def _history(store: Store, environment: str) -> Iterator[tuple[str, Mapping[Counted, int]]]:
    """The action and counts of each run, oldest first. A document that this version cannot read has no counts."""
    by_text: dict[str, dict[Counted, int]] = {}
    for run in reversed(store.deployments.list(environment)):
        if run.document not in by_text:
            by_text[run.document] = {}
            with suppress(Trouble):
                by_text[run.document] = counts_of(parse_stored(run.document, environment))
        yield run.action, by_text[run.document]
