"""What a user's command gets besides its object: the cells of the row, the table's filter, and its inputs."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping, Sequence
from math import isfinite

from core.api.objects import Target
from core.support.errors import Refusal
from tui.dialogs.form import Field, Value
from tui.themes.command_settings import CommandInput, UserCommand

_COLUMN = re.compile(r"\$\{?(COL_\w+)")


def row_variables(command: UserCommand, target: Target, cells: Mapping[str, str], filter: str) -> dict[str, str]:
    """The variables of a row, whose `cells` are its texts by column; for a container, NAME is that of the container.

    Raises:
        Refusal: the command reads a column that the table does not have.
    """
    variables = {"POD": "", "FILTER": filter or target.name}
    if command.is_for_container_of(target):
        variables |= {"POD": target.name, "NAME": target.container, "FILTER": filter or target.container}
        cells = {"NAME": target.container, **_image(target)}
    columns = {re.sub(r"[^A-Z0-9]", "_", f"COL_{title.upper()}"): text for title, text in cells.items()}
    for name in _COLUMN.findall(command.run):
        if name not in columns and name not in os.environ and f"{name}=" not in command.run:
            raise Refusal(f"this table has no column for ${name}", fix=f"available: {', '.join(columns)}")
    return variables | {name: text.lower() if text in ("True", "False") else text for name, text in columns.items()}


def _image(target: Target) -> dict[str, str]:
    spec = getattr(target.row, "spec", None)
    containers = (*spec.containers, *spec.init_containers, *spec.ephemeral_containers) if spec else ()
    images = [container.image for container in containers if container.name == target.container]
    return {"IMAGE": images[0]} if images else {}


def input_fields(inputs: Sequence[CommandInput]) -> list[Field]:
    """The fields of a form for these inputs."""
    return [_field(entry) for entry in inputs]


def _field(entry: CommandInput) -> Field:
    title = entry.label or entry.name
    if entry.type == "flag":
        return Field(entry.variable, title, "flag", "yes" if entry.default == "true" else "no")
    if entry.type == "choice":
        return Field(entry.variable, title, "choice", entry.default, entry.choices, entry.optional)
    check = _check_number if entry.type == "number" else None
    return Field(entry.variable, title, "text", entry.default, optional=entry.optional, check=check)


def _check_number(text: str) -> str:
    try:
        return "" if isfinite(float(text)) else "enter a number"
    except ValueError:
        return "enter a number"


def input_variables(values: Mapping[str, Value]) -> dict[str, str]:
    """The values of the form as variables; a flag is "true" or "false"."""
    return {name: str(value).lower() if isinstance(value, bool) else str(value or "") for name, value in values.items()}
