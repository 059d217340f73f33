"""An environment whose volumes have generated passwords, and what its applications see."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import TypeVar

from click.testing import CliRunner

from core.cli.main import main
from core.kube.client import paths
from core.store.store import Store
from core.workloads.docker.engine import open_engine
from tests.simulator.applications.documents import CLUSTER, Part, application, document, host, pod, port
from tests.simulator.crash.run import PASSPHRASE
from tests.simulator.lab import Lab
from tests.simulator.volumes.container_shell import in_container, in_pod, observed

Result = TypeVar("Result")

GENERATED = {"PASSWORD": {"kind": "generated"}}
STATE = "cat /data/f; echo $PASSWORD"


def with_claim(name: str, claim: str, *ports: Part) -> Part:
    return application(name, *ports, env=GENERATED, volumes={"/data": {"kind": "claim", "claim": claim, "size": "1Gi"}})


def sharing(name: str, component: str, other: str) -> Part:
    shared = {"kind": "shared", "component": component, "application": other, "variable": "PASSWORD"}
    return application(name, env={"PASSWORD": shared})


def declared(*more: Part, environment: str = "lab") -> str:
    """Pod `web` shares the password of `db`; `wiki` and the container `notes` have nothing to do with them."""
    pods = [pod("db", with_claim("main", "ledger", port(80))), pod("wiki", with_claim("main", "pages"))]
    box = host(with_claim("store", "stock"), with_claim("notes", "pages"), sharing("till", "box", "store"))
    parts = (CLUSTER, *pods, pod("web", sharing("main", "db", "main")), box, *more)
    return document(*parts, environment=environment)


def run(home: Path, *words: str | Path, answer: str = "", code: int = 0) -> str:
    environ = {"GONDOLIER_HOME": str(home), "GONDOLIER_PASSPHRASE": PASSPHRASE}
    done = CliRunner().invoke(main, list(map(str, words)), input=f"{answer}\n", env=environ, catch_exceptions=False)
    assert done.exit_code == code, done.output
    return done.output


def with_lab(home: Path, work: Callable[[Lab], Awaitable[Result]], environment: str = "lab") -> Result:
    async def inside() -> Result:
        with Store(home) as store:
            return await work(Lab(home, store, environment))

    return asyncio.run(inside())


async def shell(lab: Lab, place: str, script: str = STATE) -> list[str]:
    """The words that a script prints in a pod, or in "box/CONTAINER"; by default its data and its password."""
    if place.startswith("box/"):
        return (await in_container(lab, place.removeprefix("box/"), script)).split()
    return (await in_pod(lab, f"id={place}", script)).split()


async def starts(lab: Lab) -> dict[str, str]:
    """Something for each pod, container and daemon that changes when it is started again."""
    async with observed(lab) as context:
        started = {}
        for entry in await (await context.api("alpha")()).list(paths.pods(), dict):
            ids = [status.get("containerID") for status in entry["status"].get("containerStatuses", ())]
            name = entry["metadata"].get("labels", {}).get("id", entry["metadata"]["name"])
            started[name] = json.dumps([entry["metadata"]["uid"], ids])
        async with open_engine(await context.connections.get("box")) as engine:
            for name in (await engine.running_containers()).values():
                started[f"box/{name}"] = (await engine.find_container(name) or {})["State"]["StartedAt"]
        for machine in context.machines:
            for unit in ("kubelet", "etcd", "kube-apiserver", "containerd", "docker"):
                shown = await context.run_on(machine, f"systemctl show -p ActiveState,ActiveEnterTimestamp {unit}")
                started[f"{unit}@{machine}"] = shown.stdout
    return started


def restarted(before: dict[str, str], after: dict[str, str]) -> set[str]:
    return {name for name in before | after if before.get(name) != after.get(name)}
