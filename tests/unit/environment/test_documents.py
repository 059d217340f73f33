"""Documents and drafts as a front end keeps them."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable
from functools import partial
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner, Result

from core.backend import Backend
from core.backend.documents.drafts import Documents
from core.backend.records import Records
from core.cli.environments.drafts import print_draft_notes
from core.cli.main import main
from core.model.document import parse
from core.store import Store
from core.support.errors import NotFound, Refusal, Trouble
from tests.unit.model.samples import HOST_KEY


@pytest.fixture
def documents(store: Store) -> Documents:
    return Documents(Records(store))


async def drafted(documents: Documents, name: str = "lab") -> str:
    text = await documents.sample(name)
    await documents.save(text)
    return text


def deploy(store: Store, name: str) -> None:
    """Record a deployment of the draft, as a run does."""
    draft = store.drafts.list(name)[0]
    run = store.deployments.begin(name, "deploy", draft.document, "ada", draft=draft)
    store.deployments.end(run.id, "succeeded")


async def test_the_sample_is_a_document(documents: Documents) -> None:
    assert await documents.problems(await documents.sample("lab")) == ()


async def test_a_draft_is_kept_and_dropped_with_an_environment_that_was_never_deployed(documents: Documents) -> None:
    text = await drafted(documents)
    state = await documents.state("lab")
    assert (state.draft, state.deployed, state.text, state.stale) == (text, None, text, False)
    await documents.discard("lab")
    with pytest.raises(NotFound, match="there is no environment lab"):
        await documents.state("lab")


async def test_a_draft_is_stale_once_something_else_was_deployed(documents: Documents, store: Store) -> None:
    text = await drafted(documents)
    deploy(store, "lab")
    await documents.save(text.replace("count: 2", "count: 3"), base=0)
    state = await documents.state("lab")
    assert state.stale
    assert (state.base, state.version) == (0, 1)
    await documents.discard("lab")
    assert (await documents.state("lab")).text == text


async def test_a_text_with_mistakes_is_not_kept_and_each_mistake_has_its_line(documents: Documents) -> None:
    text = (await documents.sample("lab")).replace("count: 2", "count: 9")
    problems = await documents.problems(text)
    assert [(problem.line, problem.field) for problem in problems] == [(7, "components[0].workers.count")]
    with pytest.raises(Refusal, match="at most 5"):
        await documents.save(text)
    assert (await documents.state("lab")).draft is None


async def test_a_clone_has_the_same_document_under_its_own_name(documents: Documents) -> None:
    await drafted(documents)
    await documents.clone("lab", "shop")
    assert (await documents.state("shop")).text == await documents.sample("shop")
    with pytest.raises(Refusal, match="environment shop exists already"):
        await documents.clone("lab", "shop")


WRITTEN_OTHERWISE = {
    "with a byte-order mark": lambda text: f"\ufeff{text}",
    "as JSON": lambda text: json.dumps(yaml.safe_load(text), indent=2),
    "on one line": lambda text: json.dumps(yaml.safe_load(text)),
    "with the name in quotes": lambda text: text.replace("environment: lab", '"environment" : "lab"'),
}


@pytest.mark.parametrize("rewrite", WRITTEN_OTHERWISE.values(), ids=WRITTEN_OTHERWISE.keys())
async def test_a_document_is_cloned_and_renamed_however_it_is_written(
    documents: Documents, rewrite: Callable[[str], str]
) -> None:
    await documents.save(rewrite(await documents.sample("lab")))
    await documents.clone("lab", "shop")
    await documents.rename("lab", "other")
    for name in ("shop", "other"):
        assert parse((await documents.state(name)).text) == parse(await documents.sample(name))


async def test_only_what_was_never_deployed_is_renamed(documents: Documents, store: Store) -> None:
    await drafted(documents)
    await documents.rename("lab", "shop")
    assert (await documents.state("shop")).draft == await documents.sample("shop")
    deploy(store, "shop")
    with pytest.raises(Refusal, match="its machines have its name"):
        await documents.rename("shop", "other")


async def test_everybody_s_drafts_get_the_new_name(documents: Documents, store: Store) -> None:
    store.caller = "ada"
    text = await drafted(documents)
    store.caller = "bob"
    await documents.save(text.replace("count: 2", "count: 4"))
    await documents.rename("lab", "shop")
    assert [(draft.author, "count: 4" in draft.document) for draft in store.drafts.list("shop")] == [
        ("bob", True),
        ("ada", False),
    ]
    assert store.environments.get("lab") is None


@pytest.mark.parametrize("name", ["a\\1", "Shop", "a: b", "-"])
async def test_an_invalid_name_changes_nothing(documents: Documents, store: Store, name: str) -> None:
    await drafted(documents)
    for change in (documents.rename, documents.clone):
        with pytest.raises(Refusal, match="is not a valid name"):
            await change("lab", name)
    assert [record.name for record in store.environments.list()] == ["lab"]
    assert (await documents.state("lab")).draft == await documents.sample("lab")


async def test_a_document_goes_to_a_file_and_comes_from_one(documents: Documents, tmp_path: Path) -> None:
    text = await drafted(documents)
    path = await documents.export("lab", tmp_path / "lab.yaml")
    assert await documents.read(path) == text
    with pytest.raises(Trouble, match="exists"):
        await documents.export("lab", path)
    with pytest.raises(Trouble, match="cannot be read"):
        await documents.read(tmp_path / "none.yaml")


@pytest.fixture
def command(store: Store, monkeypatch: pytest.MonkeyPatch) -> Callable[..., Result]:
    """The command line on the test's own home; it has an event loop of its own."""
    monkeypatch.setenv("GONDOLIER_HOME", str(store.home))
    return partial(CliRunner().invoke, main)


