"""Finds the place where one volume of a backup goes, as it is now in an observed environment; nothing here writes."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass
from functools import partial

from core.agent.common.quantities import size_text
from core.cluster.volumes.copies import survey_volumes
from core.cluster.volumes.host_paths import host_data_paths
from core.cluster.volumes.moving import RESERVE
from core.environment.backups.data_listing import list_data
from core.environment.backups.volume_index import Data, Volume, host_path_volume
from core.environment.backups.volumes.choosing import chosen_name
from core.environment.context import EnvironmentContext
from core.kube.client import paths
from core.machines.directory_trees import find_trees, free_bytes, used_bytes
from core.machines.host_paths import inspect_paths
from core.model.host_data import data_paths, declared_host_paths
from core.model.ports.connections import application_hosts, scope_id
from core.support.errors import NotFound, Refusal
from core.support.spelling import name_advice
from core.workloads.tenant import SOLE_TENANT

_DOCKER_VOLUMES = "/var/lib/docker/volumes"
"""An engine with another `data-root` is refused when its machine is taken (`core.providers.own_software`)."""


@dataclass(frozen=True, slots=True)
class Destination:
    """The volume that gets the data, and whether it has any now."""

    volume: Volume
    has_data: bool


async def find_destination(context: EnvironmentContext, source: Volume, place: str, size: int) -> Destination:
    """Where `size` bytes of a volume go; `place` is "COMPONENT/CLAIM", and what it leaves out is as in the backup.

    Raises:
        NotFound: the environment has no such component or volume.
        Refusal: the volume cannot take the data now.
    """
    if context.existing is not None:
        message = "the machines of an existing cluster are out of reach"
        raise Refusal(message, where=context.name, fix="unpack the volume into a folder: `--to ./FOLDER`")
    component, _, name = place.partition("/")
    site, name = _site_and_name(context, source, component, name)
    present = await _present_volumes(context, site)
    candidates = _by_name([Data(volume) for volume in await _possible_volumes(context, site)]) | present
    wanted = _key(context, site, name) if name else _counterpart(context, site, source, present, candidates)
    if not name and wanted not in candidates:
        raise _missing(context, site, wanted, candidates)
    data = candidates[chosen_name(candidates, wanted if wanted in candidates else name, f"{context.name}/{site}")]
    await _require_usable(context, data)
    await _require_space(context, data.volume, size)
    return Destination(data.volume, await _has_data(context, data.volume))


def _site_and_name(context: EnvironmentContext, source: Volume, component: str, name: str) -> tuple[str, str]:
    """The cluster or Docker host, and the claim's name if it is given, or if a pod is named that has only one."""
    sites, pods = [*context.clusters, *context.hosts], {pod.name: pod for pod in context.environment.pods()}
    if pod := pods.get(component):
        fix = f"name one of its claims, as in `--to {context.name}/{component}/CLAIM`: {', '.join(sorted(pod.claims))}"
        claim = name or (min(pod.claims) if len(pod.claims) == 1 else source.name.rpartition("/")[2])
        if claim not in pod.claims:
            raise NotFound(f"pod {component} has no claim {claim}", where=context.name, fix=fix if pod.claims else "")
        return pod.cluster, claim
    if component and component not in sites:
        fix = name_advice(component, [*sites, *pods], "its clusters, Docker hosts and pods")
        raise NotFound(f"there is no component {component} in environment {context.name}", fix=fix)
    return component or _likely_site(context, source, sites), name


def _likely_site(context: EnvironmentContext, source: Volume, sites: list[str]) -> str:
    """The component with the name that it has in the backup, or else the only one that declares such a volume."""
    if source.component in sites:
        return source.component
    declaring = [site for site in sites if _same_name(context, site, source) in _declared_claims(context, site)]
    if len(likely := declaring or sites) != 1:
        fix = f"name one of {', '.join(likely)}, as in `--to {context.name}/COMPONENT`"
        raise NotFound(f"there is no component {source.component} in environment {context.name}", fix=fix)
    return likely[0]


def _key(context: EnvironmentContext, site: str, claim: str) -> str:
    """A claim's name at a site; in a cluster, one without a namespace is in that of the document's pods."""
    return claim if site in context.hosts or "/" in claim else f"{SOLE_TENANT.namespace}/{claim}"


def _same_name(context: EnvironmentContext, site: str, source: Volume) -> str:
    return _key(context, site, source.name.rpartition("/")[2] if site in context.hosts else source.name)


def _counterpart(
    context: EnvironmentContext, site: str, source: Volume, present: Collection[str], possible: Collection[str]
) -> str:
    """The name of the same volume at a site. A host path goes to the only machine that has it, or else to its own."""
    if source.kind != "host-path":
        return _same_name(context, site, source)
    same = [name for name in possible if name.endswith(f":{source.directory}")]
    likely = [name for name in same if name in present] or same
    return likely[0] if len(likely) == 1 else f"{source.machine}:{source.directory}"


def _declared_claims(context: EnvironmentContext, site: str) -> set[str]:
    hosts = (host for host in application_hosts(context.environment).values() if scope_id(host) == site)
    return {_key(context, site, claim) for host in hosts for each in host.applications for claim in each.claims}


