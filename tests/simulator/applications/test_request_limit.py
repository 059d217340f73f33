"""An open console sends an application at most one request in five seconds, as the application itself counts them."""

from __future__ import annotations

import asyncio
import time
import urllib.request

from core.kube.client import paths
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, application, document, host, pod, port
from tests.simulator.console import console_of
from tests.simulator.home import Home

STATUSES = 15


def web_server(name: str, *numbers: int) -> dict[str, object]:
    first, *others = [{"kind": "http", "port": number} for number in numbers]
    checks = {"probe": first} | ({"liveness": others[0]} if others else {})
    return application(name, *map(port, numbers), image="boat:1", **checks)


DOCUMENT = document(
    CLUSTER | {"gateways": {"count": 2, "max": 2}},
    pod("web", web_server("site", 8081, 8082)),
    host(web_server("blog", 8083)),
)


async def counts(lab: Applications) -> list[int]:
    """The number of pages that each application has served, including the one that tells."""

    def count(address: str, number: int) -> int:
        with urllib.request.urlopen(f"http://{address}:{number}/", timeout=30) as page:
            return int(page.headers["X-Simulated-Pages"])

    endpoints = [await lab.endpoint(component, "public") for component in ("web", "box")]
    return [await asyncio.to_thread(count, endpoint.address, endpoint.port) for endpoint in endpoints]


async def test_changing_pods_bring_statuses_but_no_requests(lab: Applications) -> None:
    before, began = await counts(lab), time.monotonic()
    async with console_of(Home(lab.home)) as guide, lab.cluster() as cluster:
        (branch,), (replica,) = guide.app.main.statuses, await cluster.list(paths.pods("default"), dict)
        await guide.select("lab", "alpha", "web")
        for number in range(STATUSES):
            labels = {"metadata": {"labels": {"change": str(number)}}}
            await cluster.patch(paths.pod("default", replica["metadata"]["name"]), labels)
            await guide.until(lambda: [*guide.app.main.statuses] != [branch], "the next status")  # noqa: B023
            (branch,) = guide.app.main.statuses
        assert branch.status.health == "well"
    sent = [after - count - 1 for count, after in zip(before, await counts(lab), strict=True)]
    assert all(1 <= count <= 1 + (time.monotonic() - began) / 5 for count in sent), sent
