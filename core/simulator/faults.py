"""Faults of the simulator: the known kinds as data, and the active faults.

The parts of the simulator check for faults before they act: `active` returns an active fault, `consume` also uses up
one of its occurrences. A fault without a count stays active until it is cleared or its duration has passed.
"""

from __future__ import annotations

import itertools
import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import asdict, dataclass, field
from typing import Any, Literal, Protocol

Scope = Literal["environment", "machine", "pod"]
Value = float | str


class UnknownFault(ValueError):
    """An unknown kind of fault, or wrong parameters; the message says what is allowed."""


class Subject(Protocol):
    """The target of a fault: anything with an environment and a name, such as a machine."""

    @property
    def environment(self) -> str: ...

    @property
    def name(self) -> str: ...


@dataclass(frozen=True, slots=True)
class MachineRef:
    """A machine that does not exist yet."""

    environment: str
    name: str


@dataclass(frozen=True, slots=True)
class FaultKind:
    """A kind of fault: its parameters with their defaults, the part of the simulator it affects, and a description.

    `scopes` are its possible targets; `count` is the default number of occurrences, None for no limit. `negative`
    allows negative parameters. The field names are the keys of `gondolier simulator kinds --json`.
    """

    name: str
    takes: Mapping[str, Value]
    scopes: tuple[Scope, ...]
    where: str
    sentence: str
    count: int | None = None
    negative: bool = False


KINDS: dict[str, FaultKind] = {
    kind.name: kind
    for kind in (
        FaultKind(
            "ssh-drop",
            {"after_bytes": 0.0, "after_ms": 0.0},
            ("environment", "machine"),
            "ssh",
            "the SSH connection drops during a command, after this many bytes of output or milliseconds",
            count=1,
        ),
        FaultKind(
            "connection-refused",
            {},
            ("environment", "machine"),
            "ssh",
            "the machine's SSH port refuses connections",
        ),
        FaultKind(
            "wrong-host-key",
            {},
            ("environment", "machine"),
            "ssh",
            "the machine presents a different host key than the pinned one",
        ),
        FaultKind(
            "create-error",
            {"fault": "No valid host was found."},
            ("environment", "machine"),
            "provider",
            "creating a machine ends in status error, with this message",
            count=1,
        ),
        FaultKind(
            "quota-exceeded",
            {"machines": 0.0},
            ("environment",),
            "provider",
            "the environment can have at most this many machines",
        ),
        FaultKind(
            "machine-vanished",
            {},
            ("machine",),
            "provider",
            "the machine and its disk disappear without notice",
            count=1,
        ),
        FaultKind(
            "slow-machine",
            {"factor": 5.0, "latency_ms": 0.0},
            ("environment", "machine"),
            "shell",
            "everything on the machine takes this many times longer, plus this many milliseconds",
        ),
        FaultKind(
            "disk-full",
            {},
            ("environment", "machine"),
            "files",
            "writing a file fails: no space left on device",
        ),
        FaultKind(
            "package-outdated",
            {"package": "linux-image-amd64", "version": 99.0},
            ("environment", "machine"),
            "shell",
            "the machine's package sources have this newer version of an installed package",
        ),
        FaultKind(
            "package-sources-away",
            {},
            ("environment", "machine"),
            "shell",
            "new package lists cannot be fetched",
        ),
        FaultKind(
            "tag-moved",
            {"image": ""},
            ("environment",),
            "registry",
            "the tag of this image, or else of every image, points to a new digest",
        ),
        FaultKind(
            "clock-skew",
            {"seconds": 300.0},
            ("environment", "machine"),
            "clock",
            "the machine's clock is this many seconds ahead, or behind if negative",
            negative=True,
        ),
        FaultKind(
            "etcd-member-down",
            {},
            ("environment", "machine"),
            "etcd",
            "the machine's etcd member does not answer and does not count towards the quorum",
        ),
        FaultKind(
            "api-away",
            {},
            ("environment", "machine"),
            "kubernetes",
            "the Kubernetes API refuses connections",
        ),
        FaultKind(
            "pod-crash-loop",
            {"status": 1.0},
            ("environment", "machine", "pod"),
            "kubelet",
            "containers of pods with this name prefix exit with this status right after they start",
        ),
    )
}
"""All kinds of faults by name."""


@dataclass(slots=True)
class Fault:
    """An injected fault. An empty `machine` or `pod` means all of them; `pod` is a prefix of names.

    `left` is the remaining number of uses, None for no limit; `until` is its end in seconds since the epoch.
    """

    id: int
    kind: str
    environment: str
    machine: str = ""
    pod: str = ""
    parameters: dict[str, Value] = field(default_factory=dict)
    left: int | None = None
    until: float | None = None

    def number(self, parameter: str) -> float:
        """A parameter as a number."""
        return float(self.parameters[parameter])

    def text(self, parameter: str) -> str:
        """A parameter as text."""
        return str(self.parameters[parameter])

    def applies_to(self, subject: Subject, pod: str) -> bool:
        """Whether it applies to a subject, or to a pod on it."""
        matches_subject = self.environment == subject.environment and self.machine in ("", subject.name)
        return matches_subject and pod.startswith(self.pod) and bool(pod or not self.pod)