@pytest.mark.parametrize("encoding", ["utf-8-sig"])
def test_a_file_is_read_as_people_save_it(
    command: Callable[..., Result], documents: Documents, tmp_path: Path, encoding: str
) -> None:
    text = f"# Grüße\n{asyncio.run(documents.sample('lab'))}"
    file = tmp_path / "lab.yaml"
    file.write_bytes(text.replace("\n", "\r\n").encode(encoding))
    assert asyncio.run(documents.read(file)) == text
    assert command(["apply", str(file)]).output.startswith("lab: draft saved")
    assert command(["apply", "-"], input=file.read_bytes()).output.startswith("lab: draft saved")


def test_a_file_that_is_not_text_is_refused_with_its_line(
    command: Callable[..., Result], documents: Documents, tmp_path: Path
) -> None:
    file = tmp_path / "lab.yaml"
    file.write_bytes("environment: lab\n# Grüße\n".encode("cp1252"))
    with pytest.raises(Trouble, match=r"line 2: text that is not valid UTF-8.*save the file"):
        asyncio.run(documents.read(file))
    refused = command(["apply", str(file)])
    assert (refused.exit_code, refused.stderr.startswith(f"{file}: line 2: ")) == (3, True)


def test_a_file_without_an_end_is_refused(command: Callable[..., Result]) -> None:
    refused = command(["apply", "/dev/zero"])
    assert (refused.exit_code, "not valid UTF-8" in refused.stderr) == (3, True)


def test_a_slash_behind_a_component_changes_nothing(
    command: Callable[..., Result], documents: Documents, store: Store
) -> None:
    asyncio.run(documents.save(asyncio.run(documents.sample("lab")).replace("count: 2", "count: 5")))
    deploy(store, "lab")
    refused = command(["action", "lab/alpha/", "scale-workers-up"])
    assert (refused.exit_code, "maximum of 5 reached" in refused.stderr) == (4, True)


INVENTORY = """\
environment: lab
provider:
  kind: inventory
  machines:
    - address: {address}
      key_file: /k
      host_key: {key}
"""


@pytest.mark.parametrize(
    ("address", "allowed"),
    [
        ("010.000.000.012", "10.0.0.12: a number with a leading zero is read as octal"),
        ("10.0.0.256", "an IP address with four numbers from 0 to 255"),
        ("10.0.0", "an IP address"),
        ("0x7f.1", "an IP address"),
    ],
)
async def test_an_address_that_leads_elsewhere_is_refused_but_stays_within_reach(
    documents: Documents, store: Store, address: str, allowed: str
) -> None:
    text = INVENTORY.format(address=address, key=HOST_KEY)
    (problem,) = await documents.problems(text)
    assert (problem.line, problem.field, problem.found) == (5, "provider.machines[0].address", f'"{address}"')
    assert problem.allowed.startswith(allowed)
    store.drafts.save("old", text.replace("lab", "old"), "ada")
    deploy(store, "old")
    assert (await Backend(store).environments.list())[-1].trouble == ""


@pytest.mark.parametrize(
    "address", ["10.0.0.12", "fe80::12", "node-1.example.org", "node1", "lab.2\n      ssh_config: true"]
)
async def test_addresses_and_names_are_taken(documents: Documents, address: str) -> None:
    assert await documents.problems(INVENTORY.format(address=address, key=HOST_KEY)) == ()


async def test_nobody_s_draft_stands_for_another_s(documents: Documents, store: Store) -> None:
    store.caller = "ada"
    text = await drafted(documents)
    store.caller = "bob"
    state = await documents.state("lab")
    assert (state.draft, state.own, state.author) == (text, False, "ada"), "nothing else is there to be shown"
    assert state.notes == ("the draft of lab belongs to ada",)
    with pytest.raises(Refusal, match="an owner drops that of ada with"):
        await documents.discard("lab")

    deploy(store, "lab")
    store.caller = "ada"
    await documents.save(text.replace("count: 2", "count: 4"))
    store.caller = "bob"
    state = await documents.state("lab")
    assert (state.draft, state.text, state.stale) == (None, text, False)
    assert [(foreign_draft.author, foreign_draft.base, foreign_draft.ancestor) for foreign_draft in state.others] == [
        ("ada", 1, text)
    ]
    assert state.notes == ("ada also has a draft of lab, based on version 1: a deployment uses the deployed version",)
    declared, declared_text, draft = Backend(store).records.document_to_deploy("lab")
    assert (declared.clusters()[0].workers.count, declared_text, draft) == (2, text, None)


async def test_a_plan_and_a_deployment_say_whose_draft_they_leave_out(
    documents: Documents, store: Store, capsys: pytest.CaptureFixture[str]
) -> None:
    await drafted(documents)
    deploy(store, "lab")
    store.drafts.save("lab", await documents.sample("lab"), "somebody-else")
    await print_draft_notes(Backend(store), "lab")
    note = "note: somebody-else also has a draft of lab, based on version 1: a deployment uses the deployed version\n"
    assert capsys.readouterr().err == note
    await print_draft_notes(Backend(store), "none")
    assert capsys.readouterr().err == ""


def test_drafts_are_listed_and_printed(store: Store, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("GONDOLIER_HOME", str(store.home))
    store.drafts.save("lab", "environment: lab\n", "ada")
    listed = CliRunner().invoke(main, ["drafts", "lab"])
    assert listed.output.splitlines()[1].startswith("ada     version 0")
    assert CliRunner().invoke(main, ["drafts", "lab", "ada"]).output == "environment: lab\n"
    missing = CliRunner().invoke(main, ["drafts", "lab", "bob"])
    assert (missing.exit_code, "bob has no draft" in missing.output) == (5, True)
