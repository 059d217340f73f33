"""Port-forwards that are saved under a name, and start again with the same local port."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from typing import TYPE_CHECKING

from core.actions import subjects_of
from core.api.objects import ClusterRef, Kind, Target
from core.api.operations import Forward
from core.support.errors import Refusal
from tui.state.saved_lines import SavedLines

if TYPE_CHECKING:
    from core.api.live.clusters import LiveApi


@dataclass(frozen=True, slots=True)
class SavedForward:
    """A port-forward that can be started at any time; its fields are what the file contains."""

    name: str
    environment: str
    cluster: str
    kind: str
    resource: str
    version: str
    namespace: str
    object: str
    remote: int
    local: int

    @property
    def target(self) -> Target:
        """The object that the port is forwarded to."""
        kind = Kind(self.kind, self.resource, self.version)
        return Target(ClusterRef(self.environment, self.cluster), kind, self.object, self.namespace)


class SavedForwards:
    """Port-forwards by name, and which of the running ones were started from them."""

    def __init__(self) -> None:
        self._lines = SavedLines("forwards")
        self.running: dict[int, str] = {}

    def all(self) -> Sequence[SavedForward]:
        """The saved port-forwards by name; lines that something else has written are left out."""
        parsed = [_parse(line) for line in self._lines.lines]
        return sorted((forward for forward in parsed if forward is not None), key=lambda forward: forward.name)

    async def keep(self, live: LiveApi, forward: Forward, name: str) -> None:
        """Save a running port-forward; it replaces another one with this name.

        Raises:
            Trouble: the file cannot be written, or the owner of the pod cannot be read.
        """
        target = await _stable_target(live, forward.target)
        self.forget(name)
        where, kind = target.cluster, target.kind
        saved = SavedForward(
            name,
            where.environment,
            where.cluster,
            kind.kind,
            kind.resource,
            kind.version,
            target.namespace,
            target.name,
            forward.remote,
            forward.local,
        )
        self._lines.add(json.dumps(asdict(saved)))
        self.running[forward.id] = name

    def forget(self, name: str) -> None:
        """Delete a saved port-forward without stopping it."""
        for line in list(self._lines.lines):
            saved = _parse(line)
            if saved is not None and saved.name == name:
                self._lines.drop(line)
        self.running = {id: saved_name for id, saved_name in self.running.items() if saved_name != name}

    async def start(self, live: LiveApi, name: str) -> Forward:
        """Start the port-forward with this name; one that already runs is only returned.

        Raises:
            Refusal: there is none, or its local port is in use.
        """
        saved = next((candidate for candidate in self.all() if candidate.name == name), None)
        if saved is None:
            names = ", ".join(candidate.name for candidate in self.all()) or "none; press s in `:forwards` to keep one"
            raise Refusal(f"there is no port-forward {name}", fix=f"kept are: {names}")
        for forward in live.forwards():
            if self.running.get(forward.id) == name:
                return forward
        forward = await live.forward(saved.target, saved.remote, saved.local)
        self.running[forward.id] = name
        return forward


def _parse(line: str) -> SavedForward | None:
    try:
        return SavedForward(**json.loads(line))
    except (TypeError, ValueError):
        return None


async def _stable_target(live: LiveApi, target: Target) -> Target:
    """The workload of a pod, because its pods are replaced; those of a StatefulSet come back under their names."""
    if target.kind.built_in != "Pod":
        return target
    owners = await live.owners(target)
    if not owners or owners[0].kind.built_in == "StatefulSet":
        return target
    workloads = (owner for owner in reversed(owners) if "workload" in subjects_of(owner.kind))
    return next(workloads, target)
