"""The step that installs the service which sends a Docker host's alerts, or removes it with the field."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from core.agent.alerts.settings import FOLDER, NAME
from core.cluster.daemons.alerts import alerts_file
from core.cluster.spec.blueprint import unit_file
from core.engine.step import Change, Report, Step
from core.environment.host_context import HostContext
from core.machines.agent import service
from core.machines.ssh.connection import Connection
from core.machines.state import DesiredState, Directory, Unit, stopped_units
from core.model.phases import Phase
from core.model.schema.duties import Alerts
from core.providers.http_proxy import proxy_settings

_UNIT, _FORMER_MODULES, _SETTINGS = f"{NAME}.service", f"/usr/local/lib/{NAME}", "/etc/gondolier/alerts.json"
_WITHOUT = replace(stopped_units(_UNIT), absent=(_FORMER_MODULES, _SETTINGS, FOLDER))

_INSTALLED = "alerts-agent"
"""Key in the store: there for as long as the host's machine may have the service."""


def agent_steps(host: HostContext) -> list[Step]:
    """No step for a host that never had `alerts`."""
    if alerts := host.host.alerts:
        return [_installation(host, alerts)]
    return [_removal(host)] if host.store.values.get(host.environment, host.component, _INSTALLED) else []


def agent_state(host: HostContext, alerts: Alerts) -> DesiredState:
    settings = alerts_file(_SETTINGS, alerts, (host.environment, host.component, host.node.name), {})
    proxy = proxy_settings(host.host.http_proxy, host.host.no_proxy)
    files = (settings, unit_file(_UNIT, credentials=[settings], proxy=proxy, **service("duties")))
    unit = Unit(_UNIT, reads=tuple(file.path for file in files))
    return DesiredState(directories=(Directory(FOLDER),), files=files, absent=(_FORMER_MODULES,), units=(unit,))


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
