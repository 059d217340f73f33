"""Keeps the users of volumes away while these are exchanged, in a restore that disturbs nothing else.

A claim's volume is withdrawn and its pods are deleted, as in a move. Only for pods that nothing would create again, and
for host paths, the kubelet is stopped while their containers are.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Collection, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field

from core.cluster.volumes import binding
from core.cluster.volumes.local import LOST, VOLUMES, LocalVolume, local_volumes
from core.cluster.volumes.placement import is_active
from core.cluster.volumes.probing import has_probed_pod, hasten_probes
from core.cluster.volumes.scheduling import Pod
from core.cluster.waiting import wait_until_done
from core.engine.step import Change, Report, Step
from core.environment.backups.volume_index import Volume
from core.environment.backups.volumes.consumers import KUBELET, consumers_of, running_containers, stop_pods
from core.environment.context import EnvironmentContext
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.machines.directory_trees import require_unmounted
from core.machines.ssh.connection import Connection
from core.machines.unit_actions import start_command
from core.model.phases import Phase
from core.model.ports.connections import Unit
from core.support.errors import Transient
from core.workloads.docker.configuration import container_name
from core.workloads.docker.engine import open_engine

_READY_SECONDS = 300.0


async def pods_using(context: EnvironmentContext, volume: Volume) -> list[Object]:
    """The pods that mount a cluster's volume, or wait for it."""
    writers = (await consumers_of(context, [volume]))[volume]
    namespace = volume.name.partition("/")[0] if volume.kind == "claim" else None
    pods: Sequence[Object] = await (await context.api(volume.component)()).list(paths.pods(namespace), dict)
    return [
        pod
        for pod in filter(is_active, pods)
        if pod["metadata"]["uid"] in writers or volume.name in Pod(pod["metadata"]["namespace"], {}, pod["spec"]).claims
    ]


async def user_names(context: EnvironmentContext, volume: Volume) -> list[str]:
    """The pods or containers that a restore of the volume stops, as in "pod default/db-0"."""
    if not volume.on_docker_host:
        return [_title(pod) for pod in await pods_using(context, volume)]
    async with open_engine(await context.connections.get(volume.machine)) as engine:
        return [f"container {name}" for name in (await running_containers(engine, [volume])).values()]


@dataclass(slots=True)
class Pause:
    """The pause of some volumes' users. The `outdated` pods and containers are created again by other steps.

    `former` has the ids of each pod's containers from before the pause, by the pod's uid.
    """

    context: EnvironmentContext
    outdated: Collection[Unit]
    former: dict[str, list[str]] = field(default_factory=dict)

    def replaced_on(self, host: str) -> list[str]:
        """The containers of a Docker host that must not start with their former credentials."""
        return [container_name(application) for component, application in self.outdated if component == host]

    @asynccontextmanager
    async def of_pods(self, connection: Connection, volumes: Sequence[Volume], report: Report) -> AsyncIterator[None]:
        """No pod uses the volumes in the block. The kubelet runs after it, even if an earlier run has stopped it."""
        try:
            mounted = [volume for volume in volumes if not await self._withdraw(connection, volume, report)]
            if mounted:
                await stop_pods(connection, mounted, report)
            yield
        finally:
            await connection.run(start_command(KUBELET))

    async def _withdraw(self, connection: Connection, volume: Volume, report: Report) -> bool:
        """Returns whether that has ended all of the volume's users."""
        api, pods = await self.context.api(volume.component)(), await pods_using(self.context, volume)
        self.former |= {pod["metadata"]["uid"]: _container_ids(pod) for pod in pods if _container_ids(pod)}
        if not (local := await _local(api, volume)) or not all(map(_has_controller, pods)):
            return False
        await binding.withdraw(api, local)
        deleted = await binding.stop_consumers(api, local, report)
        await asyncio.gather(*(binding.wait_for_termination(api, pod, local) for pod in deleted))
        try:
            await require_unmounted(connection, volume.directory)
        except Transient:
            return False
        return True

    async def end(self, volumes: Sequence[Volume]) -> None:
        """Give withdrawn volumes back to their claims; one that had lost its data no longer says so."""
        for volume in (volume for volume in volumes if volume.kind == "claim"):
            api = await self.context.api(volume.component)()
            if (local := await _local(api, volume)) and local.withdrawn:
                # An interrupted run may have created the object already.
                await binding.withdraw(api, local)
                await binding.bind(api, local, local.node)
            if local and local.annotation(LOST):
                await api.patch(f"{VOLUMES}/{local.name}", {"metadata": {"annotations": {LOST: None}}})

    def waiting_step(self, volume: Volume) -> Step:
        """The wait until the pods of a cluster's volume are ready again, whoever has declared them."""

        async def probe() -> Sequence[Change]:
            pods = await pods_using(self.context, volume)
            return [Change("wait", _title(pod), after=reason) for pod in pods if (reason := self._why_not_back(pod))]

        async def wait(_: Sequence[Change], report: Report) -> None:
            api = await self.context.api(volume.component)()
            if (local := await _local(api, volume)) and await has_probed_pod(api, local):
                await hasten_probes(api, local)
            await wait_until_done(probe, report)

        phase, title = Phase.HOST_READY, f"wait for the users of {volume.title}"
        step_id = f"{volume.component}/{volume.machine}/{phase.key}"
        return Step(step_id, volume.component, volume.machine, phase, title, probe, wait, deadline=_READY_SECONDS)

    def _why_not_back(self, pod: Object) -> str:
        status = pod.get("status", {})
        if self.former.get(pod["metadata"]["uid"]) == _container_ids(pod):
            return "it has not restarted yet"
        if any((each["type"], each["status"]) == ("Ready", "True") for each in status.get("conditions") or ()):
            return ""
        waiting = (each.get("state", {}).get("waiting", {}) for each in status.get("containerStatuses") or ())
        return next((str(each["reason"]) for each in waiting if each.get("reason")), "it is not ready")


async def _local(api: Cluster, volume: Volume) -> LocalVolume | None:
    volumes = await local_volumes(api) if volume.kind == "claim" else ()
    return next((local for local in volumes if local.name == volume.persistent_volume), None)


def _has_controller(pod: Object) -> bool:
    """Whether the pod is created again when it is deleted, with the same claims; a Job would count a failure."""
    owners = (owner["kind"] for owner in pod["metadata"].get("ownerReferences") or () if owner.get("controller"))
    return next(owners, "Job") != "Job" and not any("ephemeral" in each for each in pod["spec"].get("volumes") or ())


def _container_ids(pod: Object) -> list[str]:
    statuses = pod.get("status", {}).get("containerStatuses") or ()
    return [status["containerID"] for status in statuses if "running" in status.get("state", {})]


def _title(pod: Object) -> str:
    return f"pod {pod['metadata']['namespace']}/{pod['metadata']['name']}"
