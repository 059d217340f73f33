"""Every kind of component obeys the same rules; the tests build on each other."""

from __future__ import annotations

import asyncio
import base64
import json
from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import pytest

from core.actions import COMPONENT_ACTIONS
from core.actions.declared import ROLLBACKS
from core.environment.kinds import KINDS
from core.model.document import dump, parse
from core.model.hiding import without_secrets
from core.model.needs import secret_names
from core.model.schema.components import MODELS
from core.simulator.client import Client
from core.store.store import Store
from core.support.errors import Refusal
from tests.consent import accepting, accepting_async
from tests.releases import Operator, Part, isolate_helm, needs_helm
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, application, document, pod, to
from tests.simulator.home import Home
from tests.simulator.kinds.samples import CANARIES, SAMPLES, VARIABLE, WRITTEN
from tests.simulator.lab import is_ready

pytestmark = [needs_helm, pytest.mark.timeout(900)]

every_kind = pytest.mark.parametrize("kind", SAMPLES)
APPLICATIONS = {sample.name: sample.by_hand for sample in SAMPLES.values() if sample.by_hand}
BARE = pod("bare", application("site"), replicas=0)
SCALED = pod("scaled", application("site"))
READER = {"kind": "DockerStandaloneHost", "name": "far", "applications": [
    application("reader", env={"WEB": to("web/site", 8080)})
]}  # fmt: skip

COMMANDS = [
    ("action", "lab/alpha", "scale-workers-up"),
    ("action", "lab/alpha/kube-2", "replace-node"),
    ("action", "lab/alpha", "scale-workers-down"),
    ("action", "lab/alpha", "scale-gateways-up"),
    ("action", "lab/alpha", "scale-gateways-down"),
    ("action", "lab/scaled", "scale-pod-up"),
    ("action", "lab/scaled", "scale-pod-down"),
    ("action", "lab/alpha", "scale-gateways-up"),
    ("action", "lab/alpha/gateway-1", "remove-node"),
    ("action", "lab/alpha", "update-system"),
    ("action", "lab/alpha/kube-1", "reboot"),
    ("rotate", "lab", "encryption-key"),
    ("maintain", "lab"),
]
"""Every command that runs steps, except `deploy`, `restore`, and the actions that restart what they name."""


def declared(edition: int = 1, without: str = "") -> list[Part]:
    return [sample.declared(edition) for kind, sample in SAMPLES.items() if kind != without]


def alone(kind: str) -> list[Part]:
    """A sample with a cluster that needs nothing."""
    return list({part["name"]: part for part in (CLUSTER, SAMPLES[kind].declared(1))}.values())


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    folder = tmp_path_factory.mktemp("kinds")
    yield folder
    asyncio.run(Client(folder / "home").stop())


@pytest.fixture
async def lab(folder: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Applications]:
    isolate_helm(monkeypatch, folder)
    monkeypatch.setenv(VARIABLE, CANARIES[1])
    monkeypatch.setenv("GONDOLIER_PASSPHRASE", "a long passphrase")
    with Store(folder / "home") as store:
        yield Applications(folder / "home", store)


@pytest.fixture
async def operator(lab: Applications, folder: Path) -> Operator:
    """One who has deployed the first edition of every sample."""
    operator = Operator(lab, folder / "project", document)
    if not (folder / "deployed").exists():
        await operator.deploy(*declared())
        (folder / "deployed").write_text("\n".join(lab.report.texts))
    return operator


async def command(lab: Applications, *words: str, status: int = 0) -> str:
    return await asyncio.to_thread(accepting, Home(lab.home).run, *words, status=status)


async def states(lab: Applications) -> dict[str, object]:
    return {name: await change.state(lab) for name, change in APPLICATIONS.items()}


def left(report: str) -> str:
    return "\n".join(line for line in report.splitlines() if "left to `gondolier deploy lab`" in line)


def test_every_kind_of_the_document_has_its_module_and_its_sample() -> None:
    assert {model.__name__ for model in MODELS} == KINDS.keys() == SAMPLES.keys()


def test_every_action_that_runs_a_deployment_is_tried() -> None:
    """A roll-back needs an earlier version; applications/test_roll_backs.py shows what it leaves alone."""
    restarting = {"recreate-pod", "restart-containers", "recreate-containers", "stop-containers", "start-containers"}
    assert {words[2] for words in COMMANDS if words[0] == "action"} == set(COMPONENT_ACTIONS) - restarting - {
        *ROLLBACKS
    }


@every_kind
def test_a_kind_names_the_secrets_that_it_needs(kind: str) -> None:
    assert secret_names(parse(document(*alone(kind)))) == SAMPLES[kind].needs


@every_kind
def test_a_kind_hides_the_secrets_that_are_written_in_the_document(kind: str) -> None:
    written = parse(document(*alone(kind)))
    # A cluster has no field for one.
    assert (WRITTEN in dump(written)) == (kind != "KubernetesCluster")
    assert WRITTEN not in dump(without_secrets(written))


@every_kind
async def test_a_deployed_component_is_ready_and_has_its_endpoints(
    operator: Operator, lab: Applications, kind: str
) -> None:
    sample = SAMPLES[kind]
    assert (await lab.condition("Ready", sample.name))[0] == "True"
    assert (await lab.component(sample.name)).kind == kind
    assert bool(await lab.endpoints(sample.name)) == sample.has_endpoints


