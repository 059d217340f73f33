"""Checks a document that a client has sent, and stores the secrets that came with it. All functions here block."""

from __future__ import annotations

import hashlib
from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial

from core.agent.common.quantities import size_text
from core.api.team.errors import TooLarge
from core.backend.documents.submitted import CheckedDocument, check_document
from core.model.attachments.paths import Attachments
from core.model.catalogue.expansion import LISTING
from core.model.contradiction import Contradiction
from core.model.document import dump, parse
from core.model.needs import needs, secret_names
from core.model.problem import DocumentError
from core.model.schema.declaration import Declaration
from core.server import limits
from core.server.access.callers import Caller
from core.server.service import Service
from core.server.tasks.counts import keep_counts
from core.store.documents import parse_stored
from core.support.errors import Trouble


@dataclass(frozen=True, slots=True)
class Upload:
    """A document with its files and secrets. `keeps_counts` preserves scaled counts when a file is applied again."""

    environment: str
    text: str
    file: str
    attachments: Attachments
    secrets: Mapping[str, bytes] = field(repr=False)
    keeps_counts: bool = True


@dataclass(frozen=True, slots=True)
class Received:
    """A valid document. `text` is the text to save, and `source` its digest before scaled counts were put back."""

    checked: CheckedDocument
    text: str
    source: str
    warnings: tuple[str, ...] = ()


def check_upload(service: Service, upload: Upload, *, with_secrets: bool = True) -> Received:
    """Validate a document without storing it. Raises `DocumentError`, also for violations of its confinement."""
    parse(upload.text, upload.file, extra_check=partial(_contradictions, service, upload, with_secrets))
    checked = _checked(service, upload)
    received = Received(checked, upload.text, source_of(checked.text))
    return _with_counts(service, upload, received) if upload.keeps_counts else received


def _checked(service: Service, upload: Upload) -> CheckedDocument:
    try:
        return check_document(service.store, upload.text, upload.file, upload.attachments)
    except DocumentError as error:
        own = "the server's: an administrator copies your own entries to `catalogue/` beside its settings"
        problems = [replace(problem, allowed=problem.allowed.replace(LISTING, own)) for problem in error.problems]
        raise DocumentError(problems) from None


def source_of(text: str | None) -> str:
    return hashlib.sha256(text.encode()).hexdigest() if text else ""


def _contradictions(
    service: Service, upload: Upload, with_secrets: bool, document: Declaration
) -> Iterator[Contradiction]:
    confinement = service.confinement(upload.environment)
    yield from confinement.contradictions(document)
    present = {*upload.secrets, *_stored_names(service, upload.environment)}
    for need in needs(document) if with_secrets else ():
        if need.secret and need.secret not in present and not confinement.is_granted(need.kind, need.name):
            allowed = "a file or variable that this computer can read and send, or one that the server has"
            yield Contradiction(need.field, f'"{need.name}", which was never sent to the server', allowed)


def _stored_names(service: Service, environment: str) -> list[str]:
    record = service.store.environments.get(environment)
    return [secret.name for secret in service.state.secrets.names(record.id)] if record else []


def _with_counts(service: Service, upload: Upload, received: Received) -> Received:
    record = service.store.environments.get(upload.environment)
    if record is None or record.document is None:
        return received
    try:
        deployed = parse_stored(record.document, record.name)
    except Trouble:
        # A document of another version, which this one is to replace.
        return received
    kept, warnings = keep_counts(service.store, deployed, received.checked.environment)
    if not warnings:
        return received
    text = dump(kept)
    checked = check_document(service.store, text, upload.file, upload.attachments)
    if parse(checked.text) == deployed:
        text, checked = record.document, replace(checked, text=record.document)
    return Received(checked, text, received.source, tuple(warnings))


def store_sent_secrets(service: Service, caller: Caller, upload: Upload, document: Declaration) -> list[str]:
    """Store the sent secrets that the document names, except those in use: a draft or plan must not affect runs.

    A caller who may only plan cannot replace another sender's secrets. Returns a warning if a new value was ignored.
    """
    record = service.store.environments.require(upload.environment)
    in_use, may_deploy = names_in(record.document, record.name), caller.may("deploy", record.name)
    stored = service.state.secrets.names(record.id)
    kept = {
        secret.name for secret in stored if secret.name in in_use or not (may_deploy or secret.sender == caller.name)
    }
    # A secret that is in use but not stored comes from a grant, and a stored secret would override it.
    kept |= set() if may_deploy else {*in_use}
    sent = {name: upload.secrets[name] for name in secret_names(document) if name in upload.secrets}
    store_secrets(service, caller, record.name, record.id, {name: sent[name] for name in sent.keys() - kept})
    # Compare values only for callers who may deploy: others could use the warning to guess a secret.
    same = {name for name in sent if may_deploy and service.state.secrets.read(record.id, name) == sent[name]}
    if ignored := sorted(kept & sent.keys() - same):
        command = f"`gondolier send {record.name} NAME`"
        return [f"the server keeps its own {', '.join(ignored)} – {command} replaces one"]
    return []


def store_secrets(service: Service, caller: Caller, environment: str, origin: str, sent: Mapping[str, bytes]) -> None:
    """Store secrets for the environment with the id `origin`, and note the changed names in the journal."""
    names = {*sent, *(secret.name for secret in service.state.secrets.names(origin))}
    if len(names) > limits.SECRETS or any(len(content) > limits.SECRET_BYTES for content in sent.values()):
        raise TooLarge(f"an environment has at most {limits.SECRETS} secrets of {size_text(limits.SECRET_BYTES)} each")
    if changed := service.state.secrets.write(origin, sent, caller.name):
        # Without their prefixes, which would make the names look like secrets.
        service.note(caller.name, "send", environment, f"sent {', '.join(name.partition(':')[2] for name in changed)}")


def names_in(text: str | None, environment: str) -> Collection[str]:
    """The secrets that a stored document names; none if there is no document that this version can read."""
    with suppress(Trouble):
        return secret_names(parse_stored(text, environment)) if text else ()
    return ()
