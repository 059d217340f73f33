"""A simulated cluster for `core.operations`, with containers that have tar."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NoReturn

from core.api.objects import ClusterRef, Kind, Target
from core.api.operations import Finished, Progress
from core.backend import Backend
from core.kube.authorization.reviews import AccessReviews
from core.kube.client.api import Cluster
from core.kube.objects.discovery import Kinds
from core.kube.rows import PodRow
from core.kube.tables.kinds import DEPLOYMENT, POD
from core.operations.connections import ClusterClient
from core.operations.service import Live
from core.simulator.kubernetes.hooks import Streams
from core.store.store import Store
from core.support.errors import Trouble
from tests.simulator.kubernetes.builders import template
from tests.simulator.kubernetes.running import Running, cluster
from tests.simulator.kubernetes.serving import Served, serving

ALPHA = ClusterRef("lab", "alpha")
DOCUMENT = "environment: lab\nprovider: {kind: simulated}\ncomponents: []\n"

Object = dict[str, Any]


class SingleConnection:
    """The connection to a single served cluster, which has no machines."""

    def __init__(self, opened: Cluster) -> None:
        self.opened = ClusterClient(opened, Kinds(opened), AccessReviews(opened))

    async def clusters(self) -> Sequence[ClusterRef]:
        return [ALPHA]

    async def client(self, ref: ClusterRef) -> ClusterClient:
        if ref != ALPHA:
            raise Trouble(f"cluster {ref.cluster} does not exist", where=ref.environment)
        return self.opened

    async def close(self) -> None:
        await self.opened.cluster.close()


class NoMachines:
    """The nodes of a served cluster, which have no machines."""

    async def inspect_units(self, cluster: ClusterRef, node: str, units: Sequence[str]) -> NoReturn:
        raise Trouble("this machine has no address yet", where=node)

    async def stop_containers(self, cluster: ClusterRef, pod: PodRow) -> NoReturn:
        raise Trouble("this machine has no address yet", where=pod.spec.node_name)


@dataclass
class World:
    """The simulated cluster, its API server, the store and the tested `Live`."""

    running: Running
    served: Served
    store: Store
    backend: Backend
    cluster: Cluster

    @property
    def live(self) -> Live:
        return self.backend.live

    async def deploy(self, name: str = "web", replicas: int = 2, image: str = "nginx:1.29", **spec: Any) -> Target:
        """A Deployment with all its pods ready."""
        pod_template = template(image=image, labels={"app": name}, **spec)
        body = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": pod_template}
        self.running.objects.create("deployments.apps", {"metadata": metadata(name), "spec": body})
        await self.ready(replicas, name)
        await self.running.until(
            "deployments.apps", lambda deployments: all(_settled(deployment) for deployment in deployments)
        )
        return self.target(DEPLOYMENT, name)

    async def ready(self, count: int, app: str = "web") -> list[Object]:
        """Wait until an application has exactly this number of pods and all are ready, and return them."""

        def done(pods: list[Object]) -> bool:
            app_pods = [pod for pod in pods if pod["metadata"]["labels"].get("app") == app]
            return len(app_pods) == count and all(_ready(pod) for pod in app_pods)

        pods = await self.running.until("pods", done)
        return [pod for pod in pods if pod["metadata"]["labels"].get("app") == app]

    async def pods(self, app: str = "web") -> list[Target]:
        """The pods of an application, by name."""
        all_pods = self.running.objects.list("pods", "default")
        app_pods = [pod for pod in all_pods if pod["metadata"]["labels"].get("app") == app]
        return [
            self.target(POD, pod["metadata"]["name"], uid=pod["metadata"]["uid"])
            for pod in sorted(app_pods, key=lambda pod: pod["metadata"]["name"])
        ]

    def target(self, kind: Kind, name: str, *, uid: str = "", row: object = None) -> Target:
        return Target(ALPHA, kind, name, "default" if kind.namespaced else "", uid, row=row)

    def get(self, resource: str, name: str) -> Object:
        manifest = self.running.objects.get(resource, "default", name)
        assert manifest is not None, f"{resource} {name} does not exist"
        return manifest

    async def perform(self, action: str, *targets: Target, **arguments: Any) -> tuple[list[str], Finished]:
        """Perform an operation; returns the progress messages and the result."""
        messages: list[str] = []
        async for update in self.live.perform(action, targets, arguments):
            if isinstance(update, Progress):
                messages.append(update.text)
            else:
                return messages, update
        raise AssertionError("the operation ended without a result")


def metadata(name: str) -> Object:
    return {"name": name, "namespace": "default"}


@asynccontextmanager
async def world(directory: Path) -> AsyncIterator[World]:
    """A cluster of three nodes, and an environment that is marked as deployed."""
    async with cluster() as running, serving(directory / "pki", running.objects) as served:
        with_tar(served, directory)
        with Store(directory / "home") as store:
            _deployed(store)
            connection = SingleConnection(served.cluster())
            backend = Backend(store, connections=connection)
            try:
                yield World(running, served, store, backend, connection.opened.cluster)
            finally:
                await backend.close()


def with_tar(served: Served, directory: Path) -> None:
    """Run tar of this machine for the containers, in a separate directory."""
    folder, plain = directory / "container", served.kubelets.execute
    folder.mkdir()

    async def execute(pod: Object, container: str, command: list[str], streams: Streams) -> int:
        if command[0] != "tar":
            return await plain(pod, container, command, streams)
        process = await asyncio.create_subprocess_exec(
            *command, cwd=folder, stdin=asyncio.subprocess.PIPE, stdout=asyncio.subprocess.PIPE, stderr=-1
        )
        stdin = b"".join([piece async for piece in streams.stdin]) if "-xmf" in command else b""
        out, errors = await process.communicate(stdin)
        await streams.stdout(out)
        await streams.stderr(errors)
        return process.returncode or 0

    served.kubelets.execute = execute


def _deployed(store: Store) -> None:
    store.environments.create("lab")
    store.drafts.save("lab", DOCUMENT, "somebody")


def _ready(pod: Object) -> bool:
    return any(
        condition["type"] == "Ready" and condition["status"] == "True"
        for condition in pod["status"].get("conditions", ())
    )


def _settled(deployment: Object) -> bool:
    """Whether its status is up to date."""
    desired, status = deployment["spec"]["replicas"], deployment.get("status", {})
    return all(status.get(name, 0) == desired for name in ("replicas", "updatedReplicas", "availableReplicas"))
