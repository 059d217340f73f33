"""A renamed pod or container keeps its safeguards; the tests build on each other."""

from __future__ import annotations

from typing import Any

from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, document, host, pod, port
from tests.simulator.applications.job_cases import job
from tests.simulator.applications.ledger_cases import NEVER_READY, deploy_and_migrate, on_disks, run, server, write


def shop(name: str, tag: str, **fields: Any) -> str:
    """The pod and both applications have this name."""
    nightly = job("nightly", "true", schedule="0 3 * * *")
    database = server(tag, name=name, ports=[port(5432, "cloud") | {"published": 15432}], jobs=[nightly], **fields)
    return document(CLUSTER, pod(name, database), host(database))


DOCUMENT = shop("db", "1")


async def state(lab: Applications) -> set[tuple[str, str, str]]:
    """The name, the image's tag and the data; the only pod and the only container should agree."""
    async with lab.cluster() as cluster:
        (replica,) = await cluster.list("/api/v1/namespaces/default/pods", dict, labels="id")
    async with lab.engine() as engine:
        (container,) = await engine.containers_of("lab")
    assert replica["status"]["phase"] == "Running" and container.running
    names = replica["metadata"]["labels"]["id"], container.name
    tags = (image.rpartition(":")[2] for image in (replica["spec"]["containers"][0]["image"], container.image))
    return set(zip(names, tags, await on_disks(lab, "cat {}/rows"), strict=True))


async def names(lab: Applications, collection: str) -> set[str]:
    async with lab.cluster() as cluster:
        return {each["metadata"]["labels"]["id"] for each in await cluster.list(collection, dict, labels="id")}


async def test_a_missing_image_stops_nothing(lab: Applications) -> None:
    await write(lab, "one")
    before = await lab.uids("db"), (await lab.container("db"))["State"]["StartedAt"]
    assert not (await lab.deploy(shop("store", "no-such"))).good
    assert (await lab.uids("db"), (await lab.container("db"))["State"]["StartedAt"]) == before


async def test_a_bad_version_brings_back_the_former_name_with_its_data(lab: Applications) -> None:
    report = await deploy_and_migrate(lab, shop("store", "2", **NEVER_READY))
    assert report.count("the previous version goes on serving, with its data") >= 2, report
    assert await state(lab) == {("db", "1", "one")}
    assert await names(lab, "/api/v1/services") == await names(lab, "/apis/batch/v1/cronjobs") == {"db"}
    assert (await lab.container("db"))["HostConfig"]["PortBindings"]["5432/tcp"][0]["HostPort"] == "15432"


async def test_a_good_version_gets_a_copy_and_the_ports(lab: Applications) -> None:
    await lab.backend.documents.apply(shop("store", "2"), "lab.yaml")
    subjects = {change["subject"] for step in await lab.plan() for change in step["changes"]}
    assert {"copy of claim ledger", "copy of volume ledger"} <= subjects
    await lab.deployed_as(shop("store", "2"))
    assert await state(lab) == {("store", "2", "one")}
    endpoints = await lab.backend.environments.endpoints("lab")
    assert {each.application for each in endpoints if each.port == 15432} == {"store"}


async def test_a_roll_back_leads_across_the_rename_and_keeps_the_new_name(lab: Applications) -> None:
    await write(lab, "two")
    for component, loss in (("store", "alpha/default/ledger"), ("box", "box/ledger")):
        await run(lab, "rollback", f"lab/{component}", "--yes", "--accept-loss", loss)
    assert await state(lab) == {("store", "1", "one")}
    assert await lab.plan() == []


async def test_without_a_volume_the_image_is_pulled_before_the_old_name_goes(lab: Applications) -> None:
    await lab.deployed_as(shop("store", "1", volumes={}), "alpha/default/ledger:unused", "box/ledger:unused")
    assert not (await lab.deploy(shop("web", "no-such", volumes={}))).good
    assert await state(lab) == {("store", "1", "one")}
