"""Objects of Flux for a Git repository of the tests, and a user of the console; for a real API server or cluster."""

from __future__ import annotations

import json
import re
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass
from typing import Any

from textual.pilot import Pilot

from tests.git_server import Repository
from tests.releases import SHOP
from tests.tui.driving import until
from tests.tui.snapshots import screen_text
from tui.app import GondolierApp
from tui.start import connect

Object = dict[str, Any]

CHART = {f"charts/shop/{name}": text for name, text in SHOP.items()}

_NEVER = "24h"
"""An interval after which no test runs any more, so that only requests and changes cause a reconciliation."""


def flux_object(version: str, kind: str, name: str, namespace: str, **spec: object) -> Object:
    group, _, number = version.partition("/")
    metadata = {"name": name, "namespace": namespace}
    return {"apiVersion": f"{group}.toolkit.fluxcd.io/{number}", "kind": kind, "metadata": metadata, "spec": spec}


def git_source(repository: Repository, namespace: str) -> Object:
    spec = {"url": repository.url, "ref": {"branch": "main"}, "interval": _NEVER}
    return flux_object("source/v1", "GitRepository", "site", namespace, **spec)


def kustomization(namespace: str) -> Object:
    """It applies the folder `apps` of the repository to its own namespace, and prunes."""
    spec = {"sourceRef": {"kind": "GitRepository", "name": "site"}, "path": "./apps", "targetNamespace": namespace}
    return flux_object(
        "kustomize/v1", "Kustomization", "apps", namespace, **spec, prune=True, interval=_NEVER, retryInterval="5s"
    )


def helm_release(name: str, namespace: str, **values: object) -> Object:
    chart = {"spec": {"chart": "./charts/shop", "sourceRef": {"kind": "GitRepository", "name": "site"}}}
    # No claim is bound before a pod uses it.
    spec = {action: {"disableWait": True} for action in ("install", "upgrade")}
    return flux_object("helm/v2", "HelmRelease", name, namespace, **spec, chart=chart, values=values, interval=_NEVER)


def settings(name: str, text: str) -> Object:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": {"text": text}}


def as_files(*objects: Object) -> dict[str, str]:
    """A file in `apps` for each object, by its name."""
    return {f"apps/{body['metadata']['name']}.yaml": json.dumps(body) for body in objects}


@dataclass(frozen=True)
class Console:
    """Somebody at the console, who judges by the screen."""

    app: GondolierApp
    pilot: Pilot[None]

    async def sees(self, pattern: str) -> None:
        await self._until(lambda: bool(re.search(pattern, screen_text(self.app))), pattern)

    async def opens(self, resource: str, namespace: str, row: str) -> None:
        """Open a table, and wait for a row."""
        await self.pilot.press("colon", *f"{resource} {namespace}", "enter")
        await self.sees(row)

    async def confirms(self, key: str) -> str:
        """Press a key, agree to its question, and return the screen with the question."""
        await self.pilot.press(key)
        await self._until(lambda: self.app.screen is not self.app.main, f"the question of {key}")
        await self.pilot.pause()
        question = screen_text(self.app)
        await self.pilot.press("y")
        await self._until(lambda: self.app.screen is self.app.main, "the table")
        return question

    async def _until(self, holds: Callable[[], bool], what: str) -> None:
        try:
            await until(self.pilot, holds)
        except TimeoutError:
            raise AssertionError(f"not on the screen: {what}\n{screen_text(self.app)}") from None


@asynccontextmanager
async def console() -> AsyncIterator[Console]:
    """The console on the home and the kubeconfig of this process's variables."""
    app = GondolierApp(connect)
    async with app.run_test(size=(200, 40)) as pilot:
        await until(pilot, lambda: app.main.contexts.settled)
        yield Console(app, pilot)


async def suspend_resume_and_reconcile(
    user: Console, repository: Repository, namespace: str, text_of: Callable[[str], str]
) -> None:
    """Steer the source, the Kustomization and the HelmRelease `chart`; `text_of` reads a ConfigMap's data."""
    await user.opens("kustomizations", namespace, r"apps +Ready +main@sha1:")
    await user.confirms("H")
    await user.sees(r"apps +Suspended")
    commit = repository.commit(as_files(settings("theirs", "steered")))[:8]
    await user.opens("gitrepositories", namespace, r"site +Ready")
    await user.confirms("R")
    await user.sees(rf"site +Ready +main@sha1:{commit}")
    await user.opens("helmreleases", namespace, r"chart +Ready +shop-1\.0\.0")
    assert f"Flux Kustomization {namespace}/apps is suspended" in await user.confirms("H")
    await user.sees(r"chart +Suspended")
    await user.confirms("H")
    await user.sees(r"chart +Ready")
    await user.opens("kustomizations", namespace, r"apps +Suspended")
    assert "steered" not in text_of("theirs")
    await user.confirms("H")
    await user.sees(rf"apps +Ready +main@sha1:{commit}")
    assert "steered" in text_of("theirs")