class Faults:
    """The active faults. `listen` reports changes: a fault was injected, cleared or has ended."""

    def __init__(self, clock: Callable[[], float] = time.time) -> None:
        self._clock = clock
        self._faults: dict[int, Fault] = {}
        self._numbers = itertools.count(1)
        self._listeners: list[Callable[[], None]] = []

    def listen(self, listener: Callable[[], None]) -> None:
        """Call a function after each change. The end of a fault's duration is not reported."""
        self._listeners.append(listener)

    def inject(
        self,
        kind: str,
        environment: str,
        machine: str = "",
        pod: str = "",
        parameters: Mapping[str, Value] | None = None,
        *,
        count: int | None = None,
        duration: float | None = None,
    ) -> Fault:
        """Inject a fault.

        Raises:
            UnknownFault: the kind does not exist, or does not accept such a parameter or target.
        """
        fault_kind = _validated_kind(kind, machine, pod, parameters or {})
        fault = Fault(
            id=next(self._numbers),
            kind=kind,
            environment=environment,
            machine=machine,
            pod=pod,
            parameters={**fault_kind.takes, **(parameters or {})},
            left=count if count is not None else fault_kind.count if duration is None else None,
            until=self._clock() + duration if duration is not None else None,
        )
        self._faults[fault.id] = fault
        self._notify()
        return fault

    def active(self, kind: str, subject: Subject, pod: str = "") -> Fault | None:
        """The oldest active fault of a kind for a target, without using it up."""
        return next((fault for fault in self.all() if fault.kind == kind and fault.applies_to(subject, pod)), None)

    def consume(self, kind: str, subject: Subject, pod: str = "") -> Fault | None:
        """Like `active`, but counts as one use."""
        fault = self.active(kind, subject, pod)
        if fault is not None and fault.left is not None:
            fault.left -= 1
            if fault.left <= 0:
                self.clear(fault.id)
        return fault

    def all(self) -> Iterator[Fault]:
        """All active faults, oldest first."""
        if not self._faults:
            return iter(())
        now = self._clock()
        return (fault for fault in list(self._faults.values()) if fault.until is None or fault.until > now)

    def clear(self, number: int | None = None, *, environment: str | None = None) -> int:
        """Clear one fault, those of an environment, or all; returns their number."""
        removed = [
            fault.id
            for fault in self._faults.values()
            if number in (None, fault.id) and environment in (None, fault.environment)
        ]
        for id in removed:
            del self._faults[id]
        if removed:
            self._notify()
        return len(removed)

    def dump(self) -> list[dict[str, Any]]:
        """All faults as JSON values."""
        return [asdict(fault) for fault in self.all()]

    def load(self, saved: list[dict[str, Any]]) -> None:
        """Restore the result of `dump`."""
        self._faults = {fault.id: fault for fault in (Fault(**values) for values in saved)}
        self._numbers = itertools.count(max(self._faults, default=0) + 1)

    def _notify(self) -> None:
        for listener in list(self._listeners):
            listener()


def _validated_kind(kind: str, machine: str, pod: str, parameters: Mapping[str, Value]) -> FaultKind:
    fault_kind = KINDS.get(kind)
    if fault_kind is None:
        raise UnknownFault(f"unknown fault {kind}; known kinds: {', '.join(KINDS)}")
    targets: dict[Scope, str] = {"machine": machine, "pod": pod}
    for scope, target in targets.items():
        if target and scope not in fault_kind.scopes:
            raise UnknownFault(f"{kind} applies to {' or '.join(fault_kind.scopes)}, not to {scope}")
    if fault_kind.scopes == ("machine",) and not machine:
        raise UnknownFault(f"{kind} applies to one machine, which must be named")
    for name, value in parameters.items():
        _check_parameter(fault_kind, name, value)
    return fault_kind


def _check_parameter(kind: FaultKind, name: str, value: Value) -> None:
    if name not in kind.takes:
        raise UnknownFault(f"{kind.name} takes {', '.join(kind.takes) or 'no parameter'}, not {name}")
    if isinstance(kind.takes[name], float) and not isinstance(value, int | float):
        raise UnknownFault(f"{name} of {kind.name} must be a number, not {value!r}")
    if isinstance(value, int | float) and value < 0 and not kind.negative:
        raise UnknownFault(f"{name} of {kind.name} cannot be below 0")
