"""The steps of a Docker host: its machine and its engine."""

from __future__ import annotations

from collections.abc import Callable
from urllib.parse import urlsplit

from core.cluster.daemons.docker_engine import engine_state
from core.cluster.firewall import tables
from core.cluster.firewall.metadata import metadata_state
from core.cluster.spec.blueprint import unit_file
from core.engine.step import Step
from core.environment.docker_hosts import jobs
from core.environment.host_context import HostContext
from core.machines.agent import agent_state, service
from core.machines.state import DesiredState, Unit, combine
from core.machines.vitals import Daemon
from core.model.machine_settings import CONTAINERD, MachineSettings
from core.model.phases import Phase
from core.model.schema.docker_host import DockerStandaloneHost
from core.providers.base import MachineSpec
from core.providers.http_proxy import APT_PROXY, proxy_settings, proxy_steps
from core.providers.machine_context import Node
from core.providers.provisioning import create_step, ssh_step
from core.providers.settings_step import settings_steps
from core.support.errors import Refusal

DOCKER = "docker.service"

_ENGINE = "docker.io"

PACKAGES = (_ENGINE, "iptables", "nftables", "ca-certificates")
"""Debian's Docker Engine and its dependencies, and what loads Gondolier's rules."""

_OLD_DOCKER = ("debian 11", "debian 12")

_LIVENESS, _FORMER_LIVENESS = "gondolier-liveness.service", "/usr/local/lib/gondolier/liveness.py"


def machine_steps(context: HostContext, spec: Callable[[Node], MachineSpec]) -> list[Step]:
    """The host's machine with a running engine."""
    node, host = context.node, context.host
    proxy = proxy_settings(host.http_proxy, (host.container_cidr, *host.no_proxy))
    # The package starts the engine, so whether a restart is needed is known only after the installation.
    system = context.state_step(
        Phase.SYSTEM,
        f"Docker's packages and the agent on {node.name}",
        node,
        lambda: combine(
            [DesiredState(packages=packages(context), absent=() if proxy else (APT_PROXY,)), agent_state()]
        ),
        deadline=900,
    )
    record = context.quirks.settings_record if context.quirks else None
    settings = settings_steps(context, node, MachineSettings.of(host), record)
    engine = context.state_step(
        Phase.DOCKER_ENGINE,
        f"Docker on {node.name}",
        node,
        lambda: engine_state(host.registry, context.known_quirks, host.bridge_cidr, proxy),
    )
    metadata = context.state_step(
        Phase.INTERNAL,
        f"keep containers on {node.name} from the metadata service",
        node,
        lambda: metadata_state(is_allowed=host.metadata_service),
        verify=tables.load_tables,
    )
    steps = [
        create_step(context, node, spec),
        ssh_step(context, node),
        *proxy_steps(context, node, host.http_proxy, host.no_proxy),
        system,
        *settings,
        engine,
        metadata,
    ]
    return [*steps, _liveness_step(context)] if has_liveness(context.host) else steps


def _liveness_step(context: HostContext) -> Step:
    title = f"restart failing containers on {context.node.name}"
    return context.state_step(Phase.LIVENESS_CHECKS, title, context.node, liveness_state)


def has_liveness(host: DockerStandaloneHost) -> bool:
    """Whether any container of the host has a liveness probe."""
    return any(application.liveness for application in host.applications)


def host_daemons(host: DockerStandaloneHost) -> list[Daemon]:
    """The daemons that a host has to run."""
    agents = [_LIVENESS] if has_liveness(host) else []
    agents += ["gondolier-alerts.service"] if host.alerts else []
    agents += [jobs.UNIT] if jobs.has_jobs(host) else []
    # Without a unit for containerd, the engine starts one itself.
    units = (DOCKER, *agents, *MachineSettings.of(host).units)
    return [Daemon(CONTAINERD, is_optional=True), *map(Daemon, units), tables.DAEMON]


def liveness_state() -> DesiredState:
    """The service that runs liveness probes, which it reads from the containers' labels."""
    unit = unit_file(_LIVENESS, **service("liveness"))
    return DesiredState(files=(unit,), absent=(_FORMER_LIVENESS,), units=(Unit(_LIVENESS, reads=(unit.path,)),))


def packages(context: HostContext) -> tuple[str, ...]:
    """The packages that the machine needs; it keeps Docker's own engine if it has that.

    Raises:
        Refusal: its Docker would not start with the mirror.
    """
    if not (context.host.registry.mirror_needs_names or context.has_docker_ce):
        check_mirror(context.host.registry.mirror, context.release, context.node.name)
    return tuple(name for name in PACKAGES if name != _ENGINE or not context.has_docker_ce)


def check_mirror(mirror: str | None, release: str, machine: str) -> None:
    """Raises `Refusal` for a mirror with a path where the release's Docker does not start with one.

    Before 25.0 it does not (`ValidateMirror` in moby's registry/config.go); Debian 12 has 20.10, Debian 11 too.
    """
    if release in _OLD_DOCKER and urlsplit(mirror or "").path.strip("/"):
        message = f"Docker on {release} does not start with a mirror that has a path: {mirror}"
        raise Refusal(
            message, where=machine, fix="write its path as /v2/PROJECT, or use a machine with Debian 13 or Ubuntu"
        )
