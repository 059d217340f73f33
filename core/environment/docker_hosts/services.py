"""The steps for a service of the agent that a Docker host has only while its document needs it.

A value in the store, named `mark`, is there for as long as the machine may have the service.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

from core.engine.step import Change, Report, Step
from core.environment.host_context import HostContext
from core.machines.ssh.connection import Connection
from core.machines.state import DesiredState
from core.model.phases import Phase


def installation(host: HostContext, phase: Phase, name: str, state: Callable[[], DesiredState]) -> Step:
    async def apply(changes: Sequence[Change], report: Report) -> None:
        host.store.values.set(host.environment, host.component, phase.key, True)
        await step.apply(changes, report)

    step = host.state_step(phase, f"{name} on {host.node.name}", host.node, state)
    return replace(step, apply=apply)


def removal(host: HostContext, phase: Phase, name: str, without: DesiredState) -> list[Step]:
    """No step for a host that never had the service."""

    async def forget(connection: Connection, report: Report) -> None:
        host.store.values.delete(host.environment, host.component, phase.key)

    step = host.state_step(phase, f"remove the {name} from {host.node.name}", host.node, lambda: without, verify=forget)
    return [step] if host.store.values.get(host.environment, host.component, phase.key) else []
