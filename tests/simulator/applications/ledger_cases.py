"""A database with a claim, in a pod and on a Docker host, and the ways to change it and look at it from outside."""

from __future__ import annotations

import asyncio
from typing import Any

from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, Part, document, host, pod, port
from tests.simulator.home import Home

LEDGER = {"/data": {"kind": "claim", "claim": "ledger", "size": "1Gi"}}
LATE_CRASH: dict[str, Any] = {"entrypoint": ["sh", "-c", "serve & sleep 3; exit 1"]}
NEVER_READY: dict[str, Any] = {"entrypoint": ["sh", "-c", "exit 1"]}
LOSSES = {"db": "alpha/default/ledger", "box": "box/ledger"}


def server(tag: str, **fields: Any) -> Part:
    return {
        "name": "server",
        "image": f"example.org/db:{tag}",
        "ports": [port(5432, "internal")],
        "volumes": LEDGER,
    } | fields


def shop(tag: str, other: str = "1", **fields: Any) -> str:
    bystander = {"name": "other", "image": f"example.org/other:{other}", "ports": [port(81, "internal")]}
    return document(CLUSTER, pod("db", server(tag, **fields)), host(server(tag, **fields), bystander))


async def on_disks(lab: Applications, command: str) -> list[str]:
    """Run a command on the machines of the claim and of the Docker volume; {} is the volume's directory."""
    async with lab.backend.records.context(lab.backend.records.deployed("lab")) as context:
        await context.observe()
        (volume,) = await (await context.api("alpha")()).list("/api/v1/persistentvolumes", dict)
        places = {"kube-2": volume["spec"]["hostPath"]["path"], "box": "/var/lib/docker/volumes/ledger/_data"}
        return [(await context.run_on(name, command.format(path))).stdout.strip() for name, path in places.items()]


async def write(lab: Applications, text: str) -> None:
    await on_disks(lab, f"echo {text} > {{}}/rows")


async def state(lab: Applications) -> list[tuple[str, str]]:
    """The image's tag and the data, of the pod and of the container."""
    async with lab.cluster() as cluster:
        (replica,) = await cluster.list("/api/v1/namespaces/default/pods", dict, labels="id=db")
    container = await lab.container("server")
    assert replica["status"]["phase"] == "Running" and container["State"]["Running"]
    images = replica["spec"]["containers"][0]["image"], container["Config"]["Image"]
    return [
        (image.rpartition(":")[2], data) for image, data in zip(images, await on_disks(lab, "cat {}/rows"), strict=True)
    ]


async def run(lab: Applications, *words: str, status: int = 0) -> str:
    return await asyncio.to_thread(Home(lab.home).run, *words, status=status)


async def roll_back(lab: Applications, *options: str) -> None:
    for component, loss in LOSSES.items():
        await run(lab, "rollback", f"lab/{component}", "--yes", "--accept-loss", loss, *options)


async def deploy_and_migrate(lab: Applications, text: str) -> str:
    """Deploy a version that fails; it changes the data once both volumes are copied. Returns the message."""
    deploying = asyncio.create_task(lab.deploy(text))
    lab.report.texts.clear()
    while sum(" is copied on " in line for line in lab.report.texts) < len(LOSSES):
        assert not deploying.done(), lab.report.texts
        await asyncio.sleep(0.05)
    await write(lab, "migrated")
    outcome = await deploying
    assert not outcome.good
    return "\n".join(lab.report.texts)
