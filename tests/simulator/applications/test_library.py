"""Applications defined by classes on a Docker host: hooks, a failed hook, and manual deployment."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from pathlib import Path
from types import ModuleType

import pytest

from core.catalogue import library
from core.catalogue.classes.host import DockerContainerHost
from core.environment.docker_hosts.steps import docker_context
from core.model.schema.container import Application
from core.simulator.client import Client
from core.store.store import Store
from core.support.errors import Refusal
from core.workloads.docker.steps import standalone_host
from tests.packages import installed_boats
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import Part, application, document, host, port


def boat(name: str, entry: str = "boat", **parameters: object) -> Part:
    return {"name": name, "catalogue": entry, "parameters": parameters}


HARBOUR = application("harbour", port(8080, "internal"))
DOCUMENT = document(host(HARBOUR, boat("gondola", harbour="harbour"), boat("sieve", "leaky")))


@pytest.fixture
def boats(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[ModuleType]:
    with installed_boats(tmp_path / "site-packages", monkeypatch) as module:
        yield module


@pytest.fixture
async def lab(tmp_path: Path) -> AsyncIterator[Applications]:
    home = tmp_path / "home"
    try:
        with Store(home) as store:
            yield Applications(home, store)
    finally:
        await Client(home).stop()


@asynccontextmanager
async def hosting(lab: Applications) -> AsyncIterator[DockerContainerHost]:
    """The Docker host with the library's interface."""
    declared, _, _ = lab.backend.records.document_to_deploy("lab")
    async with lab.backend.records.context(declared) as context:
        await context.observe()
        yield standalone_host(docker_context(context, context.hosts["box"]))


async def test_a_failed_hook_stops_only_its_application_and_reveals_no_secret(
    lab: Applications, boats: ModuleType
) -> None:
    outcome = await lab.deploy(DOCUMENT)
    key = next((lab.home / "keys").rglob("sieve/KEY")).read_text()
    report = "\n".join([*lab.report.texts, outcome.message])
    assert not outcome.good
    assert "Leaky.installation_started failed: RuntimeError: no water under the keel" in report
    assert key not in report

    place = await lab.endpoint("box", "host", "harbour")
    (finished,) = [address for hook, name, address in boats.calls if (hook, name) == ("finished", "gondola")]
    assert finished == (place.address, 8080)
    assert f"HARBOUR={place.address}:8080" in (await lab.container("gondola"))["Config"]["Env"]
    box = await lab.component("box")
    assert {instance.name for instance in box.instances} == {"harbour", "gondola"}
    assert {step["id"] for step in await lab.plan()} >= {"box/sieve/started", "box/sieve/container"}


async def test_an_application_can_be_deployed_and_deleted_manually(lab: Applications, boats: ModuleType) -> None:
    await lab.deployed_as(document(host(HARBOUR)))
    before = await lab.places("box")
    lines: list[str] = []
    async with hosting(lab) as box:
        raft = Application.model_validate(application("raft", port(8080)))
        endpoints = await box.host(raft, lambda text, level="info": lines.append(text))
        assert (box.name, box.scope_id) == ("box", "box")
        assert {endpoint.container_port for endpoint in endpoints} == {8080}
        assert (await lab.container("raft"))["State"]["Running"]
        await box.delete("raft", lambda text, level="info": lines.append(text))
        assert box.endpoints("raft") == []
    assert "container raft removed" in lines
    assert await lab.places("box") == before
    assert await lab.plan() == []


async def test_an_environment_can_be_destroyed_after_its_package_was_uninstalled(
    lab: Applications, boats: ModuleType, monkeypatch: pytest.MonkeyPatch
) -> None:
    await lab.deployed_as(document(host(boat("gondola"))))
    monkeypatch.delitem(library().entries, "boat")
    with pytest.raises(Refusal, match="does not match the catalogue"):
        await lab.deploy()
    outcome = await lab.backend.foreground.destroy("lab", lab.report)
    assert outcome.good, outcome.message
