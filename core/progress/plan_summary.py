"""The summary of a plan: what is created, changed, restarted, removed, opened, closed and lost.

The summary follows from the steps alone, so the plans that a server has stored have one too.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Literal, NamedTuple, get_args

from core.api.home.losses import names_to_accept
from core.api.home.runs import PlanChange, PlanStep
from core.model.phases import Phase, Stage
from core.model.ports.opening import Opening
from core.progress.opened_ports import by_audience
from core.progress.stages import phase_of
from core.support.errors import NOT_KNOWN_YET
from core.support.spelling import counted, listed

Verb = Literal["Creates", "Removes", "Changes", "Restarts", "Opens", "Closes", "Loses"]

NOTHING = "nothing"

_NOTHING_KNOWN = f"{NOTHING}, as far as could be checked"
_ALWAYS: tuple[Verb, ...] = ("Creates", "Restarts", "Opens", "Loses")
_VERBS: dict[str, Verb] = {"create": "Creates", "restart": "Restarts", "delete": "Removes"}
_MACHINE = "machine"
_MOST_MACHINES = 30
_INCIDENTAL = ("record of ", "inventory of ", "endpoints of ", "mark of ", "warning about ", "image ")
_RESTARTING_PHASES = (Phase.RECREATE_POD, Phase.RESTART_CONTAINERS, Phase.RECREATE_CONTAINERS)
_MAIN_PHASES = (Phase.PREPARE_UPGRADE, Phase.WORKLOAD, Phase.CONTAINER, Phase.RELEASE)
_DRAIN = "+cordon, and move "
_EMPTIED = "data in emptyDir volumes of "
_WORKLOADS = ("Deployment ", "StatefulSet ", "DaemonSet ")
_KEEPS_PODS = re.compile(r"[+-]\s*(replicas:? \d+|strategy Recreate)")


class _Effect(NamedTuple):
    verb: Verb
    subject: str
    machine: str = ""


def plan_summary(steps: Sequence[PlanStep]) -> dict[Verb, str]:
    """The summary as a phrase for each verb; it also says if nothing is created, restarted, opened or lost."""
    effects = list(dict.fromkeys(_effects(steps)))
    nothing = _NOTHING_KNOWN if any(step.trouble for step in steps) else NOTHING
    phrases = {verb: _phrase([effect for effect in effects if effect.verb == verb]) for verb in get_args(Verb)}
    staying = {effect.machine for effect in effects if effect.verb == "Changes"}
    if not phrases["Restarts"] and any(step.target in staying and _is_undecided(step) for step in steps):
        phrases["Restarts"] = _NOTHING_KNOWN
    phrases["Opens"] = _ports(opening for step in steps for opening in step.opens or ())
    phrases["Closes"] = _ports(opening for step in steps for opening in step.closes)
    if any(step.opens is None for step in steps):
        del phrases["Opens"]
    return {verb: phrase or nothing for verb, phrase in phrases.items() if phrase or verb in _ALWAYS}


def _ports(openings: Iterable[Opening]) -> str:
    audiences = by_audience(openings)
    return "; ".join(": ".join(filter(None, (audience, listed(texts)))) for audience, texts in audiences.items())


def removed_machines(steps: Sequence[PlanStep]) -> list[str]:
    """The names of the machines that go."""
    return [effect.machine for effect in _on_machines(steps) if effect.verb == "Removes"]


def machines_first(steps: Sequence[PlanStep]) -> list[PlanStep]:
    """The steps of machines that come or go, those of other machines, then the rest."""
    whole = {effect.machine for effect in _on_machines(steps)}
    return sorted(steps, key=lambda step: (step.target not in whole, not _machine_of(step)))


def _effects(steps: Sequence[PlanStep]) -> Iterator[_Effect]:
    """The effects of the steps, except the details of a new cluster or of a machine that comes or goes."""
    machines, clusters = list(_on_machines(steps)), [step.component for step in steps if _founds_cluster(step)]
    whole = {effect.machine for effect in machines if effect.verb != "Restarts"}
    yield from machines
    yield from (_Effect("Creates", f"cluster {name}") for name in clusters)
    for step in sorted(steps, key=lambda step: _phase(step) not in _MAIN_PHASES):
        if (phase := _phase(step)) and phase.stage is Stage.APPLICATIONS:
            yield from (_on_application(step, change) for change in _changes(step))
        elif step.target not in whole and step.component not in clusters:
            yield from filter(None, (_on_infrastructure(step, change) for change in _changes(step)))
    drained = sorted(
        (pod for step in steps for pod in _drained_pods(step)), key=lambda pod: pod.startswith("kube-system/")
    )
    if drained:
        yield _Effect("Restarts", f"{counted(len(drained), 'drained pod')} ({listed(drained, 3)})")
    losses = [loss for step in steps for loss in step.losses if loss.kind != "port"]
    yield from (_Effect("Loses", name) for name in names_to_accept(losses))
    subjects = (change.subject for step in steps for change in step.changes)
    yield from (_Effect("Loses", subject) for subject in subjects if subject.startswith(_EMPTIED))


def _phase(step: PlanStep) -> Phase | None:
    return phase_of(step.id, step.phase, in_cluster=True)


def _on_machines(steps: Sequence[PlanStep]) -> Iterator[_Effect]:
    for change in (change for step in steps for change in step.changes):
        noun, _, name = change.subject.partition(" ")
        if noun == _MACHINE:
            yield _Effect(_VERBS.get(change.action, "Changes"), _MACHINE, name)


def _drained_pods(step: PlanStep) -> Iterator[str]:
    for line in (line for change in step.changes for line in change.diff):
        if line.startswith(_DRAIN):
            yield from line.removeprefix(_DRAIN).split(", ")


def _founds_cluster(step: PlanStep) -> bool:
    return any((change.action, change.subject) == ("create", "authority ca") for change in step.changes)


def _is_undecided(step: PlanStep) -> bool:
    """Whether the step's changes depend on a machine that does not exist yet.

    The plan then has the change "create" with the step's title as its subject.
    """
    return any((change.action, change.subject) == ("create", step.title) for change in step.changes)


def _machine_of(step: PlanStep) -> str:
    return step.target if step.id.startswith(f"{step.component}/{step.target}/") else ""


def _changes(step: PlanStep) -> Iterator[PlanChange]:
    omitted = (*_INCIDENTAL, _EMPTIED, f"{_MACHINE} ")
    return (change for change in step.changes if change.action != "wait" and not change.subject.startswith(omitted))


def _on_application(step: PlanStep, change: PlanChange) -> _Effect:
    if _phase(step) in _RESTARTING_PHASES:
        return _Effect("Restarts", f"the containers of {step.target}")
    if change.action == "update" and not _keeps_pods(change):
        if _phase(step) in (Phase.WORKLOAD, Phase.CONTAINER):
            return _Effect("Restarts", change.subject)
        if change.subject.startswith(_WORKLOADS):
            return _Effect("Restarts", f"{change.subject} (if its pod template changes)")
    return _Effect(_VERBS.get(change.action, "Changes"), change.subject)


def _keeps_pods(change: PlanChange) -> bool:
    changed = [line for line in change.diff if line.startswith(("+", "-"))]
    return bool(changed) and all(map(_KEEPS_PODS.fullmatch, changed))


def _on_infrastructure(step: PlanStep, change: PlanChange) -> _Effect | None:
    machine = _machine_of(step)
    if change.action == "restart":
        return _Effect("Restarts", change.subject.removeprefix("unit ").removesuffix(".service"), step.target)
    if _phase(step) is Phase.NODE_UPDATE:
        return _Effect("Removes", change.subject) if change.action == "delete" else None
    if machine or change.subject.startswith(("file ", "directory ", "program ", "unit ")):
        return _Effect("Changes", "software and settings", step.target)
    return _Effect("Changes" if _is_undecided(step) else _VERBS.get(change.action, "Changes"), change.subject)


def _phrase(effects: Sequence[_Effect]) -> str:
    """The effects as one phrase, in which subjects on the same machines are named together."""
    machines_of: dict[str, list[str]] = {}
    for effect in effects:
        machines_of.setdefault(effect.subject, []).append(effect.machine)
    whole = machines_of.pop(_MACHINE, [])
    subjects_on: dict[str, list[str]] = {}
    for subject, machines in machines_of.items():
        subjects_on.setdefault(listed(machines), []).append(subject)
    parts = [f"{listed(subjects)} on {place}" if place else listed(subjects) for place, subjects in subjects_on.items()]
    named = f"{counted(len(whole), _MACHINE)} ({listed(whole, _MOST_MACHINES)})"
    return "; ".join([named, *parts] if whole else parts)


def for_reading(step: PlanStep) -> PlanStep:
    """The step as people see it: a wait does not claim its result, and reasons do not look like added lines."""
    title = f"wait until {step.title}" if step.title.endswith(" is ready") else step.title
    return replace(step, title=title, changes=tuple(map(_with_notes, step.changes)))


def _with_notes(change: PlanChange) -> PlanChange:
    if change.action != "wait" and not "".join(change.diff[:1]).startswith(f"+{NOT_KNOWN_YET}"):
        return change
    before = [f"now: {line[1:]}" for line in change.diff if line.startswith("-")]
    after = [("wanted: " if before else "") + line[1:] for line in change.diff if line.startswith("+")]
    return replace(change, diff=(*before, *after))
