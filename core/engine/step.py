"""Steps: what should hold, how to probe it, and how to apply it."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable, Sequence
from dataclasses import KW_ONLY, dataclass
from graphlib import CycleError, TopologicalSorter
from typing import TYPE_CHECKING, Literal, Protocol

if TYPE_CHECKING:
    from core.model.phases import Phase
    from core.model.ports.opening import Opening

Action = Literal["create", "update", "delete", "start", "restart", "stop", "run", "wait"]
Level = Literal["info", "warning", "error"]


@dataclass(frozen=True, slots=True)
class Change:
    """One difference between the actual and the desired state; a plan shows its diff.

    `subject` is the changed object ("file /etc/hosts", "unit etcd.service", "machine kube-2"). `before` and `after`
    are the texts to compare line by line, both empty if there are none. They never contain the content of a `secret`
    change. `opens` are the ports that it opens to others, or to more of them; `closes` is the opposite.
    """

    action: Action
    subject: str
    before: str = ""
    after: str = ""
    secret: bool = False
    opens: tuple[Opening, ...] = ()
    closes: tuple[Opening, ...] = ()


@dataclass(frozen=True, slots=True)
class Loss:
    """Something that no deployment can bring back.

    `name` is what a user types to accept it, a path from the component down: "alpha" for a cluster,
    "alpha/default/ledger" for a claim, "box/data" for a Docker volume, "alpha/shop/secret/token" for an object that
    Gondolier did not create. `text` is a sentence that says what is lost, and why. A "port" of somebody else
    that closes needs the same consent. The kind is "unknown" if a step cannot determine its losses.
    """

    kind: Literal["cluster", "host", "claim", "volume", "object", "port", "unknown"]
    name: str
    text: str


def closed_port(component: str, machine: str, port: int, protocol: str, text: str) -> Loss:
    return Loss("port", f"{component}/{machine}:{port}/{protocol.upper()}", text)


class Report(Protocol):
    """Adds a line to the deployment's report; must never be given a secret."""

    def __call__(self, text: str, level: Level = "info") -> None: ...


Probe = Callable[[], Awaitable[Sequence[Change]]]
Apply = Callable[[Sequence[Change], Report], Awaitable[None]]
Advice = Callable[[], Awaitable[Sequence[str]]]
Losses = Callable[[], Awaitable[Sequence[Loss]]]


@dataclass(frozen=True, slots=True)
class Step:
    """A node of the graph. It is finished when `probe` finds no changes, never because of a stored state.

    `id` is unique in a graph and stable between runs ("alpha/kube-2/etcd"). `target` is the machine or component that
    it changes, `component` the component that it belongs to, and `phase` its kind. `requires` are ids of steps that
    must succeed first, `after` ids of steps that must only end first; `core.environment.order` sets both, and `behind`.
    `deadline` is how many seconds may pass without progress (`core.support.deadlines`), across attempts. `probe`
    changes nothing; for a machine that does not exist yet it returns everything that would be created. `apply` gets
    the changes that the probe has just found.

    `behind` queues the step: it changes nothing until the steps with these ids, and all steps queued ahead of those,
    have succeeded. If it has nothing to change, it does not wait for them. `advice` returns warnings about the changes;
    only plans call it. `losses` returns what applying the step now would lose permanently; like a probe it changes
    nothing. It is called only if the probe has found changes, and raises if it cannot determine them. `removes` marks
    a step that exists only to remove something: if its probe fails, its losses count as unknown. A step is `settled` if
    a plan has just found no changes for it: a run probes it only after one of its dependencies has changed something.
    """

    id: str
    component: str
    target: str
    phase: Phase
    title: str
    probe: Probe
    apply: Apply
    _: KW_ONLY
    deadline: float = 300.0
    requires: frozenset[str] = frozenset()
    after: frozenset[str] = frozenset()
    behind: frozenset[str] = frozenset()
    advice: Advice | None = None
    losses: Losses | None = None
    removes: bool = False
    settled: bool = False

    @property
    def dependencies(self) -> frozenset[str]:
        """The ids of all steps that must end before this one starts."""
        return self.requires | self.after


def component_step(name: str, phase: Phase, title: str, probe: Probe, apply: Apply, *, deadline: float = 300.0) -> Step:
    """A step of the component or environment with this name, and of none of its machines."""
    return Step(f"{name}/{phase.key}", name, name, phase, title, probe, apply, deadline=deadline)


@dataclass(frozen=True, slots=True)
class Graph:
    """Steps, sorted so that each one follows the steps that it waits for."""

    steps: tuple[Step, ...]

    @classmethod
    def of(cls, steps: Iterable[Step]) -> Graph:
        """Sort steps by their dependencies.

        Raises:
            ValueError: an id is used twice, a dependency is unknown, or the dependencies are circular.
        """
        by_id = _by_id(steps)
        positions = {name: position for position, name in enumerate(by_id)}
        sorter = TopologicalSorter({step.id: step.dependencies | step.behind for step in by_id.values()})
        try:
            sorter.prepare()
        except CycleError as error:
            raise ValueError(f"steps wait for each other: {', '.join(sorted(set(error.args[1])))}") from error
        ordered: list[Step] = []
        while ready := sorted(sorter.get_ready(), key=positions.__getitem__):
            ordered += (by_id[name] for name in ready)
            sorter.done(*ready)
        return cls(tuple(ordered))

    def up_to(self, ids: Iterable[str]) -> Graph:
        """The part of the graph with these steps, and all that they wait for."""
        wanted = set(ids)
        for step in reversed(self.steps):
            if step.id in wanted:
                wanted |= step.dependencies | step.behind
        return Graph(tuple(step for step in self.steps if step.id in wanted))


def _by_id(steps: Iterable[Step]) -> dict[str, Step]:
    by_id: dict[str, Step] = {}
    for step in steps:
        if step.id in by_id:
            raise ValueError(f"duplicate step {step.id}")
        by_id[step.id] = step
    unknown = {dependency for step in by_id.values() for dependency in step.dependencies | step.behind} - by_id.keys()
    if unknown:
        raise ValueError(f"unknown steps: {', '.join(sorted(unknown))}")
    return by_id
