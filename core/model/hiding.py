"""Hides the secrets that are written in a document, as plans hide them; references to secrets stay."""

from __future__ import annotations

from typing import Any, TypeVar

from pydantic import BaseModel

from core.model.base import BaseComponent
from core.model.problem import Problem
from core.model.schema.container import Application, Job
from core.model.schema.container_settings import ContainerFile
from core.model.schema.declaration import Declaration
from core.model.schema.machine_settings import MachineFile
from core.support.redact import HIDDEN
from core.support.redact.objects import hide_arguments, hide_secrets

M = TypeVar("M", bound=BaseModel)

WITHHELD = "[hidden:by-the-server]"
"""The placeholder for a secret that the server withholds.

Unlike the usual placeholder, it occurs in no real document, and it has no space at which it could be folded.
"""


def without_secrets(model: M) -> M:
    """A copy of the model with its secrets hidden, which equals the model if it has none.

    Only mappings, lists and files are searched: all other texts must match patterns.
    """
    if isinstance(model, MachineFile) and model.content and model.is_secret:
        return model.model_copy(update={"content": WITHHELD})
    fields = {name: value for name, value in model if isinstance(value, BaseModel | dict | tuple)}
    if isinstance(model, Declaration):
        del fields["attachments"]
    if isinstance(model, BaseComponent):
        fields |= model.data()
    hidden = {name: _merged(value, _hidden(model, name, value)) for name, value in fields.items()}
    return model.model_copy(update={name: value for name, value in hidden.items() if value != fields[name]})


def placeholder_problems(text: str, file: str) -> list[Problem]:
    """A problem for each line that contains `WITHHELD`, which a deployment would use instead of the secret."""
    actual, allowed = "a placeholder for a secret that you may not read", "the secret, or a reference to it"
    lines = enumerate(text.splitlines(), 1) if WITHHELD in text else ()
    return [Problem(file, number, "document", actual, allowed) for number, line in lines if WITHHELD in line]


def _hidden(model: BaseModel, name: str, value: Any) -> Any:
    if isinstance(model, Application | Job) and name in ("entrypoint", "command"):
        # Check both together: an option may end the entry point, and its value begin the command.
        env = model.env if isinstance(model, Application) else {}
        variables = {key: text for key, text in env.items() if isinstance(text, str)}
        words, split = hide_arguments((*model.entrypoint, *model.command), variables), len(model.entrypoint)
        return words[:split] if name == "entrypoint" else words[split:]
    if isinstance(model, Application) and name == "files":
        return dict.fromkeys(value) | hide_secrets({name: model.file_texts})[name]
    return hide_secrets({name: list(value) if isinstance(value, tuple) else value})[name]


def _merged(value: Any, hidden: Any) -> Any:
    """The hidden version of a value, but with its references to secrets kept, as they only say where a secret is."""
    if isinstance(value, ContainerFile):
        return value.model_copy(update={"content": _merged(value.content, hidden)})
    if isinstance(value, BaseModel):
        return without_secrets(value)
    if isinstance(value, dict):
        is_reference = value.get("kind") == "secret" and value.keys() <= {"kind", "file", "env"}
        return value if is_reference else {key: _merged(inner, hidden[key]) for key, inner in value.items()}
    if isinstance(value, list | tuple):
        return type(value)(_merged(*pair) for pair in zip(value, hidden, strict=True))
    return value if value == hidden else str(hidden).replace(HIDDEN, WITHHELD)
