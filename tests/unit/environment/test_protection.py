"""When protection begins and ends, and what refused commands leave behind; no machine is needed."""

from __future__ import annotations

from pathlib import Path

import pytest
from click.testing import CliRunner

from core.backend import Backend
from core.cli.main import main
from core.environment.runs import deployment
from core.model.catalogue.composition import AdditionRequest
from core.model.document import dump, parse
from core.store.protection import is_protected
from core.store.store import Store
from core.support.errors import Refusal
from tests.unit.environment.conftest import DOCUMENT


async def begin_and_cancel(store: Store, text: str, *, as_draft: bool = True) -> None:
    """Record a deployment that ends before its first step."""
    draft = store.drafts.save("lab", text, "ada") if as_draft else None
    async with Backend(store).records.context(parse(text)) as context:
        run = deployment(context, text, draft)
        run.cancel()
        assert (await run.execute()).state == "cancelled"


async def test_protection_begins_with_its_deployment_and_ends_only_with_false(store: Store) -> None:
    states = []
    for field in ("", "protected: true\n", "", "protected: null\n", "protected: false\n", ""):
        await begin_and_cancel(store, DOCUMENT + field)
        states.append(is_protected(store, "lab"))
    assert states == [False, True, True, True, False, False]


async def test_an_older_document_that_comes_back_does_not_end_protection(store: Store) -> None:
    await begin_and_cancel(store, f"{DOCUMENT}protected: true\n")
    await begin_and_cancel(store, f"{DOCUMENT}protected: false\n", as_draft=False)
    assert is_protected(store, "lab")


async def test_protection_goes_to_another_home(store: Store, tmp_path: Path) -> None:
    await begin_and_cancel(store, f"{DOCUMENT}protected: true\n")
    await begin_and_cancel(store, DOCUMENT)
    with Store(tmp_path / "other") as other_home:
        other_home.import_environment(store.export_environment("lab"))
        assert is_protected(other_home, "lab")


@pytest.mark.parametrize("value", [True, False])
def test_a_written_document_keeps_the_field_in_its_second_line(value: bool) -> None:
    line = f"protected: {str(value).lower()}"
    assert dump(parse(f"{DOCUMENT}{line}\n")).splitlines()[1] == line


async def test_the_form_s_sample_is_protected_and_the_demo_s_is_not(store: Store) -> None:
    documents = Backend(store).documents
    assert parse(await documents.sample("lab", protected=True)).protected
    assert parse(await documents.sample("demo")).protected is None


async def test_adding_from_the_catalogue_leaves_an_outdated_draft_outdated(store: Store) -> None:
    backend = Backend(store)
    await backend.documents.apply(DOCUMENT, "lab.yaml")
    await begin_and_cancel(store, f"{DOCUMENT}# of somebody else\n")
    (entry,) = (entry for entry in backend.catalogue.entries() if entry.id == "redis")
    await backend.catalogue.add("lab", AdditionRequest(entry, "cache"))
    assert (await backend.documents.state("lab")).base == 0


def test_a_refused_demo_saves_no_draft(store: Store) -> None:
    store.environments.ensure("demo")
    environ = {"GONDOLIER_HOME": str(store.home)}
    assert CliRunner().invoke(main, ["read-only", "demo", "on"], env=environ).exit_code == 0
    assert CliRunner().invoke(main, ["demo", "--headless"], env=environ).exit_code == 4
    assert store.drafts.list("demo") == []


async def test_a_guardrail_of_a_cluster_holds_for_its_environment_s_destruction(store: Store, tmp_path: Path) -> None:
    await begin_and_cancel(store, DOCUMENT)
    (tmp_path / "config.toml").write_text('[[guardrails]]\nclusters = ["lab/alpha"]\ndeny = true\n')
    with pytest.raises(Refusal, match=r"guardrails\[1\]"):
        await Backend(store).runs.removal("lab")
