"""The data that a history must not lose: a Secret made by hand, and files in claims, a Docker volume and host paths."""

from __future__ import annotations

import asyncio
import base64
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import TypeVar

import yaml

from core.environment.context import EnvironmentContext
from core.kube.client.api import Cluster
from core.kube.streams.exec import execute
from core.model.document import parse
from core.store.store import Store
from core.support.errors import Transient
from tests.simulator.histories.documents import (
    CLUSTER,
    HOST,
    HOST_PATHS,
    MANIFEST,
    MOUNT,
    POD,
    RELEASE,
    Object,
    component,
    has_host_path,
)
from tests.simulator.histories.sandbox import Sandbox
from tests.simulator.lab import PATIENCE

Result = TypeVar("Result")


@dataclass(frozen=True, slots=True)
class Canary:
    """`name` is that of its loss. It may only be deleted with its `owner`, and can be read through its `user`.

    A host path has the machine in its loss's name: "COMPONENT/MACHINE:PATH".
    """

    name: str
    owner: str
    user: str

    @property
    def host_path(self) -> str:
        return self.name.partition(":")[2]

    def is_used_in(self, document: Object) -> bool:
        return has_host_path(document, self.user) if self.host_path else bool(component(document, self.user))


SECRET = Canary("alpha/shop/secret/token", CLUSTER, MANIFEST)
LEDGER = Canary("alpha/default/ledger", CLUSTER, POD)
STOCK = Canary("alpha/shop/stock", MANIFEST, MANIFEST)
COINS = Canary("alpha/till/coins", RELEASE, RELEASE)
FILES = Canary("box/files", HOST, HOST)
UPLOADS = Canary(f"box/:{HOST_PATHS[HOST]}", HOST, HOST)
MEDIA = Canary(f"alpha/:{HOST_PATHS[POD]}", CLUSTER, POD)
VOLUMES = (LEDGER, STOCK, COINS, FILES, UPLOADS, MEDIA)
CANARIES = (SECRET, *VOLUMES)
IN_DOCKER = "/var/lib/docker/volumes/files/_data"

_SECRETS = "/api/v1/namespaces/shop/secrets"
_UNREADABLE = "Internal error occurred"


def read_secret(kubeconfig: str) -> str | None:
    """The Secret's value, "" if there is none, and None if the API is away."""

    async def read() -> str | None:
        async with Cluster(yaml.safe_load(kubeconfig), "alpha") as api:
            try:
                return await _secret(api)
            except Transient as error:
                assert _UNREADABLE not in str(error), f"the Secret cannot be read: {error}"
                return None

    return asyncio.run(read())


def read_images(kubeconfig: str, pod: str) -> list[str]:
    """The images of a pod's running replicas."""

    async def read() -> list[str]:
        async with Cluster(yaml.safe_load(kubeconfig), "alpha") as api:
            replicas = await api.list("/api/v1/namespaces/default/pods", dict, labels=f"id={pod}")
            return [replica["spec"]["containers"][0]["image"] for replica in replicas if is_running(replica)]

    return asyncio.run(read())


def read_revisions(kubeconfig: str) -> list[str]:
    """The uids of the release's revisions."""

    async def read() -> list[str]:
        async with Cluster(yaml.safe_load(kubeconfig), "alpha") as api:
            secrets = await api.list("/api/v1/namespaces/till/secrets", dict, labels="owner=helm")
            return sorted(secret["metadata"]["uid"] for secret in secrets)

    return asyncio.run(read())


def exchange(sandbox: Sandbox, document: Object, values: Mapping[Canary, str]) -> dict[Canary, str]:
    """Write new values as the applications do, and return those that they found: "" where there was none.

    A restore may leave a host path on several nodes; their values are then separated by spaces.
    """

    async def work(context: EnvironmentContext) -> dict[Canary, str]:
        return {canary: await _EXCHANGES[canary](context, document, value) for canary, value in values.items()}

    return asyncio.run(with_context(sandbox, document, work))


async def with_context(
    sandbox: Sandbox, document: Object, work: Callable[[EnvironmentContext], Awaitable[Result]]
) -> Result:
    with Store(sandbox.home) as store:
        context = EnvironmentContext(store, parse(yaml.safe_dump(document), "lab.yaml"))
        try:
            await context.find_machines()
            context.load_components()
            return await work(context)
        finally:
            await context.close()


