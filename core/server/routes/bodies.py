"""The bodies of requests that several routes share."""

from __future__ import annotations

import base64
from dataclasses import replace
from typing import Annotated, Any

from pydantic import BaseModel, ConfigDict, Field, PlainValidator, WithJsonSchema

from core.api.home.orders import Order
from core.model.attachments.paths import Attachment
from core.model.base import Boolean, Integer, invalid_value
from core.server.tasks.documents import Upload


def _decoded(text: Any) -> bytes:
    """Decode base64, ignoring the line breaks that the program `base64` inserts."""
    try:
        return base64.b64decode(text.replace("\r", "").replace("\n", ""), validate=True)
    except (AttributeError, ValueError):
        raise invalid_value("a text in base64, as the program `base64` writes it") from None


Content = Annotated[bytes, PlainValidator(_decoded), WithJsonSchema({"type": "string", "format": "byte"})]
Word = Annotated[str, Field(max_length=1100)]
Words = Annotated[tuple[Word, ...], Field(max_length=1000)]
Count = Annotated[Integer, Field(ge=0, le=10_000)]
Passphrase = Annotated[str, Field(min_length=1, max_length=1000, repr=False)]

Secrets = Annotated[
    dict[Word, Content], Field(repr=False, description='The content of each, by "file:PATH" or "env:VARIABLE".')
]


class Body(BaseModel):
    """A misspelt field is refused, because ignoring it would do something else than was asked for."""

    model_config = ConfigDict(extra="forbid", frozen=True)


class AttachedPath(Body):
    """The files at a path of a document, by their names below it; the name "" is the path itself."""

    files: dict[Word, Content] = {}
    trouble: Word = ""
    fix: Word = ""


class Document(Body):
    """A document in YAML, with the manifests and charts that it names by their paths, and with its secrets."""

    text: str
    file: Word = Field("document", description="Its name in messages.")
    attachments: dict[Word, AttachedPath] = {}
    secrets: Secrets = {}
    keep_counts: Boolean = Field(True, description="A count that this document has not changed stays as it was scaled.")

    def upload(self, environment: str) -> Upload:
        attachments = {
            path: Attachment(tuple(attached.files.items()), attached.trouble, attached.fix)
            for path, attached in self.attachments.items()
        }
        return Upload(environment, self.text, self.file, attachments, self.secrets, self.keep_counts)


class Acceptance(Body):
    """What a task may lose for good; by default nothing."""

    accept_losses: Words = Field((), description="The names of losses, as the plan lists them.")

    def applied_to(self, order: Order) -> Order:
        return replace(order, accepted=self.accept_losses)
