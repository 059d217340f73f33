"""Secrets and certificates that a document refers to, read before anything is created."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial

from pydantic import BaseModel

from core.cluster.spec.trusted_authorities import read_authorities
from core.model.base import BaseComponent, own_fields
from core.model.environment import Environment
from core.model.schema.api_server import Oidc
from core.model.schema.container import Application
from core.model.schema.container_settings import MAX_FILE_BYTES
from core.model.schema.duties import Acme, Alerts, Backups
from core.model.schema.env_values import SecretValue
from core.model.schema.machine_settings import FileSecret
from core.model.schema.registry import Registry
from core.model.schema.secret import SecretReference
from core.store.secrets import read_secret, read_secret_bytes, read_secret_url
from core.support.errors import Refusal


def refuse_unreadable(environment: Environment, skipped: tuple[type, ...] = ()) -> None:
    """Read every referenced file and variable, which a run would need later, except in parts of `skipped` types.

    Raises:
        Refusal: with every file and variable that cannot be used.
    """
    problems: dict[str, None] = {}
    readers = list(_readers(environment, skipped))
    readers += (partial(_refuse_large_files, application) for _, _, application in environment.applications())
    for read in readers:
        try:
            read()
        except Refusal as refusal:
            problems[str(refusal)] = None
    if problems:
        raise Refusal("; ".join(problems), where=environment.name)


def _readers(part: object, skipped: tuple[type, ...]) -> Iterator[Callable[[], object]]:
    """A reader for each secret and each certificate that a part of a document refers to."""
    if isinstance(part, skipped):
        return
    if isinstance(part, FileSecret):
        yield lambda: read_secret_bytes(part)
    elif isinstance(part, SecretReference):
        yield lambda: read_secret(part)
    elif isinstance(part, Alerts):
        yield from (partial(read_secret_url, url) for url in (part.webhook, part.heartbeat) if url)
    elif isinstance(part, BaseModel):
        if isinstance(part, BaseComponent):
            yield from _readers([SecretValue.model_validate(fields) for _, fields in part.references()], skipped)
        if isinstance(part, Registry) and (file := part.ca):
            yield lambda: read_authorities(file)
        if isinstance(part, Oidc | Acme) and (authority := part.ca):
            yield lambda: read_authorities(authority, "the issuer")
        if isinstance(part, Backups) and part.ca:
            yield partial(read_authorities, part.ca, "the store")
        for name in own_fields(part):
            yield from _readers(getattr(part, name), skipped)
    elif isinstance(part, dict | list | tuple):
        for value in part.values() if isinstance(part, dict) else part:
            yield from _readers(value, skipped)


def _refuse_large_files(application: Application) -> None:
    if (size := sum(len(read_secret_bytes(secret)) for secret in application.secret_files.values())) > MAX_FILE_BYTES:
        what = f"the secret files of {application.name} have {size:,} bytes"
        raise Refusal(what, fix="use at most 1 MiB together")
