"""Which machine or application comes before which, where a rule ties different ones; the tables' `pairs`.

Each function yields pairs of an earlier and a later place or step id; the later one belongs to its site.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import pairwise, product

from core.cluster.plan.etcd import membership_steps
from core.cluster.spec.layout import Node
from core.environment.docker_hosts.volume_handover import volumes_by_former_owner
from core.environment.order.site import Site
from core.model.phases import Phase
from core.model.ports.connections import required_units
from core.model.schema.manifest import KubernetesManifest
from core.model.schema.pod import KubernetesPod
from core.model.schema.release import HelmRelease

Pairs = Iterable[tuple[str, str]]

_ADDONS_BY_KIND = {
    "APIService": (Phase.METRICS,),
    "StorageClass": (Phase.STORAGE, Phase.CINDER),
    "CSIDriver": (Phase.CINDER,),
    "IngressClass": (Phase.INGRESS,),
    "VolumeSnapshot": (Phase.VOLUME_SNAPSHOTS,),
    "VolumeSnapshotClass": (Phase.VOLUME_SNAPSHOTS,),
}
"""The kinds of a manifest's objects that need an add-on, or may replace one."""


def _in_turn(site: Site, nodes: Iterable[Node]) -> Pairs:
    return pairwise(f"{site.name}/{node.name}" for node in nodes)


def staying_voters(site: Site) -> Pairs:
    """A voter whose machine does not answer is left out, as it must not hold up the others."""
    cluster = site.cluster
    staying = {member.name for member in cluster.members or () if not member.learner} & {*cluster.blueprint.voters}
    return _in_turn(site, (node for node in site.layout.nodes if node.name in staying and cluster.is_reachable(node)))


def membership_changes(site: Site) -> Pairs:
    """Stray learners go first. If etcd does not answer, nothing leaves before it runs on the first control plane."""
    cluster = site.cluster
    first = cluster.id(Phase.STRAY_LEARNERS) if cluster.members else cluster.id(Phase.ETCD, site.first_control_plane)
    return pairwise([first, *(cluster.id(phase, node) for phase, node, _ in membership_steps(cluster))])


def first_control_plane_and_others(site: Site) -> Pairs:
    first = site.first_control_plane
    return (pair for node in site.layout.control_planes if node != first for pair in _in_turn(site, (first, node)))


def serving_control_planes(site: Site) -> Pairs:
    serving = (node for node in site.layout.control_planes if node.name in site.cluster.update_order)
    return _in_turn(site, sorted(serving, key=lambda node: node != site.first_control_plane))


def batches(site: Site) -> Pairs:
    """Each node of a rolling update with each of the next batch."""
    places = ([f"{site.name}/{name}" for name in batch] for batch in site.cluster.update_order.batches)
    return (pair for earlier, later in pairwise(places) for pair in product(earlier, later))


def leaving_nodes(site: Site) -> Pairs:
    return _in_turn(site, site.layout.leaving)


def dead_nodes(site: Site) -> Pairs:
    """The nodes that are replaced together, because none of them answers."""
    names = (step.target for step in site.steps[Phase.DELETE_MACHINE])
    return _in_turn(site, (site.nodes[name] for name in names if name not in site.context.facts))


def former_role_holders(site: Site) -> Pairs:
    return pairwise(step.id for step in site.steps[Phase.FORMER_SETTINGS])


def serving_hosts(site: Site) -> Iterator[tuple[str, str]]:
    """The Docker hosts that were deployed before and answer, each as a component and as a machine."""
    serving = (host for host in site.context.hosts.values() if host.is_serving)
    for earlier, later in pairwise((host.component, f"{host.component}/{host.node.name}") for host in serving):
        yield from product(earlier, later)


def heirs_of_volumes(site: Site) -> Iterator[tuple[str, str]]:
    """Each Docker host's machine with those that had its volumes: its own former ones, and removed hosts."""
    for host in site.context.hosts.values():
        heir = f"{host.component}/{host.node.name}"
        if host.component == site.name:
            yield from ((heir, step.id) for step in site.steps.get(Phase.DELETE_MACHINE, ()))
        elif site.has(Phase.CONFIRM_REMOVAL) and site.name in volumes_by_former_owner(site.context, host.component):
            yield heir, site.name


def connections(site: Site) -> Iterator[tuple[str, str]]:
    """Each pod or application of a Docker host, with each that connects to it."""
    for unit, targets in required_units(site.context.environment).items():
        yield from (("/".join(filter(None, target)), "/".join(filter(None, unit))) for target in targets)


def manifests_and_releases(site: Site) -> Pairs:
    """In the document's order."""
    return pairwise(name for name, part in site.applications.items() if not isinstance(part, KubernetesPod))


def pods_before_releases(site: Site) -> Iterator[tuple[str, str]]:
    """Each pod with each release that stands after it in the document."""
    pods = list[str]()
    for name, part in site.applications.items():
        if isinstance(part, KubernetesPod):
            pods.append(name)
        elif isinstance(part, HelmRelease):
            yield from product(pods, [name])


def addons_of_manifests(site: Site) -> Iterator[tuple[str, str]]:
    """Each add-on with each manifest that has an object of its kinds."""
    for name, part in site.applications.items():
        kinds = {manifest["kind"] for manifest in part.manifests} if isinstance(part, KubernetesManifest) else set()
        yield from ((site.cluster.id(addon), name) for kind in kinds for addon in _ADDONS_BY_KIND.get(kind, ()))
