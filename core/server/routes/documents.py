"""Documents, drafts and the secrets that come with them."""

from __future__ import annotations

from dataclasses import dataclass
from functools import partial
from typing import Annotated

from fastapi import APIRouter, Query
from pydantic import Field

from core.api.home.choices import CloudChoices
from core.api.home.documents import DocumentState, SavedDraft
from core.api.team.errors import InvalidRequest, NotAllowed
from core.api.team.tasks import Message, StoredSecret
from core.model.base import Integer
from core.model.problem import DocumentError, Problem
from core.model.schema.declaration import require_environment_name
from core.server.access.callers import Caller, matches
from core.server.routes.bodies import Body, Document, Secrets, Word
from core.server.routes.visits import Anybody, Author, Member, NamedVisit, Planner, Viewer
from core.server.service import Service
from core.server.tasks.documents import Received, Upload, check_upload, store_secrets, store_sent_secrets

router = APIRouter(tags=["documents"])


class Draft(Document):
    """A document for the caller's draft."""

    base: Annotated[Integer, Field(ge=-1, le=2**31)] | None = Field(None, description="By default the present version.")


class NewName(Body):
    name: Word


class NewSecrets(Body):
    secrets: Secrets


@dataclass(frozen=True, slots=True)
class Saved:
    message: str
    warnings: tuple[str, ...]


@router.get("/environments/{environment}/document")
async def get_document(visit: Viewer) -> DocumentState:
    """The deployed document, the caller's draft, and the drafts of others."""
    return await visit.backend.documents.state(visit.name)


@router.get("/environments/{environment}/drafts")
async def list_drafts(visit: Viewer) -> list[SavedDraft]:
    """The drafts of all callers, newest first."""
    return await visit.backend.documents.drafts(visit.name)


@router.put("/environments/{environment}/draft")
async def save_draft(visit: Author, draft: Draft) -> Saved:
    """Check a document and save it as the caller's draft; this creates the environment if it is new."""
    upload = draft.upload(visit.name)
    return await save(visit, upload, await visit.call(check_upload, upload), draft.base)


async def save(visit: NamedVisit, upload: Upload, received: Received, base: int | None = None) -> Saved:
    answer = await visit.backend.documents.apply(received.text, upload.file, base, attachments=upload.attachments)
    message, *warnings = answer.splitlines()
    ignored = await visit.call(store_sent_secrets, visit.caller, upload, received.checked.environment)
    return Saved(message, (*(warning.removeprefix("warning: ") for warning in warnings), *received.warnings, *ignored))


@router.delete("/environments/{environment}/draft")
async def discard_draft(visit: Planner) -> Message:
    """Discard the caller's draft, and with it an environment that was never deployed."""
    await visit.backend.documents.discard(visit.name)
    return Message(f"the draft of {visit.name} was discarded")


@router.post("/environments/{environment}/problems")
async def find_problems(visit: Author, document: Document) -> list[Problem]:
    """The mistakes of a document, apart from missing secrets; nothing is stored."""
    try:
        await visit.call(partial(check_upload, with_secrets=False), document.upload(visit.name))
    except DocumentError as error:
        return error.problems
    return []


@router.post("/environments/{environment}/rename")
async def rename_environment(visit: Member, new: NewName) -> Message:
    """Rename an environment that was never deployed; it keeps its secrets."""
    require_environment_name(new.name)
    for name in (visit.name, new.name):
        visit.caller.require("deploy", name)
    await visit.backend.documents.rename(visit.name, new.name)
    renamed = await visit.service.call(visit.service.store.environments.require, new.name)
    await visit.service.call(visit.service.state.secrets.transfer, visit.record.id, renamed.id)
    return Message(f"environment {visit.name} is now called {new.name}")


@router.post("/environments/{environment}/clone")
async def clone_environment(visit: Viewer, new: NewName) -> Message:
    """Create an environment with a draft of the same document, but without its secrets."""
    require_environment_name(new.name)
    visit.caller.require("plan", new.name)
    await visit.backend.documents.clone(visit.name, new.name)
    return Message(f"environment {new.name} has a draft of the document of {visit.name}")


@router.get("/environments/{environment}/secrets")
async def list_secrets(visit: Viewer) -> list[StoredSecret]:
    """The names of its secrets; no call returns their content."""
    return await visit.service.call(visit.service.state.secrets.names, visit.record.id)


@router.patch("/environments/{environment}/secrets")
async def replace_secrets(visit: Member, new: NewSecrets) -> list[StoredSecret]:
    """Add or replace secrets, also those in use; the next run takes them."""
    visit.caller.require("deploy", visit.name)
    if not all(name.startswith(("file:", "env:")) for name in new.secrets):
        raise InvalidRequest("the name of a secret is file:PATH or env:VARIABLE")
    await visit.service.call(visit.backend.records.require_writable, visit.name)
    await visit.call(store_secrets, visit.caller, visit.name, visit.record.id, new.secrets)
    return await list_secrets(visit)


_Name = Annotated[str, Query(min_length=1, max_length=200)]


@router.get("/cloud-choices")
async def get_cloud_choices(
    visit: Anybody, cloud: _Name, region: _Name | None = None, project: _Name | None = None
) -> CloudChoices:
    """The flavors, images, networks and quotas of a cloud that the caller's environments are granted."""
    name = f"{cloud}/{project}" if project else cloud
    if not _may_use_cloud(visit.service, visit.caller, name):
        raise NotAllowed(f"cloud {name} is not granted to any environment that you may change")
    return await visit.backend.documents.choices(cloud, region, project)


def _may_use_cloud(service: Service, caller: Caller, name: str) -> bool:
    """A grant's pattern is taken as a name, which the caller's own pattern must cover, or the other way round."""
    own = [pattern for permission in caller.identity.permissions for pattern in permission.environments]
    for grant in service.settings.grants:
        shared = (*grant.environments, *(pattern for pattern in own if matches(grant.environments, pattern)))
        if matches(grant.clouds, name) and any(caller.may("plan", environment) for environment in shared):
            return True
    return False
