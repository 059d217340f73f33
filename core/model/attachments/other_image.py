"""Gives an application of a stored document another image. Pure functions."""

from __future__ import annotations

from contextlib import suppress
from typing import Literal

from pydantic import TypeAdapter, ValidationError

from core.model.attachments.images import key_of
from core.model.attachments.pinning import with_digests
from core.model.base import Path
from core.model.catalogue.applications import with_application
from core.model.document import dump, parse
from core.model.environment import Environment
from core.model.parsing.editing import with_field
from core.model.schema.container import Application
from core.model.schema.image_reference import ImageReference, Loadable
from core.support.errors import Refusal, UnknownName
from core.support.spelling import name_advice

Field = Literal["image", "load"]

_TYPES: dict[Field, TypeAdapter[str]] = {"image": TypeAdapter(ImageReference), "load": TypeAdapter(Loadable)}
_SOURCES = {"image", "build", "load"}


def find_application(declared: Environment, place: str) -> tuple[Path, str, Application]:
    """The path, component and application at "COMPONENT/APPLICATION", or the only one at "COMPONENT"."""
    every = {f"{part.name}/{each.name}": (path, part.name, each) for path, part, each in declared.applications()}
    matching = [name for name in every if place in (name, name.partition("/")[0])]
    if not matching:
        raise UnknownName(f"{declared.name} has no application {place}", fix=name_advice(place, [*every], "it has"))
    if matching[1:]:
        raise Refusal(f"{place} has several applications", fix=f"name one: {', '.join(matching)}")
    return every[matching[0]]


def with_image(text: str, place: str, field: Field, value: str) -> str:
    """The document in which that application has this `image` or `load`, which is then read anew.

    Raises:
        Refusal: there is no such application, or the value is not valid.
    """
    _require_valid(field, value)
    declared = parse(text)
    unread = {key: digest for key, digest in declared.attachments.items() if field != "load" or key != key_of(value)}
    text = with_digests(text, declared, unread)
    path, component, application = find_application(declared, place)
    others = {name: getattr(application, name) for name in application.model_fields_set - _SOURCES}
    if application.model_fields_set & _SOURCES <= {field}:
        with suppress(Refusal):
            return with_field(text, (*path, field), value)
    return dump(with_application(parse(text), component, Application(**others, **{field: value})))


def _require_valid(field: Field, value: str) -> None:
    try:
        _TYPES[field].validate_python(value)
    except ValidationError as error:
        raise Refusal(f"`{value}` is not valid", fix=f"use {error.errors()[0]['msg']}") from None
