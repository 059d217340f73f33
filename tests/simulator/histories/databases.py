"""The databases of a history as they run. They are found by their volumes, because their names change."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass, field

from core.environment.context import EnvironmentContext
from core.kube.streams.exec import execute
from core.simulator.kubernetes.kubelet.databases import ACCOUNTS, accepts
from core.workloads.docker.engine import open_engine
from tests.simulator.histories.canaries import IN_DOCKER, host_machine, is_running, with_context
from tests.simulator.histories.documents import HOST, MOUNT, PASSWORD, POD, Object, component
from tests.simulator.histories.sandbox import Sandbox
from tests.simulator.lab import PATIENCE


@dataclass(frozen=True, slots=True)
class Database:
    """The digest of the image that runs, the canary in its volume, and the password in its variable."""

    digest: str
    row: str
    password: str = field(compare=False)


def running_databases(sandbox: Sandbox) -> dict[str, Database]:
    """By the kind of component, without a stopped container. Each must accept its own password from the network."""
    document = sandbox.document(draft=False) or {}

    async def look(context: EnvironmentContext) -> dict[str, Database]:
        databases = {
            kind: await find(context, document) for kind, find in _FINDERS.items() if component(document, kind)
        }
        return {kind: database for kind, database in databases.items() if database}

    return asyncio.run(with_context(sandbox, document, look))


def _logged_in(database: Database, accounts: str) -> Database:
    assert accounts and accepts(accounts, "postgres", database.password), f"the data denies the login of {database}"
    return database


async def _in_pod(context: EnvironmentContext, document: Object) -> Database | None:
    api = await context.api("alpha")()
    for _ in range(int(PATIENCE * 10)):
        pods = list(filter(_has_the_ledger, await api.list("/api/v1/namespaces/default/pods", dict)))
        if len(pods) == 1 and is_running(pods[0]):
            break
        await asyncio.sleep(0.1)
    else:
        raise AssertionError(f"one pod should run on the claim: {[(pod['metadata'], pod['status']) for pod in pods]}")
    questions = ["cat", f"{MOUNT}/canary"], ["printenv", PASSWORD], ["cat", f"{MOUNT}/{ACCOUNTS}"]
    answers = [await execute(api, "default", pods[0]["metadata"]["name"], words) for words in questions]
    row, password, accounts = (answer.stdout.decode().strip() for answer in answers)
    return _logged_in(Database(pods[0]["status"]["containerStatuses"][0]["imageID"], row, password), accounts)


def _has_the_ledger(pod: Object) -> bool:
    claims = [volume.get("persistentVolumeClaim", {}).get("claimName") for volume in pod["spec"].get("volumes", ())]
    return "ledger" in claims and pod["spec"]["restartPolicy"] == "Always"


async def _on_host(context: EnvironmentContext, document: Object) -> Database | None:
    machine = await context.connections.get(host_machine(document))
    async with open_engine(machine) as engine:
        names = (await engine.running_containers("files")).values()
        containers = [await engine.find_container(name) for name in names]
    servers = [container for container in containers if container and not container["Config"].get("Cmd")]
    assert len(servers) <= 1, f"several servers write to the volume: {[server['Name'] for server in servers]}"
    if not servers:
        return None
    variables = dict(variable.split("=", 1) for variable in servers[0]["Config"]["Env"])
    files = [await machine.run(f"cat {IN_DOCKER}/{name}", check=False) for name in ("canary", ACCOUNTS)]
    return _logged_in(Database(servers[0]["Image"], files[0].stdout.strip(), variables[PASSWORD]), files[1].stdout)


_FINDERS = {POD: _in_pod, HOST: _on_host}
