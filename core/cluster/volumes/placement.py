"""Chooses the node for volumes: one on which their pods can run, or else one that keeps them until there is one."""

from __future__ import annotations

import asyncio
import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from core.agent.common.kubernetes import replica_of
from core.cluster.volumes.local import LocalVolume
from core.cluster.volumes.scheduling import Pod, fits, tolerates
from core.kube.client import paths
from core.kube.client.api import Cluster, Object

_KINDS = (
    ("v1", "nodes"),
    ("v1", "pods"),
    ("apps/v1", "deployments"),
    ("apps/v1", "statefulsets"),
    ("batch/v1", "cronjobs"),
)
_ANY_POD = Pod("", {}, {})


@dataclass(frozen=True, slots=True)
class Placement:
    """A cluster's nodes by name, its pods, the templates of its workloads, and its local volumes."""

    nodes: Mapping[str, Object]
    pods: Sequence[Pod]
    templates: Sequence[Pod]
    volumes: Sequence[LocalVolume]

    def consumers(self, volume: LocalVolume) -> list[Pod]:
        """The pods that mount a volume; templates win, as they exist without replicas and describe future pods."""
        templates = [template for template in self.templates if volume.claim in template.claims]
        return templates or [pod for pod in self.pods if volume.claim in pod.claims]

    def colocated(self, volume: LocalVolume) -> list[LocalVolume]:
        """A volume and all that have to be on the same node, because pods mount several."""
        group = [volume]
        for member in group:
            claims = {claim for consumer in self.consumers(member) for claim in consumer.claims}
            names = {grouped.name for grouped in group}
            group += [
                candidate for candidate in self.volumes if candidate.claim in claims and candidate.name not in names
            ]
        return group

    def suits(self, volume: LocalVolume, node: str) -> bool:
        """Whether all pods of a volume, and of those that belong with it, could run on a node."""
        group = self.colocated(volume)
        claims = {member.claim for member in group}
        neighbours = [self._placed(pod) for pod in self.pods if not pod.claims & claims]
        consumers = [consumer for member in group for consumer in self.consumers(member)]
        return all(fits(consumer, node, self.nodes, neighbours) for consumer in consumers or [_ANY_POD])

    def is_repelled(self, volume: LocalVolume, taint: Object) -> bool:
        """Whether a taint keeps away a pod that uses this volume or a volume that must stay on the same node."""
        consumers = [consumer for member in self.colocated(volume) for consumer in self.consumers(member)]
        return not all(tolerates(consumer, taint) for consumer in consumers or [_ANY_POD])

    def ranked(
        self, volume: LocalVolume, candidates: Collection[str], workers: Collection[str], new: Collection[str] = ()
    ) -> list[str]:
        """The candidate nodes for a volume, best first.

        The criteria, in order: it has the pods' other volumes, suits the volume, has the data of no other replica, is a
        worker, has few volumes, is `new`.
        """
        shared = {member.node for member in self.colocated(volume)}
        volume_counts = Counter(counted.node for counted in self.volumes)
        taken = self._nodes_of_other_replicas(volume)

        def rank(node: str) -> tuple[int, ...]:
            suitability = (node in taken) if self.suits(volume, node) else 2
            return node not in shared, suitability, node not in workers, volume_counts[node], node not in new

        return sorted(sorted(candidates), key=rank)

    def _nodes_of_other_replicas(self, volume: LocalVolume) -> set[str]:
        """Nothing would part two replicas again whose volumes are on one node."""
        sets = {consumer.replica_of for consumer in self.consumers(volume)} - {""}
        claims = {claim for pod in (*self.pods, *self.templates) if pod.replica_of in sets for claim in pod.claims}
        claims -= {member.claim for member in self.colocated(volume)}
        return {other.node for other in self.volumes if other.claim in claims}

    def strays(self, volume: LocalVolume, workers: Collection[str]) -> list[LocalVolume]:
        """Those of the volumes that belong together which are not on the best of their nodes."""
        group = self.colocated(volume)
        best = self.ranked(volume, {member.node for member in group}, workers)[0]
        return [member for member in group if member.node != best]

    def moved(self, names: Collection[str], node: str) -> Placement:
        """The cluster after these volumes have moved to a node."""
        return replace(
            self, volumes=[replace(volume, node=node) if volume.name in names else volume for volume in self.volumes]
        )

    def _placed(self, pod: Pod) -> Pod:
        """A pod with a local volume is, or will be, on that volume's node."""
        return replace(pod, node=next((volume.node for volume in self.volumes if volume.claim in pod.claims), pod.node))


async def read_placement(api: Cluster, volumes: Sequence[LocalVolume]) -> Placement:
    """Read the objects that decide where these volumes can go."""
    object_lists = await asyncio.gather(*(api.list(paths.collection(*kind), dict) for kind in _KINDS))
    nodes, pods, deployments, stateful_sets, cron_jobs = object_lists
    templates = [_template(deployment, deployment["spec"]["template"]) for deployment in deployments]
    templates += [_template(job, job["spec"]["jobTemplate"]["spec"]["template"]) for job in cron_jobs]
    templates += [template for stateful in stateful_sets for template in _replicas(stateful, volumes)]
    running = [replace(_template(pod, pod), node=pod["spec"].get("nodeName", "")) for pod in pods if is_active(pod)]
    return Placement({node["metadata"]["name"]: node for node in nodes}, running, templates, volumes)


def is_active(pod: Object) -> bool:
    """Whether a pod runs or is about to."""
    return pod.get("status", {}).get("phase") not in ("Succeeded", "Failed")


def _template(owner: Object, template: Object) -> Pod:
    metadata, labels = owner["metadata"], template.get("metadata", {}).get("labels") or {}
    return Pod(metadata["namespace"], labels, template["spec"], replica_of=replica_of(metadata))


def _replicas(stateful: Object, volumes: Sequence[LocalVolume]) -> Iterator[Pod]:
    """A StatefulSet's template, and its pods with their own claims: TEMPLATE-SET-ORDINAL."""
    template, name = _template(stateful, stateful["spec"]["template"]), stateful["metadata"]["name"]
    template = replace(template, replica_of=stateful["metadata"].get("uid", ""))
    prefixes = [f"{claim['metadata']['name']}-{name}-" for claim in stateful["spec"].get("volumeClaimTemplates") or ()]
    if not prefixes:
        yield template
        return
    pattern = re.compile(rf"{template.namespace}/{re.escape(prefixes[0])}(\d+)")
    for ordinal in (match[1] for volume in volumes if (match := pattern.fullmatch(volume.claim))):
        claim_volumes = [{"persistentVolumeClaim": {"claimName": f"{prefix}{ordinal}"}} for prefix in prefixes]
        yield replace(
            template, spec=template.spec | {"volumes": [*(template.spec.get("volumes") or ()), *claim_volumes]}
        )