async def test_changes_are_planned_and_no_secret_is_shown(
    operator: Operator, lab: Applications, folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv(VARIABLE, CANARIES[2])
    texts = [(folder / "deployed").read_text(), await operator.plan(*declared(2)), await command(lab, "status", "lab")]
    steps = await lab.plan()
    assert {step["component"] for step in steps if step["changes"]} == {sample.name for sample in SAMPLES.values()}
    for canary in (*CANARIES.values(), WRITTEN):
        forms = canary, base64.b64encode(canary.encode()).decode()
        assert not [form for form in forms for text in (*texts, json.dumps(steps)) if form in text]


@every_kind
async def test_a_missing_secret_is_refused_before_the_run(
    operator: Operator, lab: Applications, kind: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    await operator.apply(*alone(kind))
    monkeypatch.delenv(VARIABLE)
    if SAMPLES[kind].needs:
        with pytest.raises(Refusal, match=VARIABLE):
            await lab.deploy()
    else:
        assert [step["trouble"] for step in await lab.plan() if step["trouble"]] == []


@every_kind
async def test_a_removal_names_its_losses(operator: Operator, lab: Applications, kind: str) -> None:
    name = SAMPLES[kind].name
    await operator.apply(*(part for part in declared(without=kind) if part.get("cluster") != name))
    names = {loss["name"] for step in await lab.plan() for loss in step["losses"]}
    of_others = {loss for sample in SAMPLES.values() for loss in sample.losses if loss.startswith(f"{name}/")}
    assert names == {*SAMPLES[kind].losses, *of_others}


async def test_a_component_that_cannot_be_seen_is_not_ready(operator: Operator, lab: Applications) -> None:
    await lab.inject("connection-refused")
    await lab.inject("api-away")
    try:
        await lab.until(lambda web: not is_ready(web), "web")
        status = await lab.backend.environments.status("lab")
    finally:
        await lab.clear()
        await lab.until(is_ready, "web")
    ready = {part.name: condition.status for part in status.components for condition in part.conditions[:1]}
    assert ready.keys() == {sample.name for sample in SAMPLES.values()}
    assert "True" not in ready.values()


async def test_scaling_brings_the_budgets_that_follow_from_the_workers(operator: Operator, lab: Applications) -> None:
    await operator.deploy(*declared(), SCALED | {"replicas": 2})
    for action, has_budget in (("scale-workers-up", True), ("scale-workers-down", False)):
        assert left(await command(lab, "action", "lab/alpha", action)) == ""
        assert bool(await lab.object("policy/v1", "poddisruptionbudgets", "scaled")) == has_budget


async def test_no_command_but_deploy_undoes_a_change_by_hand(operator: Operator, lab: Applications) -> None:
    await operator.deploy(*declared(2), BARE, SCALED)
    deployed = await states(lab)
    for change in APPLICATIONS.values():
        await change.make(lab)
    by_hand = await states(lab)
    assert all(by_hand[name] != deployed[name] for name in APPLICATIONS)

    for words in COMMANDS:
        report = await command(lab, *words, status=1 if words[0] == "maintain" else 0)
        assert await states(lab) == by_hand, words
        assert all(name in left(report) for name in ("raw", "shop", "web")), report
        assert (await lab.component("bare")).ready_replicas == 1 or words[-1] in ("reboot", "encryption-key", "lab")
    assert "start container site" in left(await command(lab, *COMMANDS[5]))
    assert (await lab.component("scaled")).ready_replicas == 2

    await operator.deploy(*declared(2))
    after = await states(lab)
    assert all(after[name] != by_hand[name] for name in APPLICATIONS)


async def test_a_restore_leaves_the_applications_as_the_snapshot_has_them(
    operator: Operator, lab: Applications, folder: Path
) -> None:
    async def editions() -> list[object]:
        objects = [await lab.object("v1", "configmaps", name) or {} for name in ("settings", "shop")]
        web = await lab.object("apps/v1", "deployments", "web") or {}
        return [*(entry["data"] for entry in objects), web["spec"]["template"]]

    await operator.deploy(*declared(1), SCALED)
    saved = await editions()
    await command(lab, "backup", "lab", str(folder / "lab.backup"))
    await operator.deploy(*declared(2), BARE | {"name": "late", "replicas": 1})
    container = await APPLICATIONS["box"].state(lab)

    report = left(await accepting_async(command, lab, "restore", str(folder / "lab.backup"), "--yes"))
    assert await editions() == saved
    assert await APPLICATIONS["box"].state(lab) == container
    for change in ("update ConfigMap settings", "update Helm release shop", "update Deployment web"):
        assert change in report
    assert "create Deployment late" in report
    assert "delete Deployment scaled" in report


async def test_an_application_gets_the_address_that_an_action_changes(operator: Operator, lab: Applications) -> None:
    async def address() -> str:
        variables = (await lab.container("reader", "far"))["Config"]["Env"]
        return next(str(variable) for variable in variables if variable.startswith("WEB="))

    await operator.deploy(*declared(), READER)
    before = await address()
    await command(lab, "action", "lab/alpha", "scale-gateways-up")
    assert await address() == before
    report = await command(lab, "action", "lab/alpha/gateway-1", "remove-node")
    assert await address() != before
    assert left(report) == ""
    assert await lab.plan() == []
