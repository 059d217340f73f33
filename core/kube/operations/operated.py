"""Pods that an operator manages itself, such as a database's instances: a custom resource is their controller.

No common field says how many there should be, so a resource is complete when it has as many ready ones as before.
"""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence

from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.objects.pod_progress import watching_pods
from core.kube.operations.availability import UNPLACED_SECONDS, IncompleteWorkloads, is_serving
from core.kube.rows import PodRow, PodSpec
from core.kube.rows.pods import ClaimVolume
from core.support.backoff import Backoff
from core.support.deadlines import counting_down


class _Spec(PodSpec, frozen=True):
    restart_policy: str = "Always"
    volumes: tuple[ClaimVolume, ...] = ()


class Instance(PodRow, frozen=True):
    """A pod with its restart policy and claims."""

    spec: _Spec = _Spec()

    @property
    def claims(self) -> set[str]:
        """As "namespace/name"."""
        sources = (volume.persistent_volume_claim for volume in self.spec.volumes)
        return {f"{self.metadata.namespace}/{source.claim_name}" for source in sources if source}


def resource_of(pod: PodRow) -> str:
    """The custom resource that controls a pod, as "namespace/kind/name"; "" if it has another controller, or none."""
    owners = (owner for owner in pod.metadata.owner_references if owner.controller and not owner.built_in)
    return next((f"{pod.metadata.namespace}/{owner.kind}/{owner.name}" for owner in owners), "")


async def instances_of(api: Cluster, resources: Iterable[str]) -> Sequence[Instance]:
    """The pods of these resources that are meant to last; nothing brings back those of a workflow or a build."""
    wanted = set(filter(None, resources))
    namespaces = sorted({resource.partition("/")[0] for resource in wanted})
    pods = [pod for namespace in namespaces for pod in await api.list(paths.pods(namespace), Instance)]
    return [pod for pod in pods if resource_of(pod) in wanted and pod.spec.restart_policy == "Always"]


async def ready_instances(api: Cluster, pods: Iterable[PodRow]) -> dict[str, int]:
    """How many ready pods each resource has that controls one of these."""
    return dict(_count_ready(await instances_of(api, map(resource_of, pods))))


def _count_ready(pods: Iterable[PodRow]) -> Counter[str]:
    return Counter(resource_of(pod) for pod in pods if is_serving(pod))


async def wait_for_instances(api: Cluster, counts: Mapping[str, int], seconds: float) -> IncompleteWorkloads:
    """Wait until the resources have these numbers of ready pods, at most `seconds` without progress.

    Only those with a pod that does not get ready on its node are `waiting`: an operator may have chosen to have fewer.
    """
    started, pauses = time.monotonic(), Backoff(maximum=2)
    with counting_down(seconds) as deadline:
        async with watching_pods(api, is_relevant=lambda pod: resource_of(pod) in counts):
            while lacking := frozenset(Counter(counts) - _count_ready(pods := await instances_of(api, counts))):
                unplaced = {resource_of(pod) for pod in pods if not pod.spec.node_name}
                if deadline.remaining < 0 or (lacking <= unplaced and time.monotonic() - started > UNPLACED_SECONDS):
                    stuck = lacking & {resource_of(pod) for pod in pods if not is_serving(pod)} - unplaced
                    return IncompleteWorkloads(stuck, lacking - stuck)
                await pauses.wait()
    return IncompleteWorkloads()
