"""Documents and drafts: saving, renaming, cloning, files."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from pathlib import Path

from core.api.home.choices import CloudChoices
from core.api.home.documents import DocumentState, SavedDraft
from core.api.local.documents import document_text, write_document
from core.backend.documents.choices import cloud_choices
from core.backend.documents.submitted import CheckedDocument, check_document
from core.backend.records import Records
from core.catalogue import find_warnings, library
from core.catalogue.kept_images import kept_image_warnings
from core.environment.checks.document import find_mistakes
from core.model.attachments.paths import Attachments
from core.model.catalogue.expansion import expand
from core.model.checks.futile_values import empty_list_warnings
from core.model.checks.machine_settings import settings_warnings
from core.model.document import DocumentError, Problem, dump, parse
from core.model.parsing.encoding import EncodingError
from core.model.schema.declaration import require_environment_name
from core.store.drafts import Draft
from core.store.images.keeping import share_layers
from core.store.own_draft import draft_of
from core.store.protection import is_protected
from core.support.errors import NotFound, Refusal, Trouble
from core.support.spelling import name_advice

_NAME = re.compile(r"^environment:.*$", re.MULTILINE)
"""The line with the environment's name, as most documents have it."""

_SAMPLE = """\
environment: {name}
provider: {{kind: {provider}}}
components:
  - kind: KubernetesCluster
    name: alpha
    version: "1.36"
    workers: {{count: 2, max: 5}}
    gateways: {{count: 1, max: 2}}
  - kind: KubernetesPod
    name: web
    cluster: alpha
    replicas: 2
    applications:
      - {{name: site, image: "nginx:1.30", ports: [{{port: 80, scope: public}}]}}
"""


