"""A document as a form: converts the text to fields and back.

The fields, their descriptions and their choices come from the models. Problems are found by the same validation as for
a document from a file.
"""

from __future__ import annotations

import copy
import re
from collections.abc import Mapping, Sequence
from typing import Any

from pydantic import BaseModel

from core.model.base import Path, dotted_path
from core.model.parsing.yaml_writer import to_inline_yaml, to_yaml
from core.model.problem import Problem
from core.model.schema.declaration import Declaration
from tui.documents.form_entries import REQUIRED, FormEntry, item_of, model_entries, models_of, unwrap

_PROTECTED: Path = ("protected",)
_FIREWALL: Path = ("firewall",)
_PROVIDER: Path = ("provider", "kind")

_LABEL = re.compile(r"([\w./-]+) *=(?: *([\w.-]+))?(?:[, ]+|$)")
"""A label as kubectl takes it, with its separator."""


class DocumentForm:
    """The document's data, changed field by field; empty fields are omitted from the text."""

    def __init__(self, text: str) -> None:
        document, self.is_complete = _read(text)
        self._data: dict[str, Any] = document if isinstance(document, dict) else {}
        self._text, self._first_data = text, self._data
        self._presets_protection = self.at(_PROVIDER) == "simulated" and self.at(_PROTECTED) is None

    @property
    def text(self) -> str:
        """The document; the original text if no value differs, or if the form could not read all of it."""
        # Compare by `repr`, because 1 equals True.
        data, first_data = _in_order(Declaration, self._data), _in_order(Declaration, self._first_data)
        return to_yaml(data) if self.is_complete and repr(data) != repr(first_data) else self._text

    @property
    def entries(self) -> list[FormEntry]:
        """All lines of the form."""
        return list(model_entries(Declaration, self._data, (), 0))

    def visible_entries(self, show_all: bool, edited: Path = ()) -> list[FormEntry]:
        """The filled and required fields with their headings, or all lines; the `edited` one stays even if empty."""
        if show_all:
            return self.entries
        entries = self.entries
        relevant = {entry.path for entry in entries if entry.type != "group" and self._is_relevant(entry)}
        relevant |= {entry.path for entry in entries if entry.item} | {_PROTECTED, edited}
        visible = {path[:length] for path in relevant for length in range(1, len(path) + 1)}
        return [entry for entry in entries if entry.path in visible]

    def _is_relevant(self, entry: FormEntry) -> bool:
        """Whether a field is filled, or required by an existing part of the document."""
        # Every group of nodes has a list of files, and few use it.
        is_offered = entry.type == "list" and entry.title != "files"
        is_offered &= entry.path[:1] != _FIREWALL or self.at(_FIREWALL) is not None
        if self.value(entry) or is_offered or (entry.cloud_field and entry.path[0] == "provider"):
            return True
        return entry.default == REQUIRED and (len(entry.path) < 2 or _get(self._data, entry.path[:-1]) is not None)

    def at(self, path: Path) -> Any:
        """The document's data at this path, None if there is none."""
        return _get(self._data, path)

    def value(self, entry: FormEntry) -> str:
        """The text of a field, "" if it is empty."""
        field_value = _get(self._data, entry.path)
        if field_value is None:
            return ""
        if isinstance(field_value, bool):
            return str(field_value).lower()
        if isinstance(field_value, Mapping | list) or (entry.title == "content" and _needs_quotes(str(field_value))):
            return to_inline_yaml(field_value)
        return str(field_value)

    def set(self, entry: FormEntry, text: str) -> None:
        """Set the value of a field; an empty text removes the field."""
        self._change(entry.path, _parse_value(entry, text))
        if entry.path[-1] == "kind":
            self._remove_other_fields(entry.path[:-1])
        self._preset_protection(entry.path)

    def _change(self, path: Path, value: Any) -> None:
        """Emptying the firewall's last field gives it its defaults, and does not remove it."""
        has_firewall, self._data = self.at(_FIREWALL) is not None, _with_value(self._data, path, value)
        if has_firewall and self.at(_FIREWALL) is None:
            self._data = _with_value(self._data, _FIREWALL, {})

    def edited(self, text: str) -> DocumentForm:
        """The form for the editor's text; a change from simulated to real machines adds the line that protects them."""
        form = DocumentForm(text)
        if self.at(_PROVIDER) != "simulated" or form.at(_PROVIDER) in ("simulated", None):
            return form
        return form.with_line(_PROTECTED, "true") if self._presets_protection else form

    def with_line(self, path: Path, value: str) -> DocumentForm:
        """The form with a last line for a field that it lacks, if the text can be continued so."""
        longer = DocumentForm(self._text.removesuffix("\n") + f"\n{path[0]}: {value}\n")
        return longer if self.at(path) is None and longer.at(path) is not None else self

    def _preset_protection(self, changed: Path) -> None:
        """Protect an environment that changes from simulated to real machines, unless the user has decided."""
        self._presets_protection &= changed != _PROTECTED
        if self._presets_protection and changed == _PROVIDER:
            self._data = _with_value(self._data, _PROTECTED, self.at(_PROVIDER) != "simulated" or None)

    def cycle(self, entry: FormEntry, step: int) -> None:
        """Select the next choice of a field; the default is one of them."""
        choices = ("", *entry.choices)
        if entry.path[-1] == "kind":
            choices = entry.choices
        value = self.value(entry)
        current = choices.index(value) if value in choices else 0
        self.set(entry, choices[(current + step) % len(choices)])

    def add(self, entry: FormEntry, kind: str = "") -> Path:
        """Add an item to a list; returns its path."""
        items = list(_get(self._data, entry.path) or [])
        items.append({"kind": kind} if kind else {})
        self._data = _with_value(self._data, entry.path, items)
        return (*entry.path, len(items) - 1)

    def remove(self, path: Path) -> None:
        """Remove an item from its list."""
        items = list(_get(self._data, path[:-1]) or [])
        del items[int(path[-1])]
        self._change(path[:-1], items or None)

    def _remove_other_fields(self, path: Path) -> None:
        """Remove the fields that do not exist for the new kind."""
        names = {entry.path[len(path)] for entry in self.entries if entry.path[: len(path)] == path != entry.path}
        fields = _get(self._data, path)
        if isinstance(fields, dict):
            self._data = _with_value(self._data, path, {name: value for name, value in fields.items() if name in names})


