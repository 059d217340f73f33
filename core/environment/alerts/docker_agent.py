"""The step that installs the service which sends a Docker host's alerts, or removes it with the field."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from core.cluster.agent.gondolier_alarms.settings import FOLDER, NAME
from core.cluster.daemons.duties import alerts_file, program_state
from core.cluster.spec.blueprint import unit_file
from core.engine.step import Change, Report, Step
from core.environment.host_context import HostContext
from core.machines.ssh.connection import Connection
from core.machines.state import DesiredState, Directory, Unit, combine, stopped_units
from core.model.phases import Phase
from core.model.schema.duties import Alerts
from core.providers.http_proxy import proxy_settings

_UNIT, _PROGRAMS, _SETTINGS = f"{NAME}.service", f"/usr/local/lib/{NAME}", "/etc/gondolier/alerts.json"
_WITHOUT = replace(stopped_units(_UNIT), absent=(_PROGRAMS, _SETTINGS, FOLDER))

_INSTALLED = "alerts-agent"
"""Key in the store: there for as long as the host's machine may have the service."""


def agent_steps(host: HostContext) -> list[Step]:
    """No step for a host that never had `alerts`."""
    if alerts := host.host.alerts:
        return [_installation(host, alerts)]
    return [_removal(host)] if host.store.values.get(host.environment, host.component, _INSTALLED) else []


def agent_state(host: HostContext, alerts: Alerts) -> DesiredState:
    settings = alerts_file(_SETTINGS, alerts, (host.environment, host.component, host.node.name), {})
    proxy, program = proxy_settings(host.host.http_proxy, host.host.no_proxy), program_state(_PROGRAMS)
    files = (settings, unit_file(_UNIT, programs=_PROGRAMS, credentials=[settings], proxy=proxy))
    unit = Unit(_UNIT, reads=tuple(file.path for file in (*program.files, *files)))
    return combine([program, DesiredState(directories=(Directory(FOLDER),), files=files, units=(unit,))])


def _installation(host: HostContext, alerts: Alerts) -> Step:
    async def apply(changes: Sequence[Change], report: Report) -> None:
        host.store.values.set(host.environment, host.component, _INSTALLED, True)
        await step.apply(changes, report)

    title = f"agent for alerts on {host.node.name}"
    step = host.state_step(Phase.ALERTS_AGENT, title, host.node, lambda: agent_state(host, alerts))
    return replace(step, apply=apply)


def _removal(host: HostContext) -> Step:
    async def forget(connection: Connection, report: Report) -> None:
        host.store.values.delete(host.environment, host.component, _INSTALLED)

    title = f"remove the agent for alerts from {host.node.name}"
    return host.state_step(Phase.ALERTS_AGENT, title, host.node, lambda: _WITHOUT, verify=forget)
