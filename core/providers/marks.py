"""Ownership marks on machines, as data: who owns a machine and who may use it."""

from __future__ import annotations

import base64
import binascii
import hashlib
import json
import re
from dataclasses import asdict, dataclass, fields, replace

from core.machines.observed import HostFacts

_CERTIFICATE = re.compile(rb"-----BEGIN CERTIFICATE-----(.+?)-----END CERTIFICATE-----", re.DOTALL)


@dataclass(frozen=True, slots=True)
class Mark:
    """The content of a machine's /etc/gondolier/owner.json: the home, component and name that it belongs to.

    `home` is the home directory's identity and `place` its location. `authority` is the fingerprint of the cluster's
    certificate authority, empty for a Docker host. `term` increases with each home that the environment is moved to.
    """

    home: str
    place: str
    environment: str
    component: str
    machine: str
    authority: str = ""
    term: int = 0

    @property
    def text(self) -> bytes:
        """The content of the file."""
        return json.dumps(asdict(self), indent=2, sort_keys=True).encode() + b"\n"

    def is_same_component(self, other: Mark) -> bool:
        """Whether both belong to one component: a cluster is identified by its authority, a Docker host by its name."""
        if self.authority or other.authority:
            return self.authority == other.authority
        return (self.environment, self.component) == (other.environment, other.component)


UNREADABLE = Mark("", "", "", "", "")
"""Represents a mark that cannot be read; its owner may still need the machine."""


def read_mark(content: bytes) -> Mark | None:
    """The mark in a file's content, None if it is empty; keys added by later versions are ignored."""
    if not content:
        return None
    field_names = {field.name for field in fields(Mark)}
    try:
        mark = Mark(**{key: value for key, value in json.loads(content).items() if key in field_names})
        return replace(mark, term=int(mark.term))
    except (ValueError, TypeError, AttributeError):
        return UNREADABLE


OF_THIS_HOME = "of this home"
"""The suffix of an owner whose keys are in this home, or were until it was abandoned."""


def fingerprint(certificate: bytes) -> str:
    """The SHA-256 fingerprint of the first certificate in a PEM text."""
    match = _CERTIFICATE.search(certificate)
    try:
        return hashlib.sha256(base64.b64decode(match[1]) if match else certificate).hexdigest()
    except binascii.Error:
        return hashlib.sha256(certificate).hexdigest()


def describe_owner(own_mark: Mark, facts: HostFacts, *, is_recorded: bool) -> str:
    """A description of a machine's owner; empty if we may use it.

    A machine that was set up by a version without marks has none. Then its certificate authority decides or, for a
    Docker host, which has no authority, whether the machine `is_recorded` in this home.
    """
    current = read_mark(facts.mark)
    if current is None:
        return _owner_of_unmarked(own_mark, facts, is_recorded)
    if current == UNREADABLE:
        return "somebody whose mark cannot be read"
    if not current.is_same_component(own_mark) or (current.home != own_mark.home and current.term >= own_mark.term):
        return _describe_other(own_mark, current)
    return "" if current.machine == own_mark.machine else f"this {_kind(current)} already, as {current.machine}"


def _owner_of_unmarked(own_mark: Mark, facts: HostFacts, is_recorded: bool) -> str:
    if facts.authority and fingerprint(facts.authority) != own_mark.authority:
        return "a cluster that carries no mark and whose keys are not in this home"
    if facts.hosts and not is_recorded:
        return "a Docker host that carries no mark and is not known to this home"
    return ""


def _describe_other(own_mark: Mark, current: Mark) -> str:
    name = f"{_kind(current)} {current.component} of environment {current.environment}"
    if current.home != own_mark.home:
        return f"{name}, which is operated from {current.place}"
    if (current.environment, current.component) == (own_mark.environment, own_mark.component):
        return f"an earlier {name}, whose keys are gone"
    return f"{name} {OF_THIS_HOME}"


def _kind(mark: Mark) -> str:
    return "cluster" if mark.authority else "Docker host"


def is_same_machine(own_mark: Mark, facts: HostFacts) -> bool:
    """Whether the machine's mark names the same machine of the same component, so that its workloads can stay."""
    current = read_mark(facts.mark)
    return current is not None and current.is_same_component(own_mark) and current.machine == own_mark.machine


def desired_mark(own_mark: Mark, facts: HostFacts) -> Mark:
    """The desired mark; a higher `term` (the import counter) shows the previous home that the environment has moved."""
    current = read_mark(facts.mark)
    if current is None:
        return own_mark
    if current.home == own_mark.home:
        return replace(own_mark, place=current.place, term=max(own_mark.term, current.term))
    return replace(own_mark, term=max(own_mark.term, current.term + 1))
