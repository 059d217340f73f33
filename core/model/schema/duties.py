"""The models of what machines do by themselves: they order certificates, send alerts and write backups."""

from __future__ import annotations

import re
from typing import Annotated, Self
from urllib.parse import urlsplit

from pydantic import AfterValidator, Field, model_validator

from core.model.base import Declared, invalid_value
from core.model.schema.api_server import IssuerUrl
from core.model.schema.secret import ALLOWED, SecretReference
from core.model.schema.strings import FilePath, Line, MirrorUrl
from core.support.chat_formats import FORMATS, Format
from core.support.cron import parse_schedule

LETS_ENCRYPT = "https://acme-v02.api.letsencrypt.org/directory"
_CRON = "cron's five fields in UTC, such as `0 3 * * *`"
_BUCKET = "`s3://BUCKET/FOLDER`, with names of letters, digits, `.`, `_` and `-`"
_ENDPOINT = "a URL without a path, such as https://s3.example.org"


class ExternalAccount(Declared):
    """The customer's account at an authority that requires external account binding (RFC 8555, 7.3.4)."""

    key_id: Line = Field(description="the key identifier that the authority has issued")
    key: SecretReference = Field(description=ALLOWED)


class Acme(Declared):
    """An ACME authority, whose terms of service the document's author accepts.

    `ca` is the path of a PEM file on the operator's computer.
    """

    email: str = Field(pattern=r"^[!-?A-~]+@[A-Za-z0-9.-]+$", max_length=254, description="an email address")
    directory: IssuerUrl = LETS_ENCRYPT
    ca: FilePath | None = Field(None, description="the path of a PEM file with the directory's certificate authority")
    external_account: ExternalAccount | None = Field(None, description="a mapping with key_id, key")


class Alerts(Declared):
    """Where the machines themselves report. Each secret is a URL, since whoever knows it can post there."""

    webhook: SecretReference | None = Field(None, description=ALLOWED)
    format: Format | None = Field(None, description=f"one of {', '.join(FORMATS)}")
    heartbeat: SecretReference | None = Field(None, description=ALLOWED)

    @model_validator(mode="after")
    def _has_receiver(self) -> Self:
        if not (self.webhook or self.heartbeat):
            raise invalid_value("a mapping with webhook, heartbeat or both")
        if self.format and not self.webhook:
            raise invalid_value("a format only beside a `webhook`")
        return self


def _bucket(text: str) -> str:
    """Other characters would mean something else in restic's URL."""
    if not re.fullmatch(r"s3://[A-Za-z0-9][\w.-]{1,254}(/(?!\.\.?(/|$))[\w.-]+)*/?", text, re.ASCII):
        raise invalid_value(_BUCKET)
    return text.rstrip("/")


def _endpoint(text: str) -> str:
    """restic would take a path for the bucket."""
    url = urlsplit(text)
    if text.rstrip("/") != f"{url.scheme}://{url.netloc}" or not url.hostname:
        raise invalid_value(_ENDPOINT)
    return text.rstrip("/")


def _schedule(text: str) -> str:
    try:
        parse_schedule(text)
    except ValueError as error:
        raise invalid_value(f"{_CRON}: {error}") from None
    return text


BucketUrl = Annotated[Line, AfterValidator(_bucket)]
Endpoint = Annotated[MirrorUrl, AfterValidator(_endpoint)]
Cron = Annotated[Line, AfterValidator(_schedule)]


class Backups(Declared):
    """The machines get the store's credentials; the passphrase stays with the operator.

    `ca` is the path of a PEM file on the operator's computer.
    """

    bucket: BucketUrl = Field(description=_BUCKET)
    endpoint: Endpoint | None = Field(None, description=_ENDPOINT)
    region: str | None = Field(None, pattern=r"^[A-Za-z0-9_-]{1,63}$", description="a name such as `eu-central-1`")
    ca: FilePath | None = Field(None, description="the path of a PEM file with the store's certificate authority")
    access_key_id: SecretReference = Field(description=ALLOWED)
    secret_access_key: SecretReference = Field(description=ALLOWED)
    passphrase: SecretReference = Field(description=ALLOWED)
    schedule: Cron = Field("0 3 * * *", description=_CRON)
    keep: int = Field(14, ge=1, le=1000, description="a number from 1 to 1000")
    days: int = Field(60, ge=1, le=3650, description="a number from 1 to 3650")
    rehearse: Cron | None = Field(None, description=_CRON)

    @property
    def store_url(self) -> str:
        """The endpoint, or else Amazon's."""
        return self.endpoint or f"https://s3.{self.region or 'us-east-1'}.amazonaws.com"

    @model_validator(mode="after")
    def _keeps_passphrase_apart(self) -> Self:
        if self.passphrase in (self.access_key_id, self.secret_access_key):
            raise invalid_value("a passphrase of its own: the machines get the store's credentials")
        return self