class Documents:
    """Implements `DocumentsApi` for the environments of a store."""

    def __init__(self, records: Records) -> None:
        self._records = records
        self.store = records.store

    async def apply(
        self, text: str, file: str, base: int | None = None, *, attachments: Attachments | None = None
    ) -> str:
        """Save a document as a draft that is based on `base`, by default on what is deployed; mistakes are refused."""
        return self.keep(check_document(self.store, text, file, attachments), base)

    def keep(self, checked: CheckedDocument, base: int | None = None) -> str:
        """Returns what became of the document, with its warnings."""
        environment = checked.environment
        record = self.store.environments.get(environment.name)
        checked.save(self.store, base)
        if record is not None and record.document == checked.text:
            result = "no change, the document is already deployed"
        else:
            result = f"draft saved; `gondolier plan {environment.name}` shows what it changes"
        warnings = find_warnings(expand(environment, library().entries)) + kept_image_warnings(self.store, environment)
        warnings += [*settings_warnings(environment), *empty_list_warnings(environment)]
        return "\n".join([f"{environment.name}: {result}", *(f"warning: {warning}" for warning in warnings)])

    async def drafts(self, environment: str) -> list[SavedDraft]:
        """The drafts of all users, newest first."""
        self._records.record(environment)
        drafts = self.store.drafts.list(environment)
        return [SavedDraft(draft.author, draft.document, draft.base, draft.updated) for draft in drafts]

    async def choices(self, cloud: str, region: str | None = None, project: str | None = None) -> CloudChoices:
        """Flavors, images, key pairs, zones, networks and quotas of an OpenStack project, for a form."""
        return await cloud_choices(cloud, region, project)

    async def state(self, environment: str) -> DocumentState:
        record, draft = self.store.environments.require(environment), draft_of(self.store, environment)
        base = record.version if draft is None else draft.base
        state = DocumentState(
            environment, record.document, None, record.version, others=tuple(self._others(environment, draft, base))
        )
        if draft is None:
            return state
        return replace(
            state,
            draft=draft.document,
            base=base,
            author=draft.author,
            updated=draft.updated,
            base_text=self._deployed_at(environment, base),
            own=draft.author == self.store.caller,
        )

    def _others(self, environment: str, current: Draft | None, base: int) -> Iterator[SavedDraft]:
        for draft in self.store.drafts.list(environment):
            if draft != current:
                ancestor = self._deployed_at(environment, min(base, draft.base))
                yield SavedDraft(draft.author, draft.document, draft.base, draft.updated, ancestor)

    async def problems(
        self, text: str, file: str = "document", *, attachments: Attachments | None = None
    ) -> Sequence[Problem]:
        try:
            check_document(self.store, text, file, attachments)
        except DocumentError as error:
            return error.problems
        return ()

    async def save(self, text: str, *, base: int | None = None, attachments: Attachments | None = None) -> str:
        with refusing_mistakes():
            checked = check_document(self.store, text, "document", attachments)
        checked.save(self.store, base)
        return checked.environment.name

    async def discard(self, environment: str, author: str = "") -> None:
        record, drafts = self.store.environments.require(environment), self.store.drafts.list(environment)
        chosen = self.store.drafts.of(environment, author or self.store.caller)
        others = [draft.author for draft in drafts if draft != chosen]
        if chosen is None and author:
            fix = name_advice(author, others, "the authors of its drafts")
            raise NotFound(f"{author} has no draft of environment {environment}", fix=fix)
        if chosen is None and others:
            fix = f"an owner drops that of {' or '.join(others)} with `gondolier drafts {environment} AUTHOR --drop`"
            raise Refusal(f"you have no draft of {environment}", fix=fix)
        if chosen is not None:
            self._drop(chosen)
        if record.document is None and not others:
            self.store.environments.delete(environment)

    def _drop(self, draft: Draft) -> None:
        with self.store.transaction():
            self.store.drafts.discard(draft.id)
            self.store.attachments.release(draft.environment, draft.document)
        if draft.author != self.store.caller:
            name = draft.environment
            command = f"gondolier drafts {name} {draft.author} --drop"
            with self._records.journal.entry("drop-draft", environment=name, subject=name, command=command) as entry:
                entry.text = f"the draft of {draft.author} was dropped"

    async def rename(self, environment: str, name: str) -> None:
        record = self.store.environments.require(environment)
        if record.document is not None or self.store.deployments.latest(environment) is not None:
            raise Refusal(
                "it was deployed, and its machines have its name", where=environment, fix="clone it under another name"
            )
        self._require_free(name)
        drafts = self.store.drafts.list(environment)
        named = [(_renamed(draft.document, environment, name), draft.author) for draft in drafts]
        # The newest draft must stay the newest: a deployment may use it.
        with self.store.transaction():
            for text, author in reversed(named):
                self.store.drafts.save(name, text, author)
                self.store.attachments.copy(environment, name, text)
            share_layers(self.store, environment, name)
            self.store.environments.delete(environment)

    async def clone(self, environment: str, name: str) -> None:
        self._require_free(name)
        text = _renamed((await self.state(environment)).text, environment, name)
        text = _protected(text) if is_protected(self.store, environment) else text
        with refusing_mistakes():
            check_document(self.store, text, "document", None, source=environment).save(self.store, None)
        share_layers(self.store, environment, name)

    async def export(self, environment: str, path: Path) -> Path:
        return write_document((await self.state(environment)).text, path)

    async def read(self, path: Path) -> str:
        target = path.expanduser().absolute()
        try:
            with target.open("rb") as file:
                return document_text(file)
        except EncodingError as error:
            raise Trouble(str(error), where=str(target)) from error
        except OSError as error:
            raise Trouble(f"it cannot be read: {error.strerror}", where=str(target)) from error

    async def sample(self, environment: str, provider: str = "simulated", *, protected: bool = False) -> str:
        text = _SAMPLE.format(name=environment, provider=provider)
        return _protected(text) if protected else text

    def _require_free(self, name: str) -> None:
        if self.store.environments.get(name) is not None:
            raise Refusal(f"environment {name} exists already", fix="choose another name")

    def _deployed_at(self, environment: str, version: int) -> str | None:
        """The deployed document of a version; versions count its changes."""
        document, count = None, 0
        for deployment in reversed(self.store.deployments.list(environment)):
            count += deployment.document != document
            document = deployment.document
            if count == version:
                return document
        return None


def _renamed(text: str, environment: str, name: str) -> str:
    """The environment's document with another name; the text is kept if the name is on its own line.

    Raises:
        Refusal: the name is invalid, or the document has mistakes.
    """
    require_environment_name(name)
    named = _NAME.sub(lambda line: f"environment: {name}", text.removeprefix("\ufeff"), count=1)
    if _environment_name(named) == environment:
        named = dump(parse(text).model_copy(update={"environment": name}))
    return named


def _protected(text: str) -> str:
    """The document with `protected: true`, unless it has the field; the text is kept if the name is on its own line."""
    declared = parse(text)
    if declared.protected is not None:
        return text
    expected = declared.model_copy(update={"protected": True})
    changed = _NAME.sub(lambda line: f"{line[0]}\nprotected: true", text, count=1)
    with suppress(DocumentError):
        if parse(changed) == expected:
            return changed
    return dump(expected)


def _environment_name(text: str) -> str:
    """The environment that a document declares.

    Raises:
        Refusal: it has mistakes.
    """
    with refusing_mistakes():
        return parse(text, "document", extra_check=find_mistakes).name


@contextmanager
def refusing_mistakes() -> Iterator[None]:
    try:
        yield
    except DocumentError as error:
        raise Refusal("; ".join(str(problem) for problem in error.problems)) from error
