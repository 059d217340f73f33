"""Hands the volumes of a removed Docker host to the host that now claims them, as after a rename."""

from __future__ import annotations

from core.catalogue import expand_applications
from core.environment.context import EnvironmentContext
from core.model.schema.docker_host import DockerStandaloneHost
from core.store.documents import parse_stored
from core.support.errors import Trouble


def volumes_by_new_owner(context: EnvironmentContext, former: str) -> dict[str, set[str]]:
    """The names of the volumes that each declared host takes over; not those that it already had."""
    before = _claims_when_declared(context, former)
    claimed = {host.name: _claims(host) - before.get(host.name, set()) for host in context.environment.hosts()}
    return {host: names for host, new in claimed.items() if (names := new & before.get(former, set()))}


def volumes_by_former_owner(context: EnvironmentContext, host: str) -> dict[str, set[str]]:
    """The names of the volumes that a host takes over, by the former host that still has a machine."""
    recorded = {
        record.component for record in context.store.machines.list(context.name) if record.role == "docker-host"
    }
    removed = sorted(recorded - {declared.name for declared in context.environment.hosts()})
    return {former: names for former in removed if (names := volumes_by_new_owner(context, former).get(host))}


def _claims_when_declared(context: EnvironmentContext, former: str) -> dict[str, set[str]]:
    """The claims of all hosts in the newest deployed document that has this one."""
    for deployment in context.store.deployments.list(context.name):
        try:
            hosts = expand_applications(parse_stored(deployment.document, context.name)).hosts()
        except Trouble:
            # Its volumes are then announced as lost with the host.
            continue
        if any(host.name == former for host in hosts):
            return {host.name: _claims(host) for host in hosts}
    return {}


def _claims(host: DockerStandaloneHost) -> set[str]:
    return {claim for application in host.applications for claim in application.claims}