def _by_name(data: Iterable[Data]) -> dict[str, Data]:
    return {each.volume.path.partition("/")[2]: each for each in data}


async def _present_volumes(context: EnvironmentContext, site: str) -> dict[str, Data]:
    if host := context.hosts.get(site):
        _require_answer(context, host.node.name)
    # A volume that was kept when its claim was deleted still has the claim's name.
    return _by_name(sorted((await list_data(context, site)).data, key=lambda each: each.created))


async def _possible_volumes(context: EnvironmentContext, site: str) -> list[Volume]:
    """The declared volumes and host paths, and all claims, whether they have data or not."""
    claims = _declared_claims(context, site)
    if host := context.hosts.get(site):
        machines, directories = [host.node.name], data_paths(declared_host_paths(context.environment, site))
        volumes = [Volume("volume", site, name, machines[0], f"{_DOCKER_VOLUMES}/{name}/_data") for name in claims]
    else:
        cluster = context.clusters[site]
        machines = [node.name for node in cluster.blueprint.layout.nodes if node.runs_pods]
        directories = await host_data_paths(cluster)
        listed = await (await cluster.api()).list(paths.collection("v1", "persistentvolumeclaims"), dict)
        claims |= {f"{claim['metadata']['namespace']}/{claim['metadata']['name']}" for claim in listed}
        volumes = [Volume("claim", site, name, "", "") for name in claims]
    host_path = partial(host_path_volume, site, on_docker_host=host is not None)
    return [*volumes, *(host_path(machine, path) for machine in machines for path in directories)]


def _missing(context: EnvironmentContext, site: str, name: str, names: Collection[str]) -> NotFound:
    others = f", or name one of these as in `--to {context.name}/{site}/NAME`: {', '.join(sorted(names))}"
    fix = f"create it, as by declaring it and deploying{others if names else ''}"
    return NotFound(f"{context.name}/{site} has no volume {name}", fix=fix)


def _require_answer(context: EnvironmentContext, machine: str) -> None:
    if machine not in context.facts:
        fix = f"start it; if it is lost, `gondolier deploy {context.name}` gives its volumes a new place"
        raise Refusal("the machine does not answer", where=machine, fix=fix)


async def _require_usable(context: EnvironmentContext, data: Data) -> None:
    volume, obstacle = data.volume, data.obstacle
    if not obstacle and volume.kind == "claim":
        await _require_bound(context, volume)
    if not obstacle:
        _require_answer(context, volume.machine)
    if not obstacle and volume.kind == "host-path":
        obstacle = (await inspect_paths(await context.connections.get(volume.machine), [volume.directory]))[0].obstacle
    if obstacle:
        fix = "name another one with `--to`, or unpack the volume into a folder: `--to ./FOLDER`"
        raise Refusal(f"{volume.title} cannot be restored into: {obstacle}", where=context.name, fix=fix)


async def _require_bound(context: EnvironmentContext, volume: Volume) -> None:
    cluster, deploy = context.clusters[volume.component], f"`gondolier deploy {context.name}`"
    path = paths.item("v1", "persistentvolumeclaims", *volume.name.split("/")) if "/" in volume.name else ""
    claim = await (await cluster.api()).get(path) if path else None
    if claim is None or "deletionTimestamp" in claim["metadata"]:
        is_declared = volume.name in _declared_claims(context, volume.component)
        steps = "delete the pods that still use it; " if claim else ""
        fix = f"{steps}{f'{deploy} creates it empty' if is_declared else 'create it'}; then restore the volume again"
        state = "is being deleted" if claim else "does not exist"
        raise Refusal(f"{volume.title} {state}", where=context.name, fix=fix)
    if not volume.persistent_volume or claim["spec"].get("volumeName") != volume.persistent_volume:
        fix = f"it gets one with the first pod that mounts it: start one, as with {deploy}; then restore again"
        raise Refusal(f"{volume.title} has no volume yet", where=context.name, fix=fix)
    survey = await survey_volumes(cluster)
    holders = {survey.holder(local) for local in survey.volumes if local.name == volume.persistent_volume}
    if holders - {"", volume.machine}:
        raise Refusal(f"a move of {volume.title} was interrupted", where=context.name, fix=f"{deploy} finishes it")


async def _require_space(context: EnvironmentContext, volume: Volume, size: int) -> None:
    """What an interrupted restore has unpacked is deleted first, and so counts as free."""
    connection, incoming = await context.connections.get(volume.machine), volume.beside("incoming")
    free = await free_bytes(connection, incoming) + await used_bytes(connection, incoming)
    if free < size + RESERVE:
        message = f"{volume.title} is unpacked beside its present data: {size_text(size + RESERVE)} must be free"
        raise Refusal(f"{message}, but {size_text(free)} are", where=volume.machine, fix="free up disk space")


async def _has_data(context: EnvironmentContext, volume: Volume) -> bool:
    connection = await context.connections.get(volume.machine)
    if volume.kind == "host-path":
        return (await inspect_paths(connection, [volume.directory]))[0].is_data
    return any(not tree.empty for tree in (await find_trees(connection, [volume.directory])).values())
