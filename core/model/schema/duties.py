"""The models of what machines do by themselves: they order certificates, send alerts and write backups."""

from __future__ import annotations

from typing import Self

from pydantic import Field, model_validator

from core.model.base import Declared, invalid_value
from core.model.schema.api_server import IssuerUrl
from core.model.schema.secret import ALLOWED, SecretReference
from core.model.schema.strings import FilePath, Line
from core.support.chat_formats import FORMATS, Format

LETS_ENCRYPT = "https://acme-v02.api.letsencrypt.org/directory"
_CRON = "cron's five fields in UTC, such as `0 3 * * *`"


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


class Backups(Declared):
    """The machines get the store's credentials; the passphrase stays with the operator.

    `ca` is the path of a PEM file on the operator's computer.
    """

    bucket: Line = Field(description="s3://BUCKET/FOLDER")
    endpoint: Line | None = Field(None, description="the URL of a store other than Amazon's")
    region: Line | None = Field(None, description="the store's region")
    ca: FilePath | None = Field(None, description="the path of a PEM file with the store's certificate authority")
    access_key_id: SecretReference = Field(description=ALLOWED)
    secret_access_key: SecretReference = Field(description=ALLOWED)
    passphrase: SecretReference = Field(description=ALLOWED)
    schedule: Line = Field("0 3 * * *", description=_CRON)
    keep: int = Field(14, ge=1, le=1000, description="a number from 1 to 1000")
    days: int = Field(60, ge=1, le=3650, description="a number from 1 to 3650")
    rehearse: Line | None = Field(None, description=_CRON)
