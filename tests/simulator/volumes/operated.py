"""An environment that is operated through commands alone, as its user does it."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, TypeVar

from core.kube.client.api import Cluster
from core.store.store import Store
from tests.simulator.home import Home, home_at
from tests.simulator.lab import PATIENCE, Lab
from tests.simulator.volumes.container_shell import in_container, in_pod, observed

Result = TypeVar("Result")


class Operated(Home):
    """A home with a passphrase, and ways to look at environment lab from outside."""

    def __init__(self, path: Path) -> None:
        super().__init__(path)
        self.environ["GONDOLIER_PASSPHRASE"] = "open sesame"

    def with_lab(self, work: Callable[[Lab], Awaitable[Result]]) -> Result:
        async def inside(lab: Lab) -> Result:
            async with asyncio.timeout(PATIENCE * 2):
                return await work(lab)

        with Store(self.path) as store:
            return asyncio.run(inside(Lab(self.path, store)))

    def with_api(self, work: Callable[[Cluster], Awaitable[Result]]) -> Result:
        async def inside(lab: Lab) -> Result:
            async with observed(lab) as context:
                return await work(await context.api("alpha")())

        return self.with_lab(inside)

    def in_pod(self, name: str, script: str) -> str:
        return self.with_lab(lambda lab: in_pod(lab, f"id={name}", script))

    def in_container(self, name: str, script: str) -> str:
        return self.with_lab(lambda lab: in_container(lab, name, script))

    def on_machine(self, machine: str, command: str) -> str:
        async def inside(lab: Lab) -> str:
            async with observed(lab) as context:
                return (await context.run_on(machine, command)).stdout

        return self.with_lab(inside)

    def inject(self, fault: str, machine: str) -> None:
        self.with_lab(lambda lab: lab.inject(fault, machine))

    def deploy(self, document: str, *options: str, status: int = 0) -> str:
        self.apply(document)
        return self.run("deploy", "lab", *options, status=status)

    def component(self, name: str) -> Any:
        return next(each for each in self.json("status", "lab")["components"] if each["name"] == name)

    def saved(self) -> dict[str, bool]:
        """For all data that `status` names, whether a backup has it."""
        components = self.json("status", "lab")["components"]
        return {f"{each['name']}/{data['name']}": bool(data["saved"]) for each in components for data in each["data"]}


@contextmanager
def operated(path: Path, document: str = "") -> Iterator[Operated]:
    """A home, in which the document is deployed if there is one."""
    with home_at(path):
        home = Operated(path)
        if document:
            home.deploy(document)
        yield home
