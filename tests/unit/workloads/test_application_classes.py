"""Applications defined by classes in an installed package: discovery, containers, hooks and errors."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from types import ModuleType
from typing import Any

import pytest

from core.catalogue import expand_applications, find_mistakes, library
from core.catalogue.classes.class_entry import ClassEntry
from core.model.document import DocumentError, parse
from core.model.environment import Environment
from core.support.errors import Trouble
from core.workloads.pods.steps import pod_host
from tests.packages import installed_boats
from tests.unit.workloads.world import SERVICES, World


@pytest.fixture(autouse=True)
def boats(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[ModuleType]:
    """The installed package's module."""
    monkeypatch.setenv("GONDOLIER_CONFIG", str(tmp_path / "config.toml"))
    with installed_boats(tmp_path / "site-packages", monkeypatch) as module:
        yield module


def declare(*applications: str) -> Environment:
    """Pod web with these applications, expanded from the catalogue."""
    lines = "\n".join(f"      - {declared_application}" for declared_application in applications)
    text = f"""\
environment: lab
provider: {{kind: nspawn}}
components:
  - {{kind: KubernetesCluster, name: alpha, version: "1.36"}}
  - kind: KubernetesPod
    name: web
    cluster: alpha
    replicas: 1
    applications:
{lines}
"""
    return expand_applications(parse(text, "lab.yaml", extra_check=find_mistakes))


def test_classes_become_entries_and_invalid_ones_are_reported() -> None:
    loaded = library()
    assert isinstance(loaded.entries["boat"], ClassEntry)
    assert "redis" in loaded.entries
    troubles = [line for line in loaded.troubles if "entry point" in line]
    assert [line.split()[2] for line in troubles] == ["missing", "nameless:"]


def test_a_class_defines_its_container_from_parameters() -> None:
    (pod,) = declare("{name: gondola, catalogue: boat, parameters: {seats: 4}}").pods()
    (gondola,) = pod.applications
    assert (gondola.image, gondola.env["SEATS"], gondola.ports[0].port) == ("boat:1.0", "4", 80)
    assert gondola.env["KEY"].kind == "generated"


@pytest.mark.parametrize(
    ("application", "sentence"),
    [
        ("{name: a, catalogue: boat, parameters: {seats: 40}}", "a whole number from 1 to 20"),
        ("{name: a, catalogue: wreck}", "Wreck.container: KeyError: 'hull'"),
        ("{name: a, catalogue: boat, parameters: {harbour: quay}}", "quay"),
    ],
)
def test_values_rejected_by_a_class_are_mistakes_in_the_document(application: str, sentence: str) -> None:
    with pytest.raises(DocumentError) as caught:
        declare(application)
    assert sentence in str(caught.value.problems[0])


async def test_hooks_are_called_once_for_each_changed_declaration(world: World, boats: ModuleType) -> None:
    declared = declare("{name: gondola, catalogue: boat}")
    applied = await world.deploy(declared)
    assert applied.index("web/gondola/started") < applied.index("web/workload") < applied.index("web/gondola/finished")
    assert [call[:2] for call in boats.calls] == [("started", "gondola"), ("finished", "gondola")]
    assert {endpoint.container_port for endpoint in boats.calls[1][2]} == {80}
    assert "gondola is launched" in world.lines
    assert await world.plan(declared) == {}

    changed = declare("{name: gondola, catalogue: boat, parameters: {seats: 2}}")
    assert "web/gondola/started" in await world.plan(changed)
    await world.deploy(changed)
    assert boats.calls[2] == ("started", "gondola", "2")
    assert await world.plan(changed) == {}


async def test_hooks_of_unchanged_applications_are_not_called_again(world: World, boats: ModuleType) -> None:
    await world.deploy(declare("{name: gondola, catalogue: boat}"))
    boats.calls.clear()
    await world.deploy(
        declare("{name: gondola, catalogue: boat}", "{name: quay, image: 'quay:1', ports: [{port: 8080}]}")
    )
    assert boats.calls == []


async def test_hooks_are_called_again_after_an_interrupted_run(
    world: World, boats: ModuleType, monkeypatch: pytest.MonkeyPatch
) -> None:
    declared = declare("{name: gondola, catalogue: boat}")

    async def broken(*_: Any) -> None:
        raise OSError("no wind")

    with monkeypatch.context() as patched:
        patched.setattr(boats.Boat, "installation_finished", broken)
        with pytest.raises(Trouble, match="installation_finished failed: OSError: no wind"):
            await world.deploy(declared)
    assert set(await world.plan(declared)) == {"web/gondola/started", "web/gondola/finished"}
    await world.deploy(declared)
    assert boats.calls[-1][:2] == ("finished", "gondola")
    assert await world.plan(declared) == {}


async def test_a_failed_hooks_error_does_not_contain_secrets(world: World) -> None:
    with pytest.raises(Trouble) as caught:
        await world.deploy(declare("{name: gondola, catalogue: leaky}"))
    message = str(caught.value)
    key = next(world.secrets.rglob("KEY")).read_text()
    assert "application gondola: Leaky.installation_started failed: RuntimeError: no water under the keel" in message
    assert key not in message


async def test_applications_can_be_added_to_and_removed_from_a_pod(world: World) -> None:
    declared = declare("{name: quay, image: 'quay:1', ports: [{port: 8080}]}")
    await world.deploy(declared)
    (pod,) = declared.pods()
    (gondola,) = declare("{name: gondola, catalogue: boat}").pods()[0].applications
    host = pod_host(world.site(declared), pod, timeout=20)
    assert (host.name, host.scope_id) == ("web", "alpha")

    endpoints = await host.host(gondola, world.report)
    assert {endpoint.application for endpoint in endpoints} == {"gondola"}
    assert world.names(SERVICES) == ["gondola", "quay", "web-gondola", "web-quay"]
    original_uid = world.api.objects[f"{SERVICES}/web-quay"]["metadata"]["uid"]

    await host.delete("gondola", world.report)
    assert world.names(SERVICES) == ["quay", "web-quay"]
    assert world.api.objects[f"{SERVICES}/web-quay"]["metadata"]["uid"] == original_uid
    assert host.endpoints("gondola") == []
    assert host.endpoints("quay") != []
