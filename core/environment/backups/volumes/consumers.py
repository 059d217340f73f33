"""The pods and containers that use volumes, and how they are stopped for a restore."""

from __future__ import annotations

import json
import posixpath
import shlex
from collections.abc import AsyncIterator, Collection, Sequence
from contextlib import asynccontextmanager

from core.agent.common.kubernetes import replica_of
from core.cluster.daemons.container_runtime import CRICTL_SETTINGS
from core.engine.step import Report
from core.environment.backups.volume_index import Volume
from core.environment.context import EnvironmentContext
from core.environment.host_context import HostContext
from core.kube.client import paths
from core.kube.client.api import Object
from core.machines.host_paths import shows_part_of
from core.machines.ssh.connection import Connection
from core.model.host_data import is_system_path, is_within, overlaps, writable_host_paths
from core.workloads.docker import labels
from core.workloads.docker.engine import Container, Engine, open_engine

KUBELET = "kubelet.service"
_STOP_SECONDS = 30
_STOPPED = "stopped-for-restore"
"""Key in the store: the names of a Docker host's containers that a restore has to start again."""


async def consumers_of(
    context: EnvironmentContext, volumes: Sequence[Volume], *, with_sets: bool = False
) -> dict[Volume, frozenset[str]]:
    """For each volume, the uids of the pods or the ids of the containers that may write to it now.

    `with_sets` adds, for a claim, the uids of the StatefulSets and custom resources that control these pods: a
    replica that was saved later than its primary could not follow that after a restore.
    """
    consumers, pods = {}, dict[str, Sequence[Object]]()
    for volume in volumes:
        if volume.on_docker_host:
            async with open_engine(await context.connections.get(volume.machine)) as engine:
                running = await engine.all_running()
            consumers[volume] = frozenset(each.id for each in running if _uses(each, volume, writing=True))
            continue
        if volume.machine not in pods:
            api = await context.api(volume.component)()
            pod_list = await api.get(paths.pods(), [("fieldSelector", f"spec.nodeName={volume.machine}")])
            pods[volume.machine] = (pod_list or {}).get("items", [])
        writers = [pod["metadata"] for pod in pods[volume.machine] if _writes_to(pod, volume)]
        sets = filter(None, map(replica_of, writers)) if with_sets and volume.kind == "claim" else ()
        consumers[volume] = frozenset((*(writer["uid"] for writer in writers), *sets))
    return consumers


def _uses(container: Container, volume: Volume, *, writing: bool) -> bool:
    mounted = (path for path, is_writable in container.host_paths if is_writable or not writing)
    return volume.name in container.volumes or any(_reaches(path, volume) for path in mounted)


def _reaches(host_path: str, volume: Volume) -> bool:
    """Whether a host path shares files with a volume. Agents that mount all of `/` or `/var` are left alone."""
    return overlaps(posixpath.normpath(host_path), volume.directory) and (
        is_within(host_path, volume.directory) or not is_system_path(host_path)
    )


def _writes_to(pod: Object, volume: Volume) -> bool:
    metadata, claims = pod["metadata"], []
    for source in pod["spec"].get("volumes") or ():
        if (claim := source.get("persistentVolumeClaim")) and not claim.get("readOnly"):
            claims.append(claim["claimName"])
        elif "ephemeral" in source:
            # kubernetes.io, "Ephemeral Volumes", "PersistentVolumeClaim naming".
            claims.append(f"{metadata['name']}-{source['name']}")
    ended = pod.get("status", {}).get("phase") in ("Succeeded", "Failed")
    is_claimed = volume.name in (f"{metadata['namespace']}/{claim}" for claim in claims)
    return not ended and (is_claimed or any(_reaches(path, volume) for path in writable_host_paths(pod["spec"])))


async def running_containers(engine: Engine, volumes: Sequence[Volume]) -> dict[str, str]:
    """The names of the running containers that mount one of the volumes, by id."""
    running = await engine.all_running()
    return {each.id: each.name for each in running if any(_uses(each, volume, writing=False) for volume in volumes)}


@asynccontextmanager
async def stopped_containers(
    host: HostContext, volumes: Sequence[Volume], report: Report, *, replaced: Collection[str] = ()
) -> AsyncIterator[None]:
    """Stop the Docker containers that use the volumes, and start them again if the block succeeds.

    So are those that an interrupted run has stopped, but not the `replaced` ones, which other steps create again.
    """
    values, key = host.store.values, (host.environment, host.component, _STOPPED)
    async with open_engine(await host.connections.get(host.node.name)) as engine:
        running = await running_containers(engine, volumes)
        values.set(*key, stopped := sorted({*values.get(*key, ()), *running.values()}))
        for container, name in running.items():
            report(f"stopping container {name} while its volume is replaced")
            await engine.stop(container, name)
        yield
        for name in stopped:
            details = None if name in replaced else await engine.find_container(name)
            # The run of a job has ended for good.
            if details and labels.JOB not in (details["Config"].get("Labels") or {}):
                await engine.start(details["Id"], name)
        values.delete(*key)


async def stop_pods(connection: Connection, volumes: Sequence[Volume], report: Report) -> bool:
    """Stop a node's kubelet, then the containers that use the volumes; returns whether the kubelet was running.

    This needs no API, whose absence may be the reason for the restore.
    """
    if running := await _is_active(connection, KUBELET):
        await connection.run(f"systemctl stop {KUBELET}")
    # Before a machine has become a node, its containerd may be Docker's, and has no pods.
    if await _is_active(connection, "containerd.service") and await connection.read(CRICTL_SETTINGS):
        await _stop_containers(connection, volumes, report)
    return running


async def _is_active(connection: Connection, unit: str) -> bool:
    state = (await connection.run(f"systemctl is-active {unit}", check=False)).stdout.strip()
    return state in ("active", "activating")


async def _stop_containers(connection: Connection, volumes: Sequence[Volume], report: Report) -> None:
    running = json.loads((await connection.run("crictl ps --state Running --output json")).stdout)
    for container in running["containers"]:
        details = json.loads((await connection.run(f"crictl inspect {shlex.quote(container['id'])}")).stdout)
        mounts = details["status"].get("mounts") or ()
        if any([await _is_mount_of(connection, mount["hostPath"], volume) for mount in mounts for volume in volumes]):
            report(f"stopping pod {container['labels']['io.kubernetes.pod.name']} while its volume is replaced")
            await connection.run(shlex.join(["crictl", "stop", "--timeout", str(_STOP_SECONDS), container["id"]]))


async def _is_mount_of(connection: Connection, mounted: str, volume: Volume) -> bool:
    """A `subPath` is mounted from a directory named after the volume (pkg/volume/util/subpath, subpath_linux.go).

    So is a volume of the type `local`. For a host path, that name is the pod's choice.
    """
    if volume.kind == "host-path" and "/volume-subpaths/" in mounted:
        return await shows_part_of(connection, volume.directory, mounted)
    names = (f"/{folder}/{volume.persistent_volume}/" for folder in ("volume-subpaths", "kubernetes.io~local-volume"))
    return _reaches(mounted, volume) or any(name in f"{mounted}/" for name in names)
