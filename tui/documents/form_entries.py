"""The lines of a form, from the models of a document."""

from __future__ import annotations

import types
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Annotated, Any, Literal, Union, get_args, get_origin

from pydantic import BaseModel
from pydantic.fields import FieldInfo

from core.model.base import Path
from core.model.field_help import field_help
from core.model.schema.machine_settings import Instance
from core.model.schema.providers import OpenStack

REQUIRED = "required"
"""The placeholder of an empty required field."""

FLAGS = ("true", "false")
"""The choices of a flag, as documents and messages spell them."""

_ONE_OF = "one of "

_OFFERED = frozenset({"flavor", "image", "key_pair", "availability_zone", "network", "external_network"})
"""The fields of a provider or server for which the cloud offers choices."""

EntryType = Literal["group", "list", "text", "number", "flag", "choice", "data"]


@dataclass(frozen=True, slots=True)
class FormEntry:
    """A line of the form: a value to type or choose, or the heading of a group or list.

    The `choices` of a list are the possible kinds of items, empty if there is only one kind. `item` is True for the
    heading of a list item, which can be removed. `cloud_field` is the field name to query a cloud for, "" if the
    cloud has no choices. `help` says what the field is for, `allowed` and `example` what can be typed.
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
    allowed: str = ""
    example: str = ""
    kind_help: tuple[str, ...] = ()
    """The help text for each kind of item that a list can have."""

    @property
    def is_typed(self) -> bool:
        """Whether the value is typed rather than chosen."""
        return self.type in ("text", "number", "data")


def model_entries(model: type[BaseModel], data: Any, path: Path, depth: int) -> Iterator[FormEntry]:
    """The lines for the fields of a model, with those of the items that `data` has."""
    earlier_fields: dict[str, Any] = {}
    for name, info in model.model_fields.items():
        inner = data.get(name) if isinstance(data, Mapping) else None
        default = None if info.is_required() else _default(info, earlier_fields)
        earlier_fields[name] = default if inner is None else inner
        placeholder = REQUIRED if info.is_required() else _default_text(default)
        cloud_field = name if model in (OpenStack, Instance) and name in _OFFERED else ""
        meaning, example = field_help(model, name).meaning, field_help(model, name).example
        entry = FormEntry((*path, name), name, "group", depth, meaning, cloud_field=cloud_field, example=example)
        yield from _field_entries(entry, info, inner, placeholder)


def _field_entries(entry: FormEntry, info: FieldInfo, data: Any, default: str) -> Iterator[FormEntry]:
    annotation = unwrap(info.annotation)
    if item := item_of(annotation):
        yield from _list_entries(entry, models_of(item), data)
    elif models := models_of(annotation):
        yield entry
        if len(models) > 1:
            yield FormEntry((*entry.path, "kind"), "kind", "choice", entry.depth + 1, entry.help, tuple(models))
        yield from _chosen_entries(models, data, entry.path, entry.depth + 1)
    else:
        allowed = info.description or _type_description(info.annotation)
        entry_type, choices = _type_of(annotation)
        if entry_type == "text" and allowed.startswith(_ONE_OF):
            entry_type, choices = "choice", _listed_choices(allowed)
        if entry.title != "kind" or len(choices) > 1:
            yield replace(entry, type=entry_type, choices=choices, default=default, allowed=allowed)


def _type_description(annotation: Any) -> str:
    """The description in the type of an optional field."""
    metadata = (item for part in get_args(annotation) for item in getattr(part, "__metadata__", ()))
    return next((item.description for item in metadata if getattr(item, "description", None)), "")


def _list_entries(entry: FormEntry, models: Mapping[str, type[BaseModel]], data: Any) -> Iterator[FormEntry]:
    items = data if isinstance(data, list) else []
    kinds = {kind: field_help(model, "kind").meaning for kind, model in models.items() if kind}
    yield replace(
        entry, type="list", choices=tuple(kinds), kind_help=tuple(kinds.values()), default="" if items else "none"
    )
    for number, inner in enumerate(items):
        path, kind = (*entry.path, number), str(inner.get("kind")) if isinstance(inner, Mapping) else ""
        yield FormEntry(
            path, _item_title(entry.title, inner), "group", entry.depth + 1, kinds.get(kind, entry.help), item=True
        )
        yield from _chosen_entries(models, inner, path, entry.depth + 2)


def _chosen_entries(models: Mapping[str, type[BaseModel]], data: Any, path: Path, depth: int) -> Iterator[FormEntry]:
    kind = data.get("kind", "") if isinstance(data, Mapping) else ""
    model = models.get(kind) or (next(iter(models.values())) if len(models) == 1 else None)
    if model is not None:
        entries = model_entries(model, data, path, depth)
        yield from (entry for entry in entries if entry.path != (*path, "kind") or len(models) == 1)


def _item_title(name: str, data: Any) -> str:
    keys = ("kind", "name", "address", "port", "path")
    parts = [str(data[key]) for key in keys if isinstance(data, Mapping) and key in data]
    return " ".join(parts) or f"new item of {name}"


def unwrap(annotation: Any) -> Any:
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


def item_of(annotation: Any) -> Any:
    """The item type of a list of models; None for anything else."""
    if get_origin(annotation) is tuple:
        inner = get_args(annotation)[0]
        return inner if models_of(unwrap(inner)) else None
    return None


def models_of(annotation: Any) -> dict[str, type[BaseModel]]:
    """The possible models of a value by kind ("" for a model without a kind)."""
    annotation = unwrap(annotation)
    inner = get_args(annotation) if get_origin(annotation) in (Union, types.UnionType) else (annotation,)
    models = [unwrap(part) for part in inner]
    if not all(isinstance(model, type) and issubclass(model, BaseModel) for model in models):
        return {}
    return {_kind_of(model): model for model in models}


def _kind_of(model: type[BaseModel]) -> str:
    info = model.model_fields.get("kind")
    kinds = get_args(unwrap(info.annotation)) if info is not None else ()
    return str(kinds[0]) if kinds else ""


def _type_of(annotation: Any) -> tuple[EntryType, tuple[str, ...]]:
    if get_origin(annotation) is Literal:
        choices = get_args(annotation)
        if all(isinstance(choice, bool) for choice in choices):
            return "flag", FLAGS
        return "choice", tuple(str(choice) for choice in choices)
    if annotation is bool:
        return "flag", FLAGS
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
        return str(default).lower()
    if isinstance(default, tuple):
        return f"[{', '.join(map(str, default))}]" if default else ""
    return "" if default is None or isinstance(default, BaseModel | Mapping) else str(default)
