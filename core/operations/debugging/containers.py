"""Starts debug containers, and removes debug pods from nodes also if the console did not end properly."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, Awaitable, Callable, Sequence
from contextlib import aclosing

from core.api.live.debugging import DebugSession, Profile
from core.api.objects import Target
from core.api.operations import Progress
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.streams.containers import container_of, read_pod
from core.kube.streams.debugging import LABELS, add_container, debug_container, node_pod, waiting_reasons
from core.kube.tables.kinds import POD
from core.operations.commands import command_line
from core.operations.connections import ClusterConnections, client_of
from core.operations.debugging.debug_pods import DebugPod, DebugPods
from core.operations.guards.binding import bound_cluster
from core.operations.home import JournalWriter, NewEntry
from core.operations.journaling import entry_for, recording
from core.store.settings import read_settings
from core.support.errors import Trouble

START_SECONDS = 300.0
"""How long a debug container may take to start, mostly to pull its image."""

CheckAllowed = Callable[[str, Sequence[Target]], Awaitable[None]]


class Debugging:
    """Implements `DebuggingApi`; `check_allowed` refuses what is guarded or forbidden."""

    def __init__(
        self, connections: ClusterConnections, journal: JournalWriter, pods: DebugPods, check_allowed: CheckAllowed
    ) -> None:
        self._connections = connections
        self._journal = journal
        self._pods = pods
        self._check_allowed = check_allowed
        self._cleaning: asyncio.Task[None] | None = None

    async def default_image(self) -> str:
        """The image of debug containers in the settings."""
        return read_settings().debug_image

    async def start(
        self, target: Target, *, image: str = "", profile: Profile = "general", namespace: str = ""
    ) -> AsyncGenerator[Progress | DebugSession, None]:
        """Start a debug container; one that cannot start is removed if it is alone in its pod."""
        action = "debug" if target.kind == POD else "debug-node"
        await self._check_allowed(action, [target])
        cluster, image = await bound_cluster(self._connections, target), image or read_settings().debug_image
        command = command_line(action, [target], {"image": image, "profile": profile, "namespace": namespace})
        async with recording(self._journal, entry_for(action, target, command)) as entry:
            session = await (
                _add_to_pod(cluster, target, image, profile)
                if target.kind == POD
                else self._create_on_node(cluster, target, image, profile, namespace or "default")
            )
            try:
                async with aclosing(_started(cluster, session.target)) as reasons:
                    async for reason in reasons:
                        yield Progress(f"{session.target.container} in {session.target.name}: {reason}", target=target)
            except BaseException:
                if session.node:
                    await asyncio.shield(self._remove(session))
                raise
            entry.text = f"{session.target.container} runs in {session.target.name}"
        yield session

    async def end(self, session: DebugSession) -> str:
        """Remove the pod of a session on a node; an ephemeral container cannot be removed."""
        target = session.target
        if session.node:
            await self._remove(session)
            return f"the debug pod on {session.node} was removed"
        return f"{target.container} stays in {target.name}, because Kubernetes cannot remove it"

    def begin_cleaning(self) -> None:
        """Remove the debug pods of ended processes in the background; clusters that do not answer come next time."""
        if left := self._pods.left():
            self._cleaning = asyncio.create_task(self._clean(left))

    async def _clean(self, left: Sequence[DebugPod]) -> None:
        await asyncio.gather(*(self._remove_left(pod) for pod in left))

    async def _remove_left(self, pod: DebugPod) -> None:
        deletion = NewEntry("delete", pod.cluster.environment, pod.cluster.cluster, f"Pod {pod.namespace}/{pod.name}")
        try:
            async with recording(self._journal, deletion) as entry:
                await self._delete(pod)
                entry.text = f"the debug pod {pod.name}, left by an earlier console, was removed"
        except Trouble:
            # The journal has the reason.
            return

    async def _create_on_node(
        self, cluster: Cluster, target: Target, image: str, profile: Profile, namespace: str
    ) -> DebugSession:
        manifest = await node_pod(target.name, image, profile)
        name, container = manifest["metadata"]["name"], manifest["spec"]["containers"][0]["name"]
        # Recorded before it exists, so that it is found whenever this process ends.
        self._pods.add(DebugPod(target.cluster, namespace, name))
        try:
            created = await cluster.create(paths.pods(namespace), manifest)
        except Trouble:
            self._pods.remove(name)
            raise
        return DebugSession(
            Target(
                target.cluster,
                POD,
                name,
                namespace,
                created["metadata"]["uid"],
                container,
                confirmed=name,
                origin=cluster.origin,
            ),
            node=target.name,
        )

    async def _remove(self, session: DebugSession) -> None:
        await client_of(self._connections, session.target)
        await self._delete(DebugPod(session.target.cluster, session.target.namespace, session.target.name))

    async def _delete(self, pod: DebugPod) -> None:
        """Delete a debug pod, if it is one, and forget it."""
        cluster = (await self._connections.client(pod.cluster)).cluster
        path = paths.pod(pod.namespace, pod.name)
        manifest = await cluster.get(path)
        if manifest is not None and LABELS.items() <= (manifest["metadata"].get("labels") or {}).items():
            await cluster.delete(path, uid=manifest["metadata"]["uid"], grace=0)
        self._pods.remove(pod.name)


async def _add_to_pod(cluster: Cluster, target: Target, image: str, profile: Profile) -> DebugSession:
    beside = await container_of(cluster, target)
    container = await debug_container(image, profile, beside)
    await add_container(cluster, target, container)
    owners = (await read_pod(cluster, target))["metadata"].get("ownerReferences") or ()
    session = Target(
        target.cluster,
        POD,
        target.name,
        target.namespace,
        target.uid,
        container["name"],
        confirmed=target.name,
        origin=cluster.origin,
    )
    return DebugSession(session, replaceable=any(owner.get("controller") for owner in owners))


async def _started(cluster: Cluster, target: Target) -> AsyncGenerator[str, None]:
    """The reasons why a container does not run yet, for a limited time."""
    last = "starting"
    try:
        async with asyncio.timeout(START_SECONDS):
            async with aclosing(waiting_reasons(cluster, target.namespace, target.name, target.container)) as reasons:
                async for last in reasons:
                    yield last
    except TimeoutError:
        raise Trouble(
            f"{target.container} does not run after {START_SECONDS:.0f} s: {last}", where=cluster.name
        ) from None
