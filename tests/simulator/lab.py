"""An environment on simulated machines. The backend runs in this process, the simulator in its daemon."""

from __future__ import annotations

import asyncio
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from core.api.home.foreground import Outcome
from core.api.status import ComponentStatus, EndpointStatus
from core.backend import Backend
from core.cli.environments.plan_lines import plan_json
from core.engine.consent import Consent
from core.simulator.client import Client
from core.store.store import Store
from tests.consent import consenting

PATIENCE = 30.0
"""The longest time in seconds that tests wait for an automatic change."""


class Lines:
    """Keeps what a run reports."""

    def __init__(self) -> None:
        self.texts: list[str] = []

    def line(self, component: str, machine: str, level: str, text: str) -> None:
        self.texts.append(text)

    def end(self, state: str, message: str, *, simulated: bool = False) -> None:
        self.texts.append(message)


class Lab:
    """An environment of a home: cluster alpha and pod web."""

    def __init__(self, home: Path, store: Store, environment: str = "lab") -> None:
        self.home = home
        self.environment = environment
        self.backend = Backend(store)
        self.client = Client(home)
        self.report = Lines()

    async def deploy(self, text: str | None = None, *accepted: str) -> Outcome:
        """Deploy a document, or the current one again, with consent to these losses."""
        if text is not None:
            await self.backend.documents.apply(text, "lab.yaml")
        self.report = Lines()
        return await self.backend.foreground.deploy(self.environment, self.report, (), Consent(frozenset(accepted)))

    async def deploy_consenting(self, text: str | None = None) -> Outcome:
        """The same with consent to whatever it loses."""
        return await consenting(lambda names: self.deploy(text, *names))

    async def act(self, component: str, action: str, *accepted: str) -> Outcome:
        """Perform an action on a component."""
        self.report = Lines()
        consent = Consent(frozenset(accepted))
        return await self.backend.foreground.act(self.environment, component, action, self.report, consent)

    async def inject(self, kind: str, machine: str = "", **options: Any) -> None:
        """Inject a fault into the environment or one of its machines."""
        await self.client.request("inject", dict, kind=kind, environment=self.environment, machine=machine, **options)

    async def clear(self) -> None:
        """Clear every fault."""
        await self.client.request("clear", int)

    async def plan(self) -> list[dict[str, Any]]:
        """The steps that a deployment would apply."""
        return plan_json(await self.backend.plans.deployment(self.environment))

    async def machines(self) -> dict[str, str]:
        """The addresses of the cluster's machines by name."""
        return {node.name: node.address for node in (await self.component("alpha")).nodes}

    async def component(self, name: str) -> ComponentStatus:
        """The current status of a component."""
        status = await self.backend.environments.status(self.environment)
        assert not status.trouble, status.trouble
        return next(part for part in status.components if part.name == name)

    async def condition(self, name: str, component: str = "alpha") -> tuple[str, str]:
        """The status and message of a component's condition."""
        current = await self.component(component)
        return next((condition.status, condition.message) for condition in current.conditions if condition.type == name)

    async def until(self, holds: Callable[[ComponentStatus], bool], component: str = "alpha") -> ComponentStatus:
        """Wait until the status of a component satisfies a predicate."""
        async with asyncio.timeout(PATIENCE):
            while not holds(current := await self.component(component)):
                await asyncio.sleep(0.05)
        return current


@contextmanager
def deployed(home: Path, text: str) -> Iterator[None]:
    """Deploy environment lab from a document, and stop its simulator at the end of the block."""
    try:
        asyncio.run(_deploy(home, text))
        yield
    finally:
        asyncio.run(Client(home).stop())


async def _deploy(home: Path, text: str) -> None:
    with Store(home) as store:
        lab = Lab(home, store)
        outcome = await lab.deploy(text)
        assert outcome.good, "\n".join([*lab.report.texts, outcome.message])


def is_ready(component: ComponentStatus) -> bool:
    """Whether every condition of a component is true."""
    return all(condition.status == "True" for condition in component.conditions)


def opened(endpoint: EndpointStatus) -> tuple[int, bytes]:
    """Request an endpoint's page; returns the HTTP status and the page in lower case."""
    with urllib.request.urlopen(f"http://{endpoint.address}:{endpoint.port}/", timeout=5) as answer:
        return int(answer.status), answer.read().lower()
