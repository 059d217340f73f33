"""Losses are planned, asked for and refused, and a refused command leaves the home as it was.

The tests build on each other: each gets the environment as the previous one left it.
"""

from __future__ import annotations

import json
import sqlite3
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import closing, contextmanager
from pathlib import Path

import pytest

from core.cli.environments.plan_lines import plan_json
from core.engine.consent import Consent, NotAccepted
from core.engine.lock import hold_lock
from core.model.document import parse
from core.store.store import Store
from core.support.errors import Refusal
from tests.simulator.home import Home
from tests.simulator.lab import Lab, deployed, is_ready
from tests.simulator.terminal import on_terminal

HEAD = "environment: lab\nprovider: {kind: simulated}\n"
CLUSTER = """\
  - {kind: KubernetesCluster, name: alpha, version: "1.36", workers: {count: 2, max: 3}}
  - kind: KubernetesPod
    name: db
    cluster: alpha
    applications:
      - {name: db, image: "nginx:1.29", volumes: {/data: {kind: claim, claim: ledger, size: 1Gi, shared: true}}}
"""
BOX = """\
  - kind: DockerStandaloneHost
    name: box
    applications: [{name: site, image: "nginx:1.29", volumes: {/data: {kind: claim, claim: data, size: 1Gi}}}]
"""
SPARE, THIRD = (f"  - {{kind: DockerStandaloneHost, name: {name}, hostname: {name}}}\n" for name in ("spare", "third"))


def document(*components: str, protected: str = "") -> str:
    return HEAD + (f"protected: {protected}\n" if protected else "") + "components:\n" + "".join(components)


@pytest.fixture(scope="module")
def home(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Home]:
    path = tmp_path_factory.mktemp("consent")
    with deployed(path, document(CLUSTER, BOX, SPARE, THIRD, protected="true")):
        yield Home(path)


@pytest.fixture
async def lab(home: Home, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Lab]:
    monkeypatch.setenv("GONDOLIER_CONFIG", home.environ["GONDOLIER_CONFIG"])
    with Store(home.path) as store:
        yield Lab(home.path, store)


@contextmanager
def untouched(lab: Lab) -> Iterator[None]:
    """Asserts that the block changes no key, and no row but those of the journal."""

    def state() -> tuple[list[str], dict[Path, bytes]]:
        with closing(sqlite3.connect(next(lab.home.glob("*.db")))) as database:
            rows = [row for row in database.iterdump() if "operations" not in row]
        return rows, {file: file.read_bytes() for file in (lab.home / "keys").rglob("*") if file.is_file()}

    before = state()
    yield
    assert state() == before


async def apply(lab: Lab, text: str) -> None:
    await lab.backend.documents.apply(text, "lab.yaml")


async def test_the_plan_of_a_document_that_was_cut_off_lists_all_that_is_lost(lab: Lab, home: Home) -> None:
    await apply(lab, HEAD)
    with untouched(lab):
        losses = {loss["name"]: loss["kind"] for step in home.json("plan", "lab") for loss in step["losses"]}
        text = home.run("plan", "lab")
    hosts = dict.fromkeys(("box", "spare", "third"), "host")
    assert losses == {"alpha": "cluster", "alpha/default/ledger": "claim", "box/data": "volume", **hosts}
    assert "  box/data: volume data is lost with its host" in text.partition("LOST FOR GOOD:")[2]
    assert text.endswith("--accept-loss alpha --accept-loss box --accept-loss spare --accept-loss third\n")


async def test_only_the_missing_names_are_asked_for(lab: Lab, home: Home) -> None:
    with untouched(lab):
        shown = on_terminal(home, "deploy", "lab", "--accept-loss", "alpha", answers={"Type box ": "\n"}, status=4)
    assert "  box: Docker host box" in shown
    assert "  alpha:" not in shown


@pytest.mark.parametrize("text", [HEAD, f"{HEAD}protected: false\n"])
async def test_a_draft_does_not_end_protection(lab: Lab, text: str) -> None:
    await apply(lab, text)
    with untouched(lab):
        with pytest.raises(NotAccepted):
            await lab.deploy()
        with pytest.raises(Refusal, match="protected: false"):
            await lab.backend.foreground.destroy("lab", lab.report)
        with pytest.raises(Refusal, match="protected: false"):
            await lab.backend.runs.abandon("lab")


