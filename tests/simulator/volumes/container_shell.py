"""Shell commands inside the pods and containers of an environment, as `kubectl exec` and `docker exec` run them."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from core.environment.context import EnvironmentContext
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.streams.exec import execute
from core.support.errors import Trouble
from core.workloads.docker.engine import open_engine
from tests.simulator.lab import PATIENCE, Lab


@asynccontextmanager
async def observed(lab: Lab) -> AsyncIterator[EnvironmentContext]:
    """The context of the environment's newest document."""
    declared, _, _ = lab.backend.records.document_to_deploy(lab.environment)
    async with lab.backend.records.context(declared) as context:
        await context.observe()
        yield context


async def in_pod(lab: Lab, labels: str, script: str, cluster: str = "alpha") -> str:
    """The output of a script, its errors included, in a pod with these labels: "id=web" for a document's pod web."""
    async with observed(lab) as context:
        return await run_in_pod(await context.api(cluster)(), labels, script)


async def run_in_pod(api: Cluster, labels: str, script: str) -> str:
    """The same with a client of the API; waits until such a pod runs."""
    problem = "there is no such pod"
    for _ in range(int(PATIENCE * 10)):
        for pod in await api.list(paths.pods(), dict, labels=labels):
            metadata = pod["metadata"]
            if pod["status"]["phase"] != "Running" or metadata.get("deletionTimestamp"):
                problem = str(pod["status"])
                continue
            try:
                done = await execute(api, metadata["namespace"], metadata["name"], ["sh", "-c", script])
                return (done.stdout + done.stderr).decode()
            except Trouble as trouble:
                problem = str(trouble)
        await asyncio.sleep(0.1)
    raise AssertionError(f"no pod with {labels} runs: {problem}")


async def in_container(lab: Lab, container: str, script: str, host: str = "box") -> str:
    """The output of a script, its errors included, in a container of a Docker host."""
    async with observed(lab) as context:
        box = context.hosts[host]
        async with open_engine(await box.connect(box.node)) as engine:
            command = await engine.docker.containers.container(container).exec(["sh", "-c", script])
            output = b""
            async with command.start() as stream:
                while message := await stream.read_out():
                    output += message.data
    return output.decode()
