"""Takes the judge and both targets through the phases side by side, and records what each of them shows."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path

from tests.compose import engine, stranger
from tests.compose.cases import PHASES, TARGETS, Case
from tests.compose.deployment import ADDRESSES, Deployment, deployment_running
from tests.compose.images import Publisher
from tests.compose.witness import Hearing, witness_running
from tests.kubernetes.fence import services_fenced
from tests.kubernetes.lab import Lab, Wire, registry_running
from tests.mirror.gate import STORY_IMAGES

JUDGE, NOBODY = "compose", ""

Observation = dict[tuple[str, str], object]
"""A value for each case and aspect. An open port that belongs to no case is `NOBODY`'s."""

_WIRE = Wire("judge-registry", "judgereg0", "judgereg1", "10.78.61.1", "10.78.61.2")
_IMAGES = (*STORY_IMAGES, "traefik")
_ROUND, _QUIET, _LIMIT = 8.0, 60.0, 600.0
"""Seconds: for a service to answer; without a change, after which a difference is final; for a site to settle."""


@dataclass
class Observer:
    """Watches one machine."""

    address: str
    cases: Sequence[Case]
    hearing: Hearing = field(default_factory=Hearing)
    phases: dict[str, Observation] = field(default_factory=dict)
    _earlier_runs: Counter[str] = field(default_factory=Counter)

    def settle(self, phase: str, is_final: Callable[[Observation], bool]) -> None:
        """Record what shows twice in a row and is final, or else what has stopped changing."""
        began = changed = time.monotonic()
        last = self._observe(phase)
        while time.monotonic() < min(changed + _QUIET, began + _LIMIT):
            if (current := self._observe(phase)) != last:
                last, changed = current, time.monotonic()
            elif is_final(current):
                break
        self.phases[phase], self._earlier_runs = last, self.hearing.runs()

    def _observe(self, phase: str) -> Observation:
        looks = {service: look for case in self.cases for service, look in case.looks.items()}
        seen, pages = self.hearing.ask(phase, looks, _ROUND), stranger.answers(self.address)
        runs = self.hearing.runs() - self._earlier_runs
        observation: Observation = {(self._owner(*page), f"port {page[0]}"): page[1] for page in pages.items()}
        for case in self.cases:
            observation |= {(case.name, f"{service} sees"): seen[service] for service in case.looks}
            # A Docker host tries a version in a second container, so only one-off services have equal numbers.
            observation |= {(case.name, f"{service} started"): bool(runs[service]) for service in case.looks}
            observation |= {(case.name, f"{service} ran"): runs[service] for service in case.one_offs}
            observation |= {(case.name, "visit"): stranger.visit(self.address, case.domain)} if case.domain else {}
        return observation

    def _owner(self, port: int, page: str) -> str:
        owners = (case for case in self.cases if port in case.ports or page.partition(":")[0] in case.services)
        return next((case.name for case in owners), NOBODY)


@dataclass(frozen=True)
class Trial:
    """The observers by site, and the deployments by target."""

    cases: Sequence[Case]
    observers: Mapping[str, Observer]
    deployments: Mapping[str, Deployment]

    def differences(self, target: str, name: str) -> list[str]:
        """What a case shows otherwise than under Compose, unless it states that and the report has told of it."""
        phases = self.observers[target].phases.items()
        return [text for phase, seen in phases for case, text in self._compare(target, phase, seen) if case == name]

    def observe(self, site: str, phase: str) -> None:
        """Print what the judge shows, and where a target differs, since a whole trial takes long."""
        observer = self.observers[site]
        if site == JUDGE:
            observer.settle(phase, lambda seen: [] not in seen.values() and "FAILED" not in str(seen))
            lines = [
                (name, f"{phase}: {aspect}: {value!r}") for (name, aspect), value in observer.phases[phase].items()
            ]
        else:
            observer.settle(phase, lambda seen: not any(self._compare(site, phase, seen)))
            lines = list(self._compare(site, phase, observer.phases[phase]))
        print("".join(f"{site}: {name}: {text}\n" for name, text in lines), end="")

    def _compare(self, target: str, phase: str, seen: Observation) -> Iterator[tuple[str, str]]:
        expected, cases = self.observers[JUDGE].phases[phase], {case.name: case for case in self.cases}
        conversions = self.deployments[target].conversions
        for name, aspect in sorted({*expected, *seen}):
            right, actual = expected.get((name, aspect), "closed"), seen.get((name, aspect), "closed")
            is_stated = name and cases[name].excuses(target, phase, aspect, actual, conversions[name].report)
            if actual != right and not is_stated:
                yield name, f"{phase}: {aspect}: {actual!r}, under Compose {right!r}"


def hold_trial(folder: Path, cases: Sequence[Case], variables: Mapping[str, str]) -> Trial:
    """Gondolier runs with these `variables`. No machine is left afterwards."""
    observers = {site: Observer(address, cases) for site, address in {JUDGE: engine.ADDRESS, **ADDRESSES}.items()}
    hearings = {observer.address: observer.hearing for observer in observers.values()}
    with ExitStack() as stack:
        stack.enter_context(services_fenced())
        registry = stack.enter_context(registry_running(_WIRE, _IMAGES))
        witness = stack.enter_context(witness_running(_WIRE.host_address, hearings))
        (publisher := Publisher(registry.removeprefix("http://"), witness)).publish_all()
        enter = ("env", *(f"{name}={value}" for name, value in variables.items()))
        labs = {site: _furnished(Lab(folder / site, registry, enter), cases) for site in observers}
        judge = stack.enter_context(engine.engine_running(labs[JUDGE], cases))
        deployments = {name: stack.enter_context(deployment_running(labs[name], name, cases)) for name in TARGETS}
        trial = Trial(cases, observers, deployments)
        for phase in PHASES:
            _go_through(phase, trial, judge)
            publisher.move_latest(f"after-{phase}")
    return trial


def _furnished(lab: Lab, cases: Sequence[Case]) -> Lab:
    for case in cases:
        case.write(lab.home / "projects")
    lab.configure()
    return lab


def _go_through(phase: str, trial: Trial, judge: engine.Engine) -> None:
    began = time.monotonic()

    def perform(site: str, actor: engine.Engine | Deployment) -> None:
        getattr(actor, phase)()
        performed = time.monotonic()
        if site != JUDGE:
            verdict.result()
        trial.observe(site, phase)
        print(f"{phase} on {site}: {performed - began:.0f} s, and observed after {time.monotonic() - began:.0f} s")

    with ThreadPoolExecutor() as pool:
        verdict = pool.submit(perform, JUDGE, judge)
        for future in [verdict, *(pool.submit(perform, *entry) for entry in trial.deployments.items())]:
            future.result()