async def test_a_guardrail_against_destroy_holds_in_spite_of_consent(lab: Lab, home: Home) -> None:
    settings, everything = home.path / "config.toml", Consent(frozenset({"alpha", "box", "spare", "third"}))
    settings.write_text('[[guardrails]]\nactions = ["destroy"]\ndeny = true\nreason = "ask Ada"\n')
    try:
        with untouched(lab), pytest.raises(Refusal, match=r"this would destroy alpha, and guardrails\[1\].*ask Ada"):
            await lab.backend.foreground.deploy("lab", lab.report, consent=everything)
    finally:
        settings.unlink()


@pytest.mark.parametrize("action", ["remove-node", "replace-node"])
async def test_a_guardrail_holds_for_the_pods_of_a_machine_that_leaves(lab: Lab, home: Home, action: str) -> None:
    settings, (pod,) = home.path / "config.toml", (await lab.component("db")).instances
    settings.write_text('[[guardrails]]\nnamespaces = ["default"]\ndeny = true\n')
    try:
        with untouched(lab), pytest.raises(Refusal, match=f"because it would remove Pod default/{pod.name}"):
            await lab.act(f"alpha/{pod.node}", action)
    finally:
        settings.unlink()


@pytest.mark.parametrize(
    "components",
    [
        (BOX, SPARE, THIRD, SPARE.replace("spare", "alpha")),
        (CLUSTER.replace("alpha", "box"), SPARE, THIRD),
    ],
)
async def test_a_component_is_not_lost_to_another_kind_of_its_name(lab: Lab, components: Sequence[str]) -> None:
    await apply(lab, document(*components))
    with untouched(lab), pytest.raises(Refusal, match="cannot become a"):
        await lab.deploy()


async def test_plans_of_actions_and_of_new_machines_change_nothing(lab: Lab, home: Home) -> None:
    await apply(lab, document(CLUSTER, BOX, SPARE, THIRD, SPARE.replace("spare", "new")))
    with untouched(lab):
        assert "new/new/create" in [step["id"] for step in await lab.plan()]
        replacing = home.json("action", "lab/alpha/kube-2", "replace-node", "--plan")
        growing = plan_json(await lab.backend.plans.action("lab", "alpha", "scale-workers-up"))
        live = plan_json(await lab.backend.plans.action("lab", "db", "recreate-pod"))
    assert {"alpha/kube-2/delete", "alpha/kube-2/create"} <= {step["id"] for step in replacing}
    assert "alpha/kube-4/create" in [step["id"] for step in growing]
    assert [(step["id"], step["losses"]) for step in live] == [("db/recreate-pod", ())]


async def test_a_replacement_beside_a_run_leaves_no_request_behind(lab: Lab) -> None:
    async with hold_lock(lab.backend.store, "lab"):
        with pytest.raises(Refusal, match="has been active"):
            await lab.act("alpha/kube-2", "replace-node")
    await lab.backend.documents.discard("lab")
    assert await lab.plan() == []


async def test_no_machine_leaves_while_its_losses_are_unknown(lab: Lab) -> None:
    await lab.inject("api-away")
    try:
        with untouched(lab), pytest.raises(NotAccepted, match="--accept-loss alpha/kube-3/move-data"):
            await lab.act("alpha/kube-3", "remove-node")
        # A deployment that removes nothing may be the repair.
        assert await lab.backend.runs.losses("lab") == []
    finally:
        await lab.clear()


async def test_the_claim_of_a_dead_worker_needs_consent(lab: Lab) -> None:
    node, claim = (await lab.until(is_ready, "db")).instances[0].node, "alpha/default/ledger"
    await lab.inject("machine-vanished", node)
    plan = plan_json(await lab.backend.plans.action("lab", f"alpha/{node}", "replace-node"))
    assert {loss["name"] for step in plan for loss in step["losses"]} == {claim}
    with untouched(lab), pytest.raises(NotAccepted, match=f"--accept-loss {claim}"):
        await lab.act(f"alpha/{node}", "replace-node")
    consent = Consent(frozenset({claim}))
    outcome = await lab.backend.foreground.act("lab", f"alpha/{node}", "replace-node", lab.report, consent)
    assert outcome.good, outcome.message
    assert any(text.startswith(f"lost for good: {claim}: ") for text in lab.report.texts)


