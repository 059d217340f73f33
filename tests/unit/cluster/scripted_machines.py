"""Machines with prepared answers, in place of a cluster's connections."""

from __future__ import annotations

from typing import Any

from core.cluster.context import ClusterContext
from core.support.programs import Completed


class Machine:
    """A machine with prepared answers for commands that contain certain words."""

    def __init__(self, name: str, answers: dict[str, str]) -> None:
        self.name = name
        self.answers = answers

    async def run(self, command: str, **_: Any) -> Completed:
        for fragment, answer in self.answers.items():
            if fragment in command:
                return Completed(0, answer, "")
        return Completed(1, "", "no such thing")


class Machines:
    def __init__(self, **machines: dict[str, str]) -> None:
        self._machines = machines

    async def get(self, name: str) -> Machine:
        return Machine(name, self._machines.get(name.replace("-", "_"), {}))


def connect(context: ClusterContext, machines: Machines) -> ClusterContext:
    context.connections = machines
    return context
