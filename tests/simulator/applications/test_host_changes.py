"""Changes of a deployed Docker host."""

from __future__ import annotations

import json

from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import application, document, host, port

BOX = host(application("site", port(80)), application("other", port(80)))
DOCUMENT = document(BOX)


async def test_both_networks_and_their_applications_change_subnets(lab: Applications) -> None:
    assert (await lab.endpoint("box", "host", "site")).address == "172.29.240.10"
    await lab.deployed_as(document(BOX | {"container_cidr": "10.9.0.0/24", "bridge_cidr": "10.8.0.0/24"}))
    assert (await lab.endpoint("box", "host", "site")).address == "10.9.0.10"
    assert (await lab.component("box")).ready_replicas == 2
    declared, _, _ = lab.backend.records.document_to_deploy(lab.environment)
    async with lab.backend.records.context(declared) as context:
        await context.observe()
        box = context.hosts["box"]
        settings = await (await box.connect(box.node)).read("/etc/docker/daemon.json")
    assert json.loads(settings or b"{}")["bip"] == "10.8.0.1/24"


async def test_a_host_gets_the_liveness_service(lab: Applications) -> None:
    probe = {"kind": "tcp", "port": 80}
    await lab.deployed_as(document(host(application("site", port(80), liveness=probe))))
    assert json.loads((await lab.container("site"))["Config"]["Labels"]["gondolier.io/liveness"])["port"] == 80