async def _secret(api: Cluster) -> str:
    secret = await api.get(f"{_SECRETS}/token")
    return base64.b64decode(secret["data"]["value"]).decode() if secret else ""


async def _in_secret(context: EnvironmentContext, document: Object, value: str) -> str:
    api, data = await context.api("alpha")(), {"data": {"value": base64.b64encode(value.encode()).decode()}}
    former = await _secret(api)
    await (
        api.patch(f"{_SECRETS}/token", data) if former else api.create(_SECRETS, {"metadata": {"name": "token"}} | data)
    )
    return former


async def _in_ledger(context: EnvironmentContext, document: Object, value: str) -> str:
    pod = component(document, POD)
    return await _in_pod(await context.api("alpha")(), "default", f"id={pod['name']}", value, pod.get("replicas", 1))


async def _in_stock(context: EnvironmentContext, document: Object, value: str) -> str:
    return await _in_pod(await context.api("alpha")(), "shop", "app=stock", value)


async def _in_coins(context: EnvironmentContext, document: Object, value: str) -> str:
    return await _in_pod(await context.api("alpha")(), "till", "app=coins", value)


async def _in_pod(api: Cluster, namespace: str, labels: str, value: str, replicas: int = 1) -> str:
    pod = await _running_pod(api, namespace, labels, replicas)
    former = await execute(api, namespace, pod, ["cat", f"{MOUNT}/canary"])
    written = await execute(api, namespace, pod, ["sh", "-c", f"echo {value} > {MOUNT}/canary"])
    assert written.status == 0, written
    return former.stdout.decode().strip()


async def _running_pod(api: Cluster, namespace: str, labels: str, replicas: int) -> str:
    """One of exactly so many pods. A deployment does not wait for the pods of a manifest, so this does."""
    pods: list[Object] = []
    for _ in range(int(PATIENCE * 10)):
        pods = list(await api.list(f"/api/v1/namespaces/{namespace}/pods", dict, labels=labels))
        if len(pods) == replicas and all(map(is_running, pods)):
            return str(pods[0]["metadata"]["name"])
        await asyncio.sleep(0.1)
    raise AssertionError(f"{replicas} with {labels} should run: {[(pod['metadata'], pod['status']) for pod in pods]}")


def is_running(pod: Object) -> bool:
    return pod["status"]["phase"] == "Running" and "deletionTimestamp" not in pod["metadata"]


async def _in_docker(context: EnvironmentContext, document: Object, value: str) -> str:
    machine = await context.connections.get(host_machine(document))
    former = await machine.run(f"cat {IN_DOCKER}/canary", check=False)
    await machine.run(f"echo {value} > {IN_DOCKER}/canary")
    return former.stdout.strip()


def host_machine(document: Object) -> str:
    host = component(document, HOST)
    return str(host.get("hostname") or host["name"])


async def _in_uploads(context: EnvironmentContext, document: Object, value: str) -> str:
    return await _in_host_path(context, [host_machine(document)], host_machine(document), UPLOADS, value)


async def _in_media(context: EnvironmentContext, document: Object, value: str) -> str:
    """The pod writes where it runs now, which need not be where it has written before."""
    pod, api = component(document, POD), await context.api("alpha")()
    name = await _running_pod(api, "default", f"id={pod['name']}", pod.get("replicas", 1))
    node = (await api.get(f"/api/v1/namespaces/default/pods/{name}") or {})["spec"]["nodeName"]
    nodes = [each.name for each in context.clusters["alpha"].blueprint.layout.nodes]
    return await _in_host_path(context, nodes, node, MEDIA, value)


async def _in_host_path(
    context: EnvironmentContext, machines: Sequence[str], writer: str, canary: Canary, value: str
) -> str:
    file, former = f"{canary.host_path}/canary", []
    for machine in [await context.connections.get(name) for name in machines]:
        former += (await machine.run(f"cat {file}", check=False)).stdout.split()
        await machine.run(f"rm -f {file}")
    await (await context.connections.get(writer)).run(f"echo {value} > {file}")
    return " ".join(former)


_EXCHANGES = {
    **{SECRET: _in_secret, LEDGER: _in_ledger, STOCK: _in_stock, COINS: _in_coins, FILES: _in_docker},
    **{UPLOADS: _in_uploads, MEDIA: _in_media},
}
