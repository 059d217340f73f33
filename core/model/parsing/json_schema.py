"""The JSON Schema of a model, for editors: it accepts every valid document, and finds the mistakes of single fields."""

from __future__ import annotations

from typing import Any

from pydantic import BaseModel
from pydantic.json_schema import GenerateJsonSchema, JsonSchemaValue
from pydantic_core import core_schema

_DRAFT = "http://json-schema.org/draft-07/schema#"
"""The newest draft that all usual editors read."""


def json_schema(model: type[BaseModel], title: str) -> dict[str, Any]:
    """The schema, with each field's description and default."""
    schema = model.model_json_schema(ref_template="#/definitions/{model}", schema_generator=_ForEditors)
    definitions = schema.pop("$defs")
    return {"$schema": _DRAFT, **schema, "title": title, "definitions": definitions}


class _ForEditors(GenerateJsonSchema):
    def field_title_should_be_set(self, schema: Any) -> bool:
        return False

    def model_schema(self, schema: core_schema.ModelSchema) -> JsonSchemaValue:
        """Without the docstring, which is written for programmers; the field that has the model describes it."""
        return {key: value for key, value in super().model_schema(schema).items() if key != "description"}

    def dict_schema(self, schema: core_schema.DictSchema) -> JsonSchemaValue:
        """pydantic's `patternProperties` lets every key pass that does not match."""
        mapping = super().dict_schema(schema)
        return {**mapping, "additionalProperties": False} if "patternProperties" in mapping else mapping

    def tagged_union_schema(self, schema: core_schema.TaggedUnionSchema) -> JsonSchemaValue:
        """`kind` chooses the member, so that an editor reports the mistakes of that one and not of all."""
        members = {tag: self.generate_inner(choice) for tag, choice in schema["choices"].items()}
        kinds = {tag: member for tag, member in members.items() if self._has_kind(member)}
        others = [member for tag, member in members.items() if tag not in kinds]
        choices = [*others, _by_kind(kinds)] if kinds else others
        return choices[0] if len(choices) == 1 else {"anyOf": choices}

    def _has_kind(self, member: JsonSchemaValue) -> bool:
        return "kind" in self.resolve_ref_schema(member).get("properties", {})


def _by_kind(members: dict[Any, JsonSchemaValue]) -> JsonSchemaValue:
    cases = [
        {"if": {"properties": {"kind": {"const": kind}}, "required": ["kind"]}, "then": member}
        for kind, member in members.items()
    ]
    return {"type": "object", "required": ["kind"], "properties": {"kind": {"enum": list(members)}}, "allOf": cases}
