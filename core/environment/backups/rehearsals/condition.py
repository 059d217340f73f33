"""The condition about rehearsals, from the machines' scheduled ones and the home's record of those on request."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, replace

from core.agent.backups.status import BackupStatus
from core.agent.rehearsals.jobs import read_results
from core.agent.rehearsals.result import Rehearsal
from core.api.status import ConditionStatus
from core.catalogue import library
from core.model.environment import Environment
from core.store.store import Store

TYPE = "BackupRehearsed"
_KEY, _MOST_NAMED = "rehearsals", 4


def record_rehearsals(
    store: Store, environment: Environment, component: str, results: Mapping[str, Sequence[Rehearsal]]
) -> None:
    """Replace the record of a cluster or Docker host. Logs are not kept."""
    rows = {machine: [asdict(replace(each, log="")) for each in own] for machine, own in results.items()}
    declared = sorted(_applications(environment))
    store.values.set(environment.name, component, _KEY, {"machines": rows, "declared": declared})


def recorded_rehearsals(store: Store, environment: Environment) -> dict[str, list[Rehearsal]]:
    """By machine, without those of applications that the document has lost since."""
    recorded, declared = {}, _applications(environment)
    for component in (*environment.clusters(), *environment.hosts()):
        record = store.values.get(environment.name, component.name, _KEY, {})
        removed = set(record.get("declared", ())) - declared
        for machine, rows in record.get("machines", {}).items():
            recorded[machine] = [each for each in read_results(rows) if each.application not in removed]
    return recorded


def _applications(environment: Environment) -> set[str]:
    declared = [pod.applications for pod in environment.pods()] + [host.applications for host in environment.hosts()]
    return {application.name for applications in declared for application in applications}


def rehearsal_conditions(
    store: Store, environment: Environment, statuses: Mapping[str, BackupStatus | None]
) -> tuple[ConditionStatus, ...]:
    """The condition `BackupRehearsed`, once there was a rehearsal."""
    return condition_of(last_rehearsals(store, environment, statuses), time.time())


def last_rehearsals(
    store: Store, environment: Environment, statuses: Mapping[str, BackupStatus | None], component: str | None = None
) -> list[Rehearsal]:
    """The results of each machine's last rehearsal, of either sort; with a component, only those of its machines."""
    recorded, machines = recorded_rehearsals(store, environment), store.machines.list(environment.name, component)
    scheduled = {machine: status.rehearsals for machine, status in statuses.items() if status}
    newest = (max(recorded.get(each.name, ()), scheduled.get(each.name, ()), key=_ended) for each in machines)
    return [result for results in newest for result in results]


def _ended(results: Sequence[Rehearsal]) -> float:
    return max((result.time for result in results), default=0)


def condition_of(results: Sequence[Rehearsal], now: float) -> tuple[ConditionStatus, ...]:
    """False if an application has failed. One that could not be judged is named, and is no fault."""
    results = told_apart(results)
    passed, skipped = [each for each in results if not each.problem], [each for each in results if each.skipped]
    if failed := [each for each in results if each.problem and not each.skipped]:
        return (ConditionStatus(TYPE, "False", "NotStarted", "; ".join(sentence(each, now) for each in failed)),)
    if not passed:
        return ()
    rest = [f"not rehearsed: {_names(skipped)}"] if skipped else []
    oldest = backup_name(min(each.backup for each in passed), now)
    named = [sentence(each, now) for each in passed] if len(passed) <= _MOST_NAMED else []
    message = "; ".join([*(named or [f"{len(passed)} applications started from {oldest}"]), *rest])
    return (ConditionStatus(TYPE, "True", "Started", message),)


def told_apart(results: Sequence[Rehearsal]) -> list[Rehearsal]:
    """Applications of the same name get their volumes after it."""
    counts = Counter(result.application for result in results)
    return [
        replace(each, application=f"{each.application} ({', '.join(each.volumes)})")
        if counts[each.application] > 1 and each.volumes
        else each
        for each in results
    ]


def sentence(result: Rehearsal, now: float) -> str:
    """What has become of one application."""
    name, backup = _names([result]), backup_name(result.backup, now)
    if result.skipped:
        return f"{name} was not rehearsed: {result.problem}"
    return (
        f"{name} did not start from {backup}: {result.problem}" if result.problem else f"{name} started from {backup}"
    )


def backup_name(written: float, now: float) -> str:
    """In UTC, as schedules are, and with the date unless that is today's."""
    if not written:
        return "a backup"
    is_today = time.gmtime(written)[:3] == time.gmtime(now)[:3]
    return f"the backup of {time.strftime('%H:%M' if is_today else '%Y-%m-%d %H:%M', time.gmtime(written))} UTC"


def _names(results: Iterable[Rehearsal]) -> str:
    """An application that is named after an entry of the catalogue is spelled like its title."""
    titles = {entry.title.lower(): entry.title for entry in library().entries.values()}
    return ", ".join(dict.fromkeys(titles.get(result.application, result.application) for result in results))
