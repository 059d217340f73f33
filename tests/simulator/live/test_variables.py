"""A pod's variables are resolved as a kubelet does it, and those of Secrets are hidden until they are asked for."""

from __future__ import annotations

from pathlib import Path

import pytest

from core.api.objects import Target
from core.api.operations import JournalQuery
from core.kube.tables.kinds import CONFIG_MAP, POD, SECRET
from core.support.errors import Refusal
from tests.simulator.live.sample_objects import WITH_VARIABLES, create
from tests.simulator.live.targeting import guarding
from tests.simulator.live.undoing import encoded
from tests.simulator.live.world import World


@pytest.fixture
async def pod(alpha: World) -> Target:
    await create(alpha.cluster, CONFIG_MAP, "settings", data={"HOST": "db", "MODE": "shared", "TEXT": "a\nb"})
    await create(alpha.cluster, SECRET, "keys", data=encoded(PW=b"sesame"))
    metadata = {"labels": {"a.example/tier": "web"}}
    return await create(alpha.cluster, POD, "web", metadata=metadata, spec={"containers": [WITH_VARIABLES]})


async def test_each_variable_has_its_value_and_its_origin(alpha: World, pod: Target) -> None:
    lines = [" ".join(line.split()) for line in (await alpha.live.variables(pod)).splitlines()]
    assert lines[:-2] == [
        "main:",
        "CORES is unknown # limits.cpu: without a limit, all that its node has for pods",
        "DB_PW=[hidden] # Secret keys",
        "GIBS=1 # limits.memory",
        "HOST=db # ConfigMap settings",
        "LATER=web # metadata.labels['a.example/tier']",
        "LOST is unknown # ConfigMap settings has no key nope",
        "MILLIS=300 # requests.cpu",
        "MODE=own",
        "POD=web # metadata.name",
        'TEXT="a\\nb" # ConfigMap settings',
        "URL=db://[hidden]@db/$(LATER)/$(HOST)",
    ]


async def test_secrets_are_revealed_as_by_their_own_key(
    alpha: World, pod: Target, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert "URL=db://sesame@db/" in await alpha.live.variables(pod, reveal=True)
    entries = await alpha.backend.journal.find(JournalQuery(result="succeeded"))
    assert [(entry.action, entry.subject) for entry in entries] == [("reveal", "Secret default/keys")]
    guarding(tmp_path, monkeypatch)('actions = ["reveal"];deny = true')
    with pytest.raises(Refusal, match="guardrails"):
        await alpha.live.variables(pod, reveal=True)
