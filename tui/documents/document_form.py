"""A document as a form: converts the text to fields and back.

The fields, their descriptions and their choices come from the models. Problems are found by the same validation as for
a document from a file.
"""

from __future__ import annotations

import copy
import types
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Annotated, Any, Literal, Union, get_args, get_origin

from pydantic import BaseModel
from pydantic.fields import FieldInfo

from core.model.base import Path, dotted_path
from core.model.parsing.yaml_writer import to_inline_yaml, to_yaml
from core.model.problem import Problem
from core.model.schema.declaration import Declaration
from core.model.schema.instance import Instance
from core.model.schema.providers import OpenStack

REQUIRED = "required"
"""The placeholder of an empty required field."""

_ONE_OF = "one of "

_OFFERED = frozenset({"flavor", "image", "key_pair", "availability_zone", "network", "external_network"})
"""The fields of a provider or server for which the cloud offers choices."""

EntryType = Literal["group", "list", "text", "number", "flag", "choice", "data"]


@dataclass(frozen=True, slots=True)
class FormEntry:
    """A line of the form: a value to type or choose, or the heading of a group or list.

    The `choices` of a list are the possible kinds of items, empty if there is only one kind. `item` is True for the
    heading of a list item, which can be removed. `cloud_field` is the field name to query a cloud for, "" if the
    cloud has no choices.
    """

    path: Path
    title: str
    type: EntryType
    depth: int
    help: str = ""
    choices: tuple[str, ...] = ()
    default: str = ""
    item: bool = False
    cloud_field: str = ""

    @property
    def is_typed(self) -> bool:
        """Whether the value is typed rather than chosen."""
        return self.type in ("text", "number", "data")


class DocumentForm:
    """The document's data, changed field by field; empty fields are omitted from the text."""

    def __init__(self, text: str) -> None:
        document, self.is_complete = _read(text)
        self._data: dict[str, Any] = document if isinstance(document, dict) else {}
        self._text = text

    @property
    def text(self) -> str:
        """The document; if the form could not read all of it (`is_complete` is False), the original text."""
        return to_yaml(_in_order(Declaration, self._data)) if self.is_complete else self._text

    @property
    def entries(self) -> list[FormEntry]:
        """All lines of the form."""
        return list(_model_entries(Declaration, self._data, (), 0))

    def visible_entries(self, show_all: bool) -> list[FormEntry]:
        """The filled and required fields with their headings, or all lines."""
        if show_all:
            return self.entries
        entries = self.entries
        relevant = {entry.path for entry in entries if entry.type != "group" and self._is_relevant(entry)}
        relevant |= {entry.path for entry in entries if entry.item}
        visible = {path[:length] for path in relevant for length in range(1, len(path) + 1)}
        return [entry for entry in entries if entry.path in visible]

    def _is_relevant(self, entry: FormEntry) -> bool:
        """Whether a field is filled, or required by an existing part of the document."""
        if self.value(entry) or entry.type == "list" or (entry.cloud_field and entry.path[0] == "provider"):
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
        if entry.type == "flag":
            return "yes" if field_value is True else "no" if field_value is False else str(field_value)
        if isinstance(field_value, Mapping | list):
            return to_inline_yaml(field_value)
        return str(field_value)

    def set(self, entry: FormEntry, text: str) -> None:
        """Set the value of a field; an empty text removes the field."""
        value = _parse_value(entry, text)
        self._data = _with_value(self._data, entry.path, value)
        if entry.path[-1] == "kind":
            self._remove_other_fields(entry.path[:-1])

    def cycle(self, entry: FormEntry, step: int) -> None:
        """Select the next choice of a field; the default is one of them."""
        choices = ("", "yes", "no") if entry.type == "flag" else ("", *entry.choices)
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
        self._data = _with_value(self._data, path[:-1], items or None)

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


# From models to lines


def _model_entries(model: type[BaseModel], data: Any, path: Path, depth: int) -> Iterator[FormEntry]:
    earlier_fields: dict[str, Any] = {}
    for name, info in model.model_fields.items():
        inner = data.get(name) if isinstance(data, Mapping) else None
        default = None if info.is_required() else _default(info, earlier_fields)
        earlier_fields[name] = default if inner is None else inner
        placeholder = REQUIRED if info.is_required() else _default_text(default)
        fields = _field_entries(name, info, inner, (*path, name), depth, default=placeholder)
        if model in (OpenStack, Instance) and name in _OFFERED:
            fields = (replace(entry, cloud_field=name) for entry in fields)
        yield from fields


def _field_entries(
    name: str, info: FieldInfo, data: Any, path: Path, depth: int, *, default: str
) -> Iterator[FormEntry]:
    annotation = _unwrap(info.annotation)
    allowed = info.description or _type_description(info.annotation)
    if item := _item_of(annotation):
        yield from _list_entries(name, item, data, path, depth)
    elif models := _models_of(annotation):
        yield FormEntry(path, name, "group", depth, allowed)
        if len(models) > 1:
            yield FormEntry((*path, "kind"), "kind", "choice", depth + 1, allowed, tuple(models))
        yield from _chosen_entries(models, data, path, depth + 1)
    else:
        entry_type, choices = _type_of(annotation)
        if entry_type == "text" and allowed.startswith(_ONE_OF):
            entry_type, choices = "choice", _listed_choices(allowed)
        if name == "kind" and len(choices) < 2:
            return
        yield FormEntry(path, name, entry_type, depth, allowed, choices, default)


