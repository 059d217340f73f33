"""The machines that a request names, each with its name, its role and its jump host. Nothing is contacted."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import count

from core.backend.init.interview import Interview
from core.backend.init.layout import Layout
from core.backend.init.listings.entries import jump_chain
from core.backend.init.listings.reading import read_listing
from core.model.destinations import Destination, parse_destination, split_destinations
from core.support.errors import Refusal

RequestedMachines = dict[str, Destination]
"""Machines by the subject of their findings."""


def named_machines(interview: Interview) -> RequestedMachines:
    """Those that were typed or listed. Raises `Refusal` if one is wrong."""
    request = interview.request
    machines = _typed(interview) if request.listing is None else _listed(interview, request.listing)
    if request.jump:
        jump = jump_chain(request.jump)
        machines = {subject: replace(machine, jump=jump) for subject, machine in machines.items()}
    return machines


def _typed(interview: Interview) -> RequestedMachines:
    texts = split_destinations(" ".join(interview.request.destinations))
    if repeated := next((text for text in texts if texts.count(text) > 1), None):
        raise Refusal(f"{repeated} is named twice", fix="name each machine once")
    if not texts:
        raise Refusal("no machine is named", fix="name one, such as root@203.0.113.7")
    machines = {text: parse_destination(text) for text in texts}
    return {text: replace(machine, user=machine.user or interview.request.user) for text, machine in machines.items()}


def _listed(interview: Interview, text: str) -> RequestedMachines:
    request = interview.request
    overrides = {name: value for name, value in (("user", request.user), ("key_file", request.key_file)) if value}
    listing = read_listing(text, overrides, by_role=not request.docker)
    for name, reason in listing.left_out.items():
        interview.tell(name, f"left out: {reason}")
    return listing.machines


def with_first_roles(interview: Interview, machines: RequestedMachines) -> RequestedMachines:
    """The roles in a new cluster: those of the listing if it names control planes, else by the machines' order."""
    planes = [subject for subject, machine in machines.items() if machine.role == "control-plane"]
    roles = {subject: machine.role or "worker" for subject, machine in machines.items()}
    if not planes:
        if any(machine.role for machine in machines.values()):
            interview.tell("layout", "the listing names no control plane, so its roles are not used", "warning")
        roles = dict(zip(machines, Layout.of(len(machines)).roles, strict=True))
    for subject in planes[min(5, len(planes) - 1 + len(planes) % 2) :]:
        interview.tell(subject, "it becomes a worker: a cluster has 1, 3 or 5 control planes", "warning")
        roles[subject] = "worker"
    return {subject: replace(machine, role=roles[subject]) for subject, machine in machines.items()}


def with_labels(machines: RequestedMachines, declared: Sequence[Destination] = ()) -> RequestedMachines:
    """Name what its address does not tell apart, and let each jump host be one destination.

    A jump host that is also one of the machines, or one of the document's `declared` ones, becomes that one.
    """
    hosts = Counter(machine.host for machine in (*machines.values(), *declared))
    taken = [machine.label for machine in declared]
    named = {
        subject: _named(machine, taken, "machine" if hosts[machine.host] > 1 else "")
        for subject, machine in machines.items()
    }
    known = [*declared, *(replace(machine, jump=None) for machine in named.values())]
    return {subject: _with_jump_host(machine, known, taken) for subject, machine in named.items()}


def _named(machine: Destination, taken: list[str], stem: str) -> Destination:
    """With a name that is not `taken`, and is so from now on; without a `stem`, the address may do."""
    name = machine.name
    if name in taken or (stem and not name):
        name = next(free_names((name or stem)[:58], taken))
    taken.append(name or machine.host)
    return replace(machine, name=name)


def free_names(stem: str, taken: Iterable[str]) -> Iterator[str]:
    used = set(taken)
    return (name for number in count(1) if (name := f"{stem}-{number}") not in used)


def _with_jump_host(machine: Destination, known: list[Destination], taken: list[str]) -> Destination:
    """Jump hosts that are new are added to the `known` destinations."""
    if (jump := machine.jump) is None or jump.endpoint == machine.endpoint:
        return replace(machine, jump=None)
    jump_host = next((other for other in known if other.endpoint == jump.endpoint or other.name == jump.host), None)
    if jump_host is None:
        jump_host = _named(_with_jump_host(jump, known, taken), taken, "jump")
        known.append(jump_host)
    return replace(machine, jump=jump_host)


def jump_hosts_of(machines: Mapping[str, Destination]) -> RequestedMachines:
    """The jump hosts that lead to these machines directly, by their labels."""
    return {machine.jump.label: machine.jump for machine in machines.values() if machine.jump}
