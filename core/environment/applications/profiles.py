"""What the home knows of an application for its page, without asking a machine."""

from __future__ import annotations

from collections.abc import Sequence

from core.actions.declared import ROLLBACK
from core.api.home.applications import ApplicationProfile, JobProfile, PortProfile, Profile, WayBack
from core.catalogue.kept_images import expand_as_deployed
from core.environment.applications.earlier_versions import deployed_versions, rolled_back
from core.model.audience import Audience, audience_of
from core.model.environment import Environment
from core.model.ports.connections import application_hosts
from core.model.ports.nginx import PREFIX, allowed_networks
from core.model.ports.opening import Sources, common_sources, sources_of
from core.model.schema.container import Application, ApplicationPort, HostPathVolume
from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Scope
from core.store.documents import with_attachments
from core.store.endpoints import EndpointRecord
from core.store.store import Store
from core.support.errors import Refusal

_HTTPS = 443


def profile_of(store: Store, declared: Environment, component: str, application: str) -> Profile:
    """The profile of a pod or Docker host of the deployed document, or of one of its applications."""
    whole = expand_as_deployed(store, with_attachments(store, declared))
    host = application_hosts(whole)[component]
    audience = audience_of(whole, host.cluster if isinstance(host, KubernetesPod) else host.name)
    routed = [str(net) for each in whole.clusters() if each.name == audience.place for net in each.internal_networks]
    endpoints = [each for each in store.endpoints.list(declared.name) if each.component == component]
    chosen = [each for each in host.applications if application in ("", each.name)]
    versions = deployed_versions(store, declared.name, host)
    return Profile(
        tuple(_application(each, audience, routed, endpoints) for each in chosen),
        tuple(version for version in versions if not application or application in version.images),
        *_ways_back(store, declared, f"{component}/{application}".rstrip("/")),
    )


def _ways_back(store: Store, declared: Environment, place: str) -> tuple[tuple[WayBack, ...], str]:
    try:
        _, targets = rolled_back(store, declared, place, ROLLBACK)
    except Refusal as refusal:
        return (), refusal.what
    own = ((unit[1], target) for unit, target in targets.items() if unit[0] == place.partition("/")[0])
    return tuple(WayBack(name, target.version.number, target.takes_data) for name, target in own), ""


def _application(
    application: Application, audience: Audience, routed: Sequence[str], endpoints: Sequence[EndpointRecord]
) -> ApplicationProfile:
    published = {
        (each.container_port, each.protocol.upper()): each.port
        for each in endpoints
        if each.application == application.name and each.scope == Scope.CLOUD.value
    }
    ports = (
        _port(port, audience, routed, published.get((port.port, str(port.protocol)), port.published or port.port))
        for port in application.ports
    )
    volumes = application.volumes.values()
    return ApplicationProfile(
        application.name,
        application.image,
        tuple(ports),
        tuple(JobProfile(job.name, job.schedule or "", job.before_version) for job in application.jobs),
        tuple(sorted(application.claims)),
        tuple(volume.path for volume in volumes if isinstance(volume, HostPathVolume)),
    )


def _port(port: ApplicationPort, audience: Audience, routed: Sequence[str], number: int) -> PortProfile:
    outside = _behind_ingress(port, audience) if port.host else audience.of_port(port, number)
    sources = sources_of((*outside, *(routed if port.scope is not Scope.HOST else ())))
    has_login = any(f"{PREFIX}{name}" in port.annotations for name in ("auth-type", "auth-url"))
    return PortProfile(port.port, str(port.protocol), port.scope.value, sources, has_login)


def _behind_ingress(port: ApplicationPort, audience: Audience) -> Sources:
    sources, networks = audience.at_ingress(_HTTPS), allowed_networks(port.annotations)
    return sources if networks is None else common_sources(sources, sources_of(networks))