def _type_description(annotation: Any) -> str:
    """The description in the type of an optional field."""
    metadata = (item for part in get_args(annotation) for item in getattr(part, "__metadata__", ()))
    return next((item.description for item in metadata if getattr(item, "description", None)), "")


def _list_entries(name: str, item: Any, data: Any, path: Path, depth: int) -> Iterator[FormEntry]:
    models = _models_of(item)
    items = data if isinstance(data, list) else []
    kinds = tuple(models) if len(models) > 1 else ()
    yield FormEntry(path, name, "list", depth, "+ adds an item", kinds)
    for number, inner in enumerate(items):
        item_path = (*path, number)
        yield FormEntry(item_path, _item_title(name, inner), "group", depth + 1, "del removes it", item=True)
        yield from _chosen_entries(models, inner, item_path, depth + 2)


def _chosen_entries(models: Mapping[str, type[BaseModel]], data: Any, path: Path, depth: int) -> Iterator[FormEntry]:
    kind = data.get("kind", "") if isinstance(data, Mapping) else ""
    model = models.get(kind) or (next(iter(models.values())) if len(models) == 1 else None)
    if model is not None:
        entries = _model_entries(model, data, path, depth)
        yield from (entry for entry in entries if entry.path != (*path, "kind") or len(models) == 1)


def _item_title(name: str, data: Any) -> str:
    parts = [str(data[key]) for key in ("kind", "name", "address", "port") if isinstance(data, Mapping) and key in data]
    return " ".join(parts) or f"new item of {name}"


def _unwrap(annotation: Any) -> Any:
    """An annotation without its metadata and without `| None`."""
    while True:
        if get_origin(annotation) is Annotated:
            annotation = get_args(annotation)[0]
        elif get_origin(annotation) in (Union, types.UnionType):
            inner = [part for part in get_args(annotation) if part is not type(None)]
            if len(inner) > 1:
                return annotation
            annotation = inner[0]
        else:
            return annotation


def _item_of(annotation: Any) -> Any:
    """The item type of a list of models; None for anything else."""
    if get_origin(annotation) is tuple:
        inner = get_args(annotation)[0]
        return inner if _models_of(_unwrap(inner)) else None
    return None


def _models_of(annotation: Any) -> dict[str, type[BaseModel]]:
    """The possible models of a value by kind ("" for a model without a kind)."""
    annotation = _unwrap(annotation)
    inner = get_args(annotation) if get_origin(annotation) in (Union, types.UnionType) else (annotation,)
    models = [_unwrap(part) for part in inner]
    if not all(isinstance(model, type) and issubclass(model, BaseModel) for model in models):
        return {}
    return {_kind_of(model): model for model in models}


def _kind_of(model: type[BaseModel]) -> str:
    info = model.model_fields.get("kind")
    kinds = get_args(_unwrap(info.annotation)) if info is not None else ()
    return str(kinds[0]) if kinds else ""


def _type_of(annotation: Any) -> tuple[EntryType, tuple[str, ...]]:
    if get_origin(annotation) is Literal:
        choices = get_args(annotation)
        if all(isinstance(choice, bool) for choice in choices):
            return "flag", ()
        return "choice", tuple(str(choice) for choice in choices)
    if annotation is bool:
        return "flag", ()
    if annotation in (int, float):
        return "number", ()
    if annotation is str or not isinstance(annotation, type) or get_origin(annotation) is not None:
        return ("text", ()) if annotation is str else ("data", ())
    return "text", ()


def _listed_choices(allowed: str) -> tuple[str, ...]:
    """The values in a description such as "one of a, b"."""
    return tuple(choice.strip().strip('"') for choice in allowed.removeprefix(_ONE_OF).split(","))


def _default(info: FieldInfo, earlier_fields: dict[str, Any]) -> Any:
    """A field's default, which may depend on the fields before it; None if they are not complete yet."""
    try:
        return info.get_default(call_default_factory=True, validated_data=earlier_fields)
    except (KeyError, TypeError):
        # A field that the default depends on is missing or incomplete.
        return None


def _default_text(default: Any) -> str:
    if isinstance(default, bool):
        return "yes" if default else "no"
    if isinstance(default, tuple):
        return f"[{', '.join(map(str, default))}]" if default else ""
    return "" if default is None or isinstance(default, BaseModel | Mapping) else str(default)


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
        return text == "yes"
    return _parse_yaml(text, entry.path) if entry.type in ("number", "data") else text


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
    annotation = _unwrap(info.annotation)
    item = _item_of(annotation)
    if item is not None and isinstance(data, list):
        return [_ordered_model(_models_of(item), inner) for inner in data]
    return _ordered_model(_models_of(annotation), data)


def _ordered_model(models: Mapping[str, type[BaseModel]], data: Any) -> Any:
    if not models or not isinstance(data, Mapping):
        return data
    model = models.get(str(data.get("kind", ""))) or next(iter(models.values()))
    return _in_order(model, data)
