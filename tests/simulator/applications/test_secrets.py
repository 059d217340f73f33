"""A deployment with all kinds of secrets, which must not appear in any output or file."""

from __future__ import annotations

import base64
import dataclasses
import json
import logging
from collections.abc import AsyncGenerator, Iterable, Iterator
from pathlib import Path
from typing import Any

import pytest

from core.api.objects import ClusterRef, Kind, Target
from core.api.operations import JournalQuery
from core.kube.client import paths
from core.machines.ssh.connection import Connection
from core.simulator.client import Client
from core.store.store import Store
from core.support.programs import Completed
from core.workloads.docker.engine import open_engine
from core.workloads.docker.labels import Owner
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, Part, application, document, host, pod, port, to

FILE, VARIABLE, PULL, CHANGED = "file-hunter2-secret", "variable-hunter3-secret", "pull-hunter4-secret", "new-hunter5"
GENERATED = ("POD_KEY", "BOX_KEY")


def part(file: Path, generated: str, **fields: Any) -> Part:
    """An application with each kind of secret."""
    env = {
        generated: {"kind": "generated", "length": 40},
        "FROM_FILE": {"kind": "secret", "file": str(file)},
        "FROM_VARIABLE": {"kind": "secret", "env": "LIBRARY_SECRET"},
    }
    return application("site", port(8080), env=env | fields)


def text(home: Path) -> str:
    file = home / "password"
    credentials = {"server": "registry.example.org", "username": "kid", "password": {"file": str(home / "pull")}}
    shared = {"kind": "shared", "component": "web", "application": "site", "variable": "POD_KEY"}
    return document(
        CLUSTER | {"registry": {"credentials": credentials}},
        pod("web", part(file, "POD_KEY"), replicas=2),
        host(part(file, "BOX_KEY", SHARED=shared, NEAR=to("web/site", 8080))),
    )


@pytest.fixture
def commands(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """All commands that are run on machines."""
    recorded: list[str] = []
    feed, stream = Connection.feed, Connection.stream

    async def kept(self: Connection, command: str, pieces: Iterable[bytes], **options: Any) -> Completed:
        recorded.append(command)
        return await feed(self, command, pieces, **options)

    async def streamed(self: Connection, command: str) -> AsyncGenerator[str, None]:
        recorded.append(command)
        async for line in stream(self, command):
            yield line

    monkeypatch.setattr(Connection, "feed", kept)
    monkeypatch.setattr(Connection, "stream", streamed)
    return recorded


@pytest.fixture
async def lab(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncGenerator[Applications, None]:
    home = tmp_path / "home"
    home.mkdir()
    (tmp_path / "password").write_text(FILE)
    (tmp_path / "pull").write_text(PULL)
    monkeypatch.setenv("LIBRARY_SECRET", VARIABLE)
    try:
        with Store(home) as store:
            lab = Applications(home, store)
            yield lab
            await lab.backend.live.close()
    finally:
        await Client(home).stop()


async def views_of(lab: Applications) -> dict[str, str]:
    """The content of all views of the environment."""
    backend, cluster = lab.backend, ClusterRef("lab", "alpha")
    history = [await backend.runs.record("lab", entry.number) for entry in await backend.runs.list("lab")]
    workload = Target(cluster, Kind("Deployment", "deployments", "apps/v1"), "web", "default")
    async with lab.cluster() as api:
        listed = await api.get(paths.collection("v1", "secrets", "default"))
    secrets = [
        Target(cluster, Kind("Secret", "secrets", "v1"), item["metadata"]["name"], "default")
        for item in (listed or {})["items"]
    ]
    assert secrets
    return {
        "plan": json.dumps(await lab.plan()),
        "report": "\n".join(lab.report.texts),
        "history": repr(history),
        "status": repr(await backend.environments.status("lab")),
        "endpoints": repr(await backend.environments.endpoints("lab")),
        "journal": repr(await backend.journal.find(JournalQuery())),
        "manifest": await backend.live.yaml(workload, managed_fields=True),
        "description": await backend.live.describe(workload),
        "secrets": "".join([await backend.live.yaml(secret, managed_fields=True) for secret in secrets]),
        "usage": repr([dataclasses.asdict(usage) for usage in await backend.applications.usage("lab", "box")]),
    }


def kept(home: Path) -> Iterator[tuple[str, bytes]]:
    """All files in the home directory, except keys and simulated machines, which represent other computers."""
    for path in home.rglob("*"):
        inside = path.relative_to(home).parts[0]
        if path.is_file() and inside not in ("keys", "simulator"):
            yield str(path.relative_to(home)), path.read_bytes()


def forms(secret: str) -> list[bytes]:
    """A secret in its possible forms: as plain text, and in base64 at all three offsets."""
    plain = secret.encode()
    return [plain, *(base64.b64encode(plain[offset:])[:-4] for offset in range(3))]


async def test_secrets_are_only_with_the_keys_and_where_they_are_needed(
    lab: Applications, commands: list[str], caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level(logging.DEBUG)
    document_text = text(lab.home.parent)
    await lab.backend.documents.apply(document_text, "lab.yaml")
    before = json.dumps(await lab.plan())
    outcome = await lab.deploy()
    assert outcome.good, "\n".join([*lab.report.texts, outcome.message])

    keys = lab.home / "keys"
    generated = [path.read_text() for name in GENERATED for path in keys.rglob(name)]
    assert len(generated) == len(GENERATED)
    assert all(path.stat().st_mode & 0o077 == 0 for path in keys.rglob("*") if path.is_file())
    # They are where they are needed: in the pod's Secret and in the container's environment.
    env = (await lab.container("site"))["Config"]["Env"]
    assert {f"FROM_FILE={FILE}", f"FROM_VARIABLE={VARIABLE}", f"SHARED={generated[0]}"} <= set(env)

    (lab.home.parent / "password").write_text(CHANGED)
    changed = json.dumps(await lab.plan())
    assert "new value of variable" in changed or "content hidden" in changed or '"secret": true' in changed
    views = await views_of(lab) | {"first plan": before, "changed plan": changed}
    assert (await lab.deploy()).good
    views |= {f"{name} after the change": words for name, words in (await views_of(lab)).items()}
    views |= {"commands": "\n".join(commands), "log": caplog.text, "document": document_text}
    assert commands and caplog.text

    everything = [*((name, words.encode()) for name, words in views.items()), *kept(lab.home)]
    for secret in (FILE, VARIABLE, PULL, CHANGED, *generated):
        leaks = [name for name, content in everything for form in forms(secret) if form in content]
        assert leaks == [], f"a secret is in {leaks}"


async def test_labels_and_arguments_of_containers_contain_no_secrets(lab: Applications) -> None:
    assert (await lab.deploy(document(host(part(lab.home.parent / "password", "BOX_KEY"))))).good
    declared, _, _ = lab.backend.records.document_to_deploy("lab")
    async with lab.backend.records.context(declared) as context:
        await context.observe()
        box = context.hosts["box"]
        async with open_engine(await box.connect(box.node)) as engine:
            listed = repr(await engine.containers(Owner("lab", "box")))
            inspected = dict(await engine.find_container("site") or {})
    inspected["Config"] = {key: value for key, value in inspected["Config"].items() if key != "Env"}
    generated = next((lab.home / "keys").rglob("BOX_KEY")).read_text()
    assert not any(secret in listed + json.dumps(inspected) for secret in (FILE, VARIABLE, generated))
