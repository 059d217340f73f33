"""The questions that these pages and their actions share: forms, passphrases and typed names."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any, Protocol

from textual.app import App

from core.api.local.files import expand_path, is_bucket, location
from core.api.status import EnvironmentStatus
from core.support.errors import Refusal, Trouble
from tui.dialogs.ask import AskScreen
from tui.dialogs.confirm import ConfirmScreen
from tui.dialogs.form import Field, Value, confirmation_field
from tui.dialogs.question import Question
from tui.dialogs.text import TextScreen
from tui.state.console_actions import missing_role
from tui.state.shared import SharedState
from tui.widgets.cells import wrap_words
from tui.widgets.text import Tone

PASSPHRASE = Field("passphrase", "Passphrase", "secret", help="the one that the file was written with")

_NEW_PASSPHRASE = (
    replace(PASSPHRASE, help="the passphrase is not stored; without it, nobody can read the file"),
    Field("again", "The same passphrase again", "secret"),
)

_TEXT_WIDTH, _FRAME_HEIGHT = 70, 12
"""The width of the sentences in a question, and the lines that it needs besides them for one field."""


class Asker(Protocol):
    """The main screen or a page."""

    shared: SharedState

    @property
    def app(self) -> App[Any]: ...


async def ask(asker: Asker, question: Question, fields: Sequence[Field]) -> dict[str, Value] | None:
    """The values of a form, None if the user cancels it."""
    return await asker.app.push_screen_wait(AskScreen(asker.shared, question, fields))


async def confirm(asker: Asker, title: str, text: str, yes: str) -> bool:
    """Ask for yes or no, with the focus on no."""
    question = Question(title, [(text, "text")], yes, "Back", defaults_to_no=True)
    return await asker.app.push_screen_wait(ConfirmScreen(asker.shared, question))


async def ask_with_new_passphrase(asker: Asker, question: Question, fields: Sequence[Field]) -> dict[str, Value] | None:
    """The values of a form that begins with a `passphrase`; it is asked for until it was typed twice alike."""
    while (values := await ask(asker, question, [*_NEW_PASSPHRASE, *fields])) and values["passphrase"] != values[
        "again"
    ]:
        question = replace(question, sentences=[("The two passphrases were not the same. Type them again.", "bad")])
        fields = [replace(field, text=_text_of(values[field.name])) for field in fields]
    return values


def _text_of(value: Value) -> str:
    return ("yes" if value else "no") if isinstance(value, bool) else str(value or "")


async def confirm_by_name(asker: Asker, title: str, consequences: Sequence[str], name: str) -> bool:
    """Let the user type a name; consequences that do not fit into the question are first shown on a page."""
    if sum(len(wrap_words(text, _TEXT_WIDTH)) for text in consequences) > asker.app.size.height - _FRAME_HEIGHT:
        await show_sentences(asker, f"{title} Read this, then go back to answer", consequences)
        consequences = ["All that the previous page has listed applies."]
    sentences: list[tuple[str, Tone]] = [(text, "warn") for text in consequences]
    question = Question(title, sentences, title.partition(" ")[0], defaults_to_no=True)
    return await ask(asker, question, [confirmation_field(f"Type {name} to confirm", name, "")]) is not None


async def show_sentences(asker: Asker, title: str, sentences: Sequence[str]) -> None:
    """Show a page with these paragraphs until the user closes it."""

    async def read() -> str:
        return "\n\n".join(sentences)

    await asker.app.push_screen_wait(TextScreen(asker.shared, title, read))


def path_field(
    name: str, title: str, text: str, help: str, require: Callable[[Path], object], *, buckets: bool = False
) -> Field:
    """A field for a path on this computer or, with `buckets`, a bucket URL.

    `require` checks a local path, and raises an error if it is unsuitable.
    """

    def check(typed: str) -> str:
        try:
            if buckets and is_bucket(typed):
                location(typed)
            else:
                require(expand_path(typed))
        except OSError as error:
            return str(error.strerror)
        except (Trouble, ValueError) as error:
            return str(error)
        return ""

    return Field(name, title, text=text, help=help, check=check)


def require_directory(path: Path) -> None:
    if not path.is_dir():
        raise Refusal(f"there is no directory {path}")


def require_role(shared: SharedState, environment: EnvironmentStatus, action: str) -> None:
    """Raises `Refusal` if the environment's server would not allow this, so that no question is asked in vain."""
    if reason := missing_role(action, environment, shared.permissions.identity):
        raise Refusal(reason)