def problems_by_path(problems: Sequence[Problem]) -> dict[str, str]:
    """The message for each invalid field by its dotted path; "" is the key for the whole document."""
    messages: dict[str, str] = {}
    for problem in problems:
        if problem.file != "document":
            # It is in a file that the document names.
            messages.setdefault("", str(problem))
            continue
        field = "" if problem.field == "document" else problem.field
        messages.setdefault(field, f"found {problem.found}; allowed: {problem.allowed}")
    return messages


def problem_of(entry: FormEntry, problems: Mapping[str, str]) -> str:
    """The problem of a field itself, or of a part of the data that is typed into it; "" if there is none."""
    path = dotted_path(entry.path)
    inner = (text for field, text in problems.items() if field.startswith((f"{path}[", f"{path}.")))
    return problems.get(path) or (next(inner, "") if entry.type == "data" else "")


# From texts to data and back


def _read(text: str) -> tuple[Any, bool]:
    """The document's data, and whether it is complete."""
    from core.model.parsing.yaml_reader import UnreadableYaml, read

    try:
        tree = read(text)
    except UnreadableYaml:
        # The form cannot show anything; the user has to correct the text in the editor.
        return {}, False
    return tree.data, not tree.mistakes


def _parse_value(entry: FormEntry, text: str) -> Any:
    text = text.strip()
    if not text:
        return None
    if entry.type == "flag":
        return text == "true"
    if entry.title in ("labels", "sysctls") and not _LABEL.sub("", text):
        return dict(_LABEL.findall(text))
    is_quoted = entry.title == "content" and text.startswith(("'", '"'))
    return _parse_yaml(text, entry.path) if is_quoted or entry.type in ("number", "data") else text


def _needs_quotes(content: str) -> bool:
    """Whether a file's content must be quoted, because a plain line of the form would lose a part of it."""
    return content != content.strip() or not content.isprintable()


def _parse_yaml(text: str, path: Path) -> Any:
    """The value that this text has at this path of a document."""
    from core.model.parsing.yaml_reader import UnreadableYaml, read
    from core.model.parsing.yaml_scalars import document_scalar

    try:
        tree = read(text, lambda scalar, inner: document_scalar(scalar, (*path, *inner)))
    except UnreadableYaml:
        return text
    # Incomplete or invalid text is kept; the validation reports the problem.
    return text if tree.mistakes else tree.data


def _get(data: Any, path: Path) -> Any:
    for part in path:
        if isinstance(data, Mapping):
            data = data.get(part)
        elif isinstance(data, list) and isinstance(part, int) and part < len(data):
            data = data[part]
        else:
            return None
    return data


def _with_value(data: Any, path: Path, value: Any) -> Any:
    """A copy of the data with this value at the path; None removes the value, and mappings that become empty."""
    if not path:
        return value
    part, rest = path[0], path[1:]
    if isinstance(part, int):
        items = list(data)
        items[part] = _with_value(items[part], rest, value)
        return items
    mapping = dict(data) if isinstance(data, Mapping) else {}
    inner = _with_value(mapping.get(part), rest, value)
    if inner is None or (inner == {} and rest):
        mapping.pop(part, None)
    else:
        mapping[part] = inner
    return mapping


def _in_order(model: type[BaseModel], data: Any) -> Any:
    """The data with its fields in the order of the model."""
    if not isinstance(data, Mapping):
        return data
    model_names = [name for name in model.model_fields if name in data]
    unknown_names = [name for name in data if name not in model.model_fields]
    return {name: _ordered_field(model, name, data[name]) for name in (*model_names, *unknown_names)}


def _ordered_field(model: type[BaseModel], name: str, data: Any) -> Any:
    info = model.model_fields.get(name)
    if info is None:
        return copy.copy(data)
    annotation = unwrap(info.annotation)
    item = item_of(annotation)
    if item is not None and isinstance(data, list):
        return [_ordered_model(models_of(item), inner) for inner in data]
    return _ordered_model(models_of(annotation), data)


def _ordered_model(models: Mapping[str, type[BaseModel]], data: Any) -> Any:
    if not models or not isinstance(data, Mapping):
        return data
    model = models.get(str(data.get("kind", ""))) or next(iter(models.values()))
    return _in_order(model, data)
