"""The form sends the files that a document names, and shows their mistakes."""

from __future__ import annotations

from pathlib import Path

from core.model.problem import Problem
from tests.tui.conftest import Open
from tests.tui.documents.forms import opened
from tests.tui.fakes.backend import FakeBackend
from tests.tui.screens import run_command
from tests.unit.attachments.project import config_map, naming
from tui.documents.document_form import DocumentForm, problem_of, problems_by_path


async def test_an_imported_document_is_saved_with_its_files_as_they_are_then(
    console: Open, fake: FakeBackend, tmp_path: Path
) -> None:
    fake.documents.files["shop.yaml"] = naming("a.yaml")
    (tmp_path / "a.yaml").write_text(config_map("a"))
    async with console() as driven:
        await run_command(driven, f"import {tmp_path / 'shop.yaml'}")
        await opened(driven)
        (tmp_path / "a.yaml").write_text(config_map("b"))
        await driven.press("S")
        await driven.until(lambda: bool(fake.documents.attachments))
    assert fake.documents.attachments["a.yaml"].files == (("", config_map("b").encode()),)


def test_a_mistake_of_a_path_is_shown_at_its_field_and_one_in_a_file_with_its_line() -> None:
    in_file = Problem("a.yaml", 4, "metadata.name", "nothing", "a name")
    problems = problems_by_path([Problem("document", 6, "components[0].files[0]", "no file", "a file"), in_file])
    [entry] = (entry for entry in DocumentForm(naming("a.yaml")).entries if entry.title == "files")
    assert (problem_of(entry, problems), problems[""]) == ("found no file; allowed: a file", str(in_file))
