"""The field `backups` of a proposed document, from the answers and from the variables of the AWS command line."""

from __future__ import annotations

import asyncio
import os
import secrets
from typing import Any

from pydantic import TypeAdapter, ValidationError

from core.api.home.init import Inquiry
from core.backend.init.interview import Interview
from core.backend.init.logins import portable_path
from core.environment.backups.scheduled.folder import other_region
from core.model.parsing.yaml_writer import to_inline_yaml
from core.model.schema.duties import Backups, BucketUrl, Endpoint
from core.store.home import expand_path
from core.store.keys import write_private
from core.store.secrets import read_secret
from core.support.errors import Refusal, Trouble

_VARIABLES = {
    "endpoint": ("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"),
    "region": ("AWS_REGION", "AWS_DEFAULT_REGION"),
    "ca": ("AWS_CA_BUNDLE",),
}
_CREDENTIALS = {"access_key_id": "AWS_ACCESS_KEY_ID", "secret_access_key": "AWS_SECRET_ACCESS_KEY"}
_WHY = "With s3://BUCKET/FOLDER, the machines save all data there every night. Leave it empty for no such backups."


async def backup_settings(interview: Interview) -> dict[str, str]:
    """The settings below `backups` that the request lacks, by their dotted paths; none without a bucket."""
    if not (bucket := await _bucket(interview)):
        return {}
    declared = {path.split(".")[1] for path in interview.request.settings if path.startswith("backups.")}
    fields: dict[str, object] = {"bucket": bucket, **_from_variables()}
    if "endpoint" not in declared | fields.keys():
        fields["endpoint"] = await _ask_endpoint(interview)
    fields |= {name: {"env": variable} for name, variable in _CREDENTIALS.items()}
    if "passphrase" not in declared:
        fields["passphrase"] = {"file": portable_path(await _passphrase_file(interview))}
    return {
        f"backups.{name}": to_inline_yaml(value) for name, value in fields.items() if value and name not in declared
    }


async def found_region(interview: Interview, backups: Backups) -> str:
    """The bucket's region if it is not the proposed one; "" if the user has set one, or the store cannot be asked."""
    if "backups.region" in interview.request.settings:
        return ""
    try:
        return await asyncio.to_thread(other_region, backups)
    except Trouble as trouble:
        interview.tell("backups", f"the bucket's region was not checked: {trouble.what}")
        return ""


def prepare_backups(interview: Interview, backups: Backups) -> None:
    """Create a missing passphrase file, unless it was only named by a setting, and say what the backups need."""
    file = backups.passphrase.file
    is_setting = any(path.startswith("backups.passphrase") for path in interview.request.settings)
    if file and not is_setting and not expand_path(file).exists():
        write_private(expand_path(file), f"{secrets.token_urlsafe(32)}\n".encode())
        interview.tell("backups", f"{file} has a new passphrase")
    interview.tell("backups", f"the machines write them to {backups.bucket} at {backups.store_url}")
    text = "keep a copy of the passphrase away from this computer: without it, no backup can be restored"
    interview.tell("backups", text, "warning")
    for secret in (backups.access_key_id, backups.secret_access_key, backups.passphrase):
        try:
            read_secret(secret)
        except Refusal as refusal:
            interview.tell("backups", f"{refusal.what}; the deployment needs it", "warning")


def check_bucket(text: str) -> str:
    """What is wrong with a bucket's URL, "" if nothing."""
    return "" if _is_valid(BucketUrl, text) else "write s3://BUCKET/FOLDER"


async def _bucket(interview: Interview) -> str:
    if (bucket := interview.request.settings.get("backups.bucket", interview.request.backups)) is not None:
        return bucket
    return await interview.answer(Inquiry("Bucket for backups", (_WHY,), default="", check=check_bucket))


def _from_variables() -> dict[str, str]:
    """A later name is used only if the earlier ones are not set."""
    values = {name: next(filter(None, map(os.environ.get, names)), "") for name, names in _VARIABLES.items()}
    return {name: portable_path(value) if name == "ca" else value for name, value in values.items() if value}


async def _ask_endpoint(interview: Interview) -> str:
    def check(text: str) -> str:
        return "" if _is_valid(Endpoint, text) else "write a URL like https://s3.example.org"

    explanation = "The URL of the S3 store, such as https://s3.example.org. Leave it empty for Amazon's."
    return await interview.answer(Inquiry("Address of the store", (explanation,), default="", check=check))


async def _passphrase_file(interview: Interview) -> str:
    explanation = "The file with the passphrase of the backups. If it does not exist, it gets a new one."
    suggested = f"~/{interview.request.environment}.passphrase" if interview.can_ask else None
    inquiry = Inquiry("Passphrase file", (explanation,), default=suggested)
    return interview.request.passphrase_file or await interview.answer(inquiry, "--passphrase-file")


def _is_valid(kind: Any, text: str) -> bool:
    try:
        TypeAdapter(kind).validate_python(text)
    except ValidationError:
        return False
    return True
