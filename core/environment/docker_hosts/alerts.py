"""The step that installs the service which sends a Docker host's alerts, or removes it with the field."""

from __future__ import annotations

from dataclasses import replace

from core.agent.alerts.settings import FOLDER, NAME
from core.cluster.daemons.alerts import alerts_file
from core.cluster.spec.blueprint import unit_file
from core.engine.step import Step
from core.environment.docker_hosts.services import installation, removal
from core.environment.host_context import HostContext
from core.machines.agent import service
from core.machines.state import DesiredState, Directory, Unit, stopped_units
from core.model.phases import Phase
from core.model.schema.duties import Alerts
from core.providers.http_proxy import proxy_settings

_UNIT, _FORMER_MODULES, _SETTINGS = f"{NAME}.service", f"/usr/local/lib/{NAME}", "/etc/gondolier/alerts.json"
_WITHOUT = replace(stopped_units(_UNIT), absent=(_FORMER_MODULES, _SETTINGS, FOLDER))


def agent_steps(host: HostContext) -> list[Step]:
    """No step for a host that never had `alerts`."""
    if alerts := host.host.alerts:
        return [installation(host, Phase.ALERTS_AGENT, "agent for alerts", lambda: service_state(host, alerts))]
    return removal(host, Phase.ALERTS_AGENT, "agent for alerts", _WITHOUT)


def service_state(host: HostContext, alerts: Alerts) -> DesiredState:
    settings = alerts_file(_SETTINGS, alerts, (host.environment, host.component, host.node.name), {})
    proxy = proxy_settings(host.host.http_proxy, host.host.no_proxy)
    files = (settings, unit_file(_UNIT, credentials=[settings], proxy=proxy, **service("duties")))
    unit = Unit(_UNIT, reads=tuple(file.path for file in files))
    return DesiredState(directories=(Directory(FOLDER),), files=files, absent=(_FORMER_MODULES,), units=(unit,))
