"""Documents, drafts and the secrets that come with them."""

from __future__ import annotations

from functools import partial
from typing import Annotated

from fastapi import APIRouter, Path, Query
from pydantic import Field

from core.api.home.choices import CloudChoices
from core.api.home.documents import DocumentState, SavedDraft
from core.api.team.errors import InvalidRequest, NotAllowed
from core.api.team.tasks import Message, Saved, StoredSecret
from core.model.base import Integer
from core.model.problem import DocumentError, Problem
from core.model.schema.declaration import require_environment_name
from core.server.access.callers import Caller, matches
from core.server.access.document_views import refuse_clone_with_secrets, shown_drafts, shown_state
from core.server.routes.bodies import Body, Document, Secrets, Word
from core.server.routes.requests import Anybody, Author, Member, NamedRequest, Planner, Viewer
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


@router.get("/environments/{environment}/document")
async def get_document(request: Viewer) -> DocumentState:
    """The deployed document, the caller's draft, and the drafts of others; only who may deploy sees their secrets."""
    return await request.service.call(shown_state, request.caller, await request.backend.documents.state(request.name))


@router.get("/environments/{environment}/drafts")
async def list_drafts(request: Viewer) -> list[SavedDraft]:
    """The drafts of all callers, newest first."""
    drafts = await request.backend.documents.drafts(request.name)
    return await request.service.call(shown_drafts, request.caller, request.name, drafts)


@router.put("/environments/{environment}/draft")
async def save_draft(request: Author, draft: Draft) -> Saved:
    """Check a document and save it as the caller's draft; this creates the environment if it is new."""
    upload = draft.upload(request.name)
    return await save(request, upload, await request.call(check_upload, upload), draft.base)


async def save(request: NamedRequest, upload: Upload, received: Received, base: int | None = None) -> Saved:
    answer = await request.backend.documents.apply(received.text, upload.file, base, attachments=upload.attachments)
    message, *warnings = answer.splitlines()
    ignored = await request.call(store_sent_secrets, request.caller, upload, received.checked.environment)
    return Saved(message, (*(warning.removeprefix("warning: ") for warning in warnings), *received.warnings, *ignored))


@router.delete("/environments/{environment}/draft")
async def discard_draft(request: Planner) -> Message:
    """Discard the caller's draft, and with it an environment that was never deployed."""
    await request.backend.documents.discard(request.name)
    return Message(f"the draft of {request.name} was discarded")


@router.delete("/environments/{environment}/drafts/{author}")
async def drop_draft(request: Member, author: Annotated[str, Path(max_length=200)]) -> Message:
    """Discard anybody's draft, such as that of somebody who has left."""
    request.caller.require("plan" if author == request.caller.name else "drop-any-draft", request.name)
    await request.backend.documents.discard(request.name, author)
    return Message(f"the draft of {author} was dropped")


@router.post("/environments/{environment}/problems")
async def find_problems(request: Author, document: Document) -> list[Problem]:
    """The mistakes of a document, apart from missing secrets; nothing is stored."""
    try:
        await request.call(partial(check_upload, with_secrets=False), document.upload(request.name))
    except DocumentError as error:
        return error.problems
    return []


@router.post("/environments/{environment}/rename")
async def rename_environment(request: Member, new: NewName) -> Message:
    """Rename an environment that was never deployed; it keeps its secrets."""
    require_environment_name(new.name)
    for name in (request.name, new.name):
        request.caller.require("deploy", name)
    await request.backend.documents.rename(request.name, new.name)
    renamed = await request.service.call(request.service.store.environments.require, new.name)
    await request.service.call(request.service.state.secrets.transfer, request.record.id, renamed.id)
    return Message(f"environment {request.name} is now called {new.name}")


@router.post("/environments/{environment}/clone")
async def clone_environment(request: Viewer, new: NewName) -> Message:
    """Create an environment with a draft of the same document, but without its secrets."""
    require_environment_name(new.name)
    request.caller.require("plan", new.name)
    if not request.caller.may("deploy", request.name):
        text = (await request.backend.documents.state(request.name)).text
        await request.service.call(refuse_clone_with_secrets, text, request.name)
    await request.backend.documents.clone(request.name, new.name)
    return Message(f"environment {new.name} has a draft of the document of {request.name}")


@router.get("/environments/{environment}/secrets")
async def list_secrets(request: Viewer) -> list[StoredSecret]:
    """The names of its secrets; no call returns their content."""
    return await request.service.call(request.service.state.secrets.names, request.record.id)


@router.patch("/environments/{environment}/secrets")
async def replace_secrets(request: Member, new: NewSecrets) -> list[StoredSecret]:
    """Add or replace secrets, also those in use; the next run takes them."""
    request.caller.require("deploy", request.name)
    if not all(name.startswith(("file:", "env:")) for name in new.secrets):
        raise InvalidRequest("the name of a secret is file:PATH or env:VARIABLE")
    await request.service.call(request.backend.records.require_writable, request.name)
    await request.call(store_secrets, request.caller, request.name, request.record.id, new.secrets)
    return await list_secrets(request)


_Name = Annotated[str, Query(min_length=1, max_length=200)]


@router.get("/cloud-choices")
async def get_cloud_choices(
    request: Anybody, cloud: _Name, region: _Name | None = None, project: _Name | None = None
) -> CloudChoices:
    """The flavors, images, networks and quotas of a cloud that the caller's environments are granted."""
    name = f"{cloud}/{project}" if project else cloud
    if not _may_use_cloud(request.service, request.caller, name):
        raise NotAllowed(f"cloud {name} is not granted to any environment that you may change")
    return await request.backend.documents.choices(cloud, region, project)


def _may_use_cloud(service: Service, caller: Caller, name: str) -> bool:
    """A grant's pattern is taken as a name, which the caller's own pattern must cover, or the other way round."""
    own = [pattern for permission in caller.identity.permissions for pattern in permission.environments]
    for grant in service.settings.grants:
        shared = (*grant.environments, *(pattern for pattern in own if matches(grant.environments, pattern)))
        if matches(grant.clouds, name) and any(caller.may("plan", environment) for environment in shared):
            return True
    return False
