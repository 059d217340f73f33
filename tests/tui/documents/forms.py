"""Opens and reads a document's form in tests."""

from __future__ import annotations

from tests.tui.driving import Driven, text_of
from tui.documents.document_form import DocumentForm
from tui.documents.document_screen import DocumentScreen
from tui.documents.form_entries import FormEntry
from tui.widgets.line_view import LineView


async def opened(driven: Driven) -> DocumentScreen:
    """Wait until the form is open and validated."""
    await driven.until(lambda: isinstance(driven.app.screen, DocumentScreen))
    screen = driven.app.screen
    assert isinstance(screen, DocumentScreen)
    await driven.until(lambda: "no errors" in text_of(screen.query_one("#form-heading", LineView)))
    return screen


def go_to(screen: DocumentScreen, title: str) -> None:
    """Move the cursor to a field."""
    screen.view.cursor = next(number for number, entry in enumerate(screen.entries) if entry.title == title)


def about(screen: DocumentScreen) -> str:
    return text_of(screen.query_one("#form-about", LineView))


def entry(form: DocumentForm, title: str) -> FormEntry:
    return next(candidate for candidate in form.entries if candidate.title == title)
