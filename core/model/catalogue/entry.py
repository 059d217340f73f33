"""Catalogue entries: predefined applications and their parameters."""

from __future__ import annotations

from typing import Any, Literal

from pydantic import Field, model_validator

from core.model.base import Boolean, Declared, Integer, invalid_value
from core.model.catalogue.template import Values, fill_template
from core.model.schema.container import ParameterValue
from core.model.schema.container_port import PortNumber
from core.model.schema.image_reference import ImageReference
from core.model.schema.strings import DnsLabel, Line

ParameterKind = Literal["text", "number", "flag", "choice", "secret", "application"]
ParameterName = DnsLabel

_DATABASES = "databases"


class EntryFailed(Exception):
    """An entry failed to describe its container; the message contains the reason."""


class Parameter(Declared):
    """A parameter of an application.

    A parameter without a `default` is required, except for a secret, which is generated. `pattern` is a regular
    expression for the whole text, `least` and `most` are the limits of a number. The value of kind `application` refers
    to another application with the entry `entry`: `component/application`, or its name in the same component.
    """

    kind: ParameterKind = Field("text", description="one of text, number, flag, choice, secret, application")
    title: Line = Field(description="a few words")
    help: Line = Field(description="what the value is for, and which are allowed")
    default: ParameterValue | None = Field(None, description="the value where none is given")
    pattern: str | None = Field(None, description="a regular expression")
    choices: tuple[str, ...] = Field((), description="a list of texts")
    least: Integer = Field(0, description="a whole number")
    most: Integer = Field(2**31, description="a whole number")
    entry: DnsLabel | None = None

    @model_validator(mode="after")
    def _check_choices(self) -> Parameter:
        if self.kind == "choice" and not self.choices:
            raise invalid_value("a choice with its `choices`")
        return self

    @property
    def required(self) -> bool:
        """Whether the parameter must be set."""
        return self.default is None and self.kind != "secret"


class Report(Declared):
    """A message for the user once the application runs: `text` with `{address}`, for each endpoint of the port."""

    port: PortNumber
    text: Line = Field("{address}", description="a text with `{address}`")


class BundledPod(Declared):
    """A pod of an entry with several pods; its name is appended to that of the whole."""

    name: DnsLabel
    replicas: Integer = Field(1, ge=0, le=10000, description="a whole number from 0 to 10000")
    labels: dict[str, str] = Field(default_factory=dict, description="a mapping of label to text")
    entry: DnsLabel
    parameters: dict[ParameterName, ParameterValue] = Field(
        default_factory=dict, description="a mapping of the entry's parameters to their values"
    )


class Entry(Declared):
    """A catalogue entry.

    `image` is pinned by tag. `predecessor` is the image of the original suite if it is no longer maintained, and `note`
    describes its replacement. `application` contains the fields of an application except for name, image and
    catalogue; `${PARAMETER}` is replaced by a parameter's value. An entry with `pods` has no `application`.
    An application that was deployed with one of the `former_images` keeps it.
    `without_login` says that everybody who can connect has full access.
    """

    id: DnsLabel
    title: Line = Field(description="the name that people know it by")
    category: Line = Field(description="one word or two, such as Databases")
    tags: tuple[Line, ...] = Field(description="a list of words")
    description: Line = Field(description="one sentence")
    licence: Line = Field(description="the licence of what is in the image")
    image: ImageReference = Field("", description="an image reference, such as nginx:1.29")
    former_images: tuple[ImageReference, ...] = Field((), description="a list of its earlier images, oldest first")
    predecessor: Line | None = Field(None, description="the image that it takes the place of")
    note: Line | None = Field(None, description="one sentence")
    parameters: dict[ParameterName, Parameter] = Field(
        default_factory=dict, description="a mapping of name to parameter"
    )
    application: dict[str, Any] = Field(default_factory=dict, description="the fields of an application")
    reports: tuple[Report, ...] = Field((), description="a list of `{port: PORT, text: TEXT}`")
    pods: tuple[BundledPod, ...] = Field((), description="a list of pods")
    without_login: Boolean = Field(False, description="true or false")
    listed: Boolean = Field(True, description="true or false")

    def template(self, values: Values) -> dict[str, Any]:
        """The fields of an application for these parameter values, which must be complete.

        Raises:
            EntryFailed: the entry is a program, and it failed.
        """
        fields: dict[str, Any] = fill_template(self.application, values)
        return fields

    @property
    def takes_host(self) -> bool:
        """Whether it has the placeholders of `host_values`."""
        return {"host", "scheme"} <= self.parameters.keys()

    @property
    def is_internal(self) -> bool:
        """Whether its `scope` is `internal` by default."""
        return self.without_login or self.category.lower() == _DATABASES

    @property
    def required_entries(self) -> dict[str, str]:
        """The entries of the other applications that this one requires, by parameter."""
        return {
            name: parameter.entry
            for name, parameter in self.parameters.items()
            if parameter.entry and parameter.required
        }