async def test_protection_outlasts_a_deployed_document_without_the_field(lab: Lab) -> None:
    await apply(lab, document(CLUSTER, BOX, SPARE))
    outcome = await lab.backend.foreground.deploy("lab", lab.report, consent=Consent(frozenset({"third"})))
    assert outcome.good, outcome.message
    assert (await lab.act("db", "scale-pod-up")).good
    assert (await lab.backend.environments.list())[0].protected
    with pytest.raises(NotAccepted):
        await lab.deploy(HEAD)
    await lab.backend.documents.clone("lab", "twin")
    assert parse((await lab.backend.documents.state("twin")).text).protected


async def test_a_deployment_that_cannot_begin_still_ends_protection(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    async def refuse(context: object) -> None:
        raise Refusal("the machines belong to another home")

    monkeypatch.setattr("core.backend.runs.foreground.refuse_early", refuse)
    await apply(lab, document(CLUSTER, protected="false"))
    with untouched(lab), pytest.raises(Refusal, match="another home"):
        await lab.deploy()
    outcome = await lab.deploy(f"{(await lab.backend.documents.state('lab')).deployed}protected: false\n")
    assert outcome.message == "failed:\nthe machines belong to another home"
    assert not (await lab.backend.environments.list())[0].protected


async def test_the_console_s_run_loses_only_what_was_accepted(lab: Lab) -> None:
    await apply(lab, document(CLUSTER))
    assert [loss.name for loss in await lab.backend.runs.losses("lab")] == ["box", "box/data", "spare"]
    with untouched(lab), pytest.raises(NotAccepted, match="not accepted:\n  spare: Docker host spare"):
        await lab.backend.runs.deploy("lab", ["box"])


@pytest.mark.parametrize(("keys", "status"), [("yes\n", 4), ("\x04", 4), ("\x03", 130)])
async def test_a_terminal_accepts_nothing_but_the_name(lab: Lab, home: Home, keys: str, status: int) -> None:
    await apply(lab, document(CLUSTER))
    with untouched(lab):
        shown = on_terminal(home, "deploy", "lab", answers={"Type box ": "box\n", "Type spare ": keys}, status=status)
    assert "box/data: volume data is lost with its host" in shown


async def test_a_typed_name_accepts_a_loss(lab: Lab, home: Home) -> None:
    shown = on_terminal(home, "deploy", "lab", "--accept-loss", "spare", answers={"Type box ": "box\n"})
    assert "Type spare" not in shown
    assert {machine.component for machine in lab.backend.store.machines.list("lab")} == {"alpha"}


async def test_a_cluster_whose_claims_cannot_be_listed_is_a_loss_all_the_same(lab: Lab) -> None:
    await apply(lab, HEAD)
    await lab.inject("machine-vanished", "kube-1")
    (loss,) = await lab.backend.runs.losses("lab")
    assert loss.name == "alpha"
    assert "its claims cannot be listed" in loss.text


async def test_a_script_needs_the_name_too(lab: Lab, home: Home) -> None:
    with untouched(lab):
        assert "repeat the command with `--accept-loss alpha`" in home.run("deploy", "lab", status=4)
    report = [json.loads(line) for line in home.run("deploy", "lab", "--json", "--accept-loss", "alpha").splitlines()]
    assert any(line.get("level") == "warning" and line["text"].startswith("lost for good: alpha:") for line in report)
    assert lab.backend.store.machines.list("lab") == []


async def test_abandon_asks_for_the_name_on_a_terminal(lab: Lab, home: Home) -> None:
    with untouched(lab):
        on_terminal(home, "abandon", "lab", answers={"to abandon it": "y\n"}, status=4)
    on_terminal(home, "abandon", "lab", answers={"to abandon it": "lab\n"})
    on_terminal(home, "abandon", "twin", "--yes", answers={})
    assert lab.backend.store.environments.list() == []
