"""A cluster is removed, abandoned and destroyed, and restored from the trash each time.

The tests build on each other.
"""

from __future__ import annotations

import pytest
import yaml

from core.api.home.maintenance import Retention
from core.kube.client.api import Cluster
from core.store.trash import files_below
from core.support.errors import Refusal
from tests.simulator.home import document
from tests.simulator.lab import Lab, Lines, is_ready

DOCUMENT = document(workers=1, gateways=1, replicas=1)
CUT = "".join(DOCUMENT.splitlines(keepends=True)[:2])
SECRETS = "/api/v1/namespaces/default/secrets"


async def client(lab: Lab) -> Cluster:
    return Cluster(yaml.safe_load(await lab.backend.kubeconfigs.text("lab", "alpha")), "alpha")


async def write_secret(lab: Lab, name: str) -> None:
    async with await client(lab) as api:
        await api.create(
            SECRETS, {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "data": {"a": "Yg=="}}
        )


async def secrets(lab: Lab) -> set[str]:
    async with await client(lab) as api:
        return {
            secret["metadata"]["name"] for secret in await api.list(SECRETS, dict) if secret["data"] == {"a": "Yg=="}
        }


async def deploy(lab: Lab, text: str | None = None, *accepted: str) -> None:
    outcome = await lab.deploy(text, *accepted)
    assert outcome.good, "\n".join([*lab.report.texts, outcome.message])


async def test_a_removed_cluster_comes_back_and_is_not_mixed_up_with_a_new_one(lab: Lab) -> None:
    assert (await lab.backend.maintenance.maintain("lab", Lines(), Retention())).good
    await write_secret(lab, "after-the-night")
    await deploy(lab, CUT, "alpha")
    (entry,) = await lab.backend.trash.entries()
    assert (entry.cluster, entry.reason, len(entry.snapshots)) == ("alpha", "removed", 2)
    assert any(f"gondolier trash restore {entry.id}" in text for text in lab.report.texts)

    await deploy(lab, DOCUMENT)
    assert (await secrets(lab), files_below(lab.home / "snapshots")) == (set(), {})
    keys = {name: path.read_bytes() for name, path in files_below(lab.home / "keys").items()}
    with pytest.raises(Refusal, match="has a cluster alpha already"):
        await lab.backend.trash.restore(entry.id)
    assert keys == {name: path.read_bytes() for name, path in files_below(lab.home / "keys").items()}

    await deploy(lab, CUT, "alpha")
    assert "`gondolier deploy lab`" in await lab.backend.trash.restore(entry.id)
    await deploy(lab)
    assert await secrets(lab) == {"after-the-night"}
    assert is_ready(await lab.component("web"))
    assert await lab.plan() == []
    assert entry.id not in [other.id for other in (await lab.backend.trash.entries())]


async def test_a_cluster_that_gives_no_last_snapshot_comes_back_from_one_under_a_retired_key(lab: Lab) -> None:
    assert (await lab.backend.maintenance.rotate("lab", "", "encryption-key", Lines())).good
    max(files_below(lab.home / "snapshots").values()).unlink()
    for machine in await lab.machines():
        await lab.inject("machine-vanished", machine)
    await deploy(lab, CUT, "alpha")
    assert any("cannot take a last snapshot" in text for text in lab.report.texts)
    await lab.clear()
    await lab.backend.trash.restore((await lab.backend.trash.entries())[0].id)
    await deploy(lab)
    assert await secrets(lab) == {"after-the-night"}


async def test_an_abandoned_environment_operates_its_machines_again(lab: Lab) -> None:
    message = await lab.backend.runs.abandon("lab")
    entry = (await lab.backend.trash.entries())[0]
    assert (entry.reason, entry.id in message, (lab.home / "keys" / "lab").exists()) == ("abandoned", True, False)
    await lab.backend.trash.restore(entry.id)
    assert await lab.plan() == []
    assert await secrets(lab) == {"after-the-night"}


async def test_a_destroyed_environment_runs_again_with_its_secrets(lab: Lab) -> None:
    await write_secret(lab, "last")
    await lab.inject("machine-vanished", "kube-2")
    outcome = await lab.backend.foreground.destroy("lab", Lines())
    entry = (await lab.backend.trash.entries())[0]
    assert (outcome.good, entry.reason, entry.id in outcome.message) == (True, "destroyed", True)
    await lab.clear()
    await lab.backend.trash.restore(entry.id)
    assert await lab.plan()
    await deploy(lab)
    assert await secrets(lab) == {"after-the-night", "last"}
    assert await lab.plan() == []
