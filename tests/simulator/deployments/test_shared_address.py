"""The gateways' shared address stays while the cluster changes its size, and while a gateway is away."""

from __future__ import annotations

import asyncio
import os

from core.api.status import EndpointStatus
from tests.simulator.applications.documents import CLUSTER, application, document, pod, port
from tests.simulator.lab import PATIENCE, Lab, opened

ADDRESS = f"127.1.{os.getpid() % 250}.5"


def text(gateways: int) -> str:
    sizes = {"workers": {"count": 0}, "gateways": {"count": gateways, "address": ADDRESS}}
    return document(CLUSTER | sizes, pod("web", application("site", port(8080))))


DOCUMENT = text(0)


async def public_endpoint(lab: Lab) -> EndpointStatus:
    [endpoint] = (public for public in await lab.backend.environments.endpoints("lab") if public.scope == "public")
    return endpoint


async def answer_of(endpoint: EndpointStatus) -> int:
    async with asyncio.timeout(PATIENCE):
        while True:
            try:
                return opened(endpoint)[0]
            except OSError:
                await asyncio.sleep(0.05)


async def test_the_address_moves_to_the_first_gateways_and_between_them(lab: Lab) -> None:
    endpoint = await public_endpoint(lab)
    assert (endpoint.address, await answer_of(endpoint)) == (ADDRESS, 200)

    assert (await lab.deploy(text(2))).good, lab.report.texts
    assert (await public_endpoint(lab), await answer_of(endpoint), await lab.plan()) == (endpoint, 200, [])

    for gateway in ("gateway-1", "gateway-2"):
        await lab.inject("machine-vanished", gateway)
        assert await answer_of(endpoint) == 200
        assert (await lab.deploy()).good, lab.report.texts
