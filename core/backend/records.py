"""Lookups that all parts of the backend share; each raises an error that names what is missing."""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable, Collection, Iterator, Sequence
from contextlib import asynccontextmanager, contextmanager
from dataclasses import replace
from functools import partial

from core.actions import Action, Selection, action, guardrails
from core.api.home.prompts import AskSecret
from core.api.status import EnvironmentStatus
from core.backend.guards import READ_ONLY, read_guardrails
from core.backend.journal import Journal
from core.engine.lock import mark_interrupted
from core.environment.access.logins import unlock_keys
from core.environment.context import EnvironmentContext
from core.environment.status.summary import declared_status
from core.model.environment import Environment
from core.model.ports.connections import ApplicationHost, application_hosts
from core.model.schema.machine_names import machines
from core.operations.journaling import OpenEntry
from core.store.documents import parse_stored, with_attachments
from core.store.drafts import Draft
from core.store.environments import EnvironmentRecord
from core.store.own_draft import draft_of
from core.store.store import Store
from core.support.errors import NotFound, Refusal, Trouble
from core.support.spelling import name_advice


class Records:
    """What all parts of the backend share: the store, the journal, how to ask for secrets, and lookups.

    `draft_to_deploy` chooses the draft of plans and deployments.
    """

    def __init__(self, store: Store, ask_secret: AskSecret | None = None) -> None:
        self.draft_to_deploy: Callable[[str], Draft | None] = partial(draft_of, store)
        self.store = store
        self.journal = Journal(store)
        self.ask_secret = ask_secret

    def record(self, environment: str) -> EnvironmentRecord:
        """The database record of an environment.

        Raises:
            NotFound: there is none of that name.
        """
        mark_interrupted(self.store, environment)
        return self.store.environments.require(environment)

    def document_to_deploy(self, environment: str) -> tuple[Environment, str, Draft | None]:
        """The document that a deployment would use: the user's draft, else what is deployed; with its text.

        Raises:
            Refusal: there is neither.
        """
        record = self.record(environment)
        draft = self.draft_to_deploy(environment)
        text = draft.document if draft else record.document
        if text is None:
            raise Refusal("there is no document to deploy", where=environment, fix="`gondolier apply FILE` first")
        return parse_stored(text, environment), text, draft

    def current_document(self, record: EnvironmentRecord) -> Environment | None:
        """The deployed document, or the draft if nothing is deployed."""
        draft = draft_of(self.store, record.name)
        text = record.document or (draft.document if draft else None)
        return parse_stored(text, record.name) if text else None

    def deployed(self, environment: str) -> Environment:
        """What is deployed.

        Raises:
            Refusal: nothing is yet.
        """
        record = self.record(environment)
        if record.document is None:
            raise Refusal("it has not been deployed yet", where=environment, fix=f"`gondolier deploy {environment}`")
        return parse_stored(record.document, environment)

    def application_host(self, declared: Environment, place: str) -> tuple[ApplicationHost, str]:
        """The pod or Docker host of "COMPONENT" or "COMPONENT/APPLICATION", and the application, "" for all.

        Raises:
            NotFound: there is none.
        """
        component, _, application = place.partition("/")
        hosts = application_hosts(declared)
        if (host := hosts.get(component)) is None:
            fix = name_advice(component, hosts, "its pods and Docker hosts")
            raise NotFound(f"there is no pod or Docker host {component} in environment {declared.name}", fix=fix)
        if application and application not in (names := [candidate.name for candidate in host.applications]):
            fix = name_advice(application, names, "its applications")
            raise NotFound(f"there is no application {application} in {component}", fix=fix)
        return host, application

    def check_action(self, environment: str, place: str, name: str, *, queued: bool = False) -> None:
        """Raises `Refusal` where an action is not possible there; a `queued` one may wait for the live run."""
        declared = self.deployed(environment)
        status = declared_status(self.record(environment), declared)
        component, _, part = place.partition("/")
        selected = next((candidate for candidate in status.components if candidate.name == component), None)
        if selected is None:
            fix = name_advice(component, (candidate.name for candidate in status.components), "its components")
            raise NotFound(f"there is no component {component} in environment {environment}", fix=fix)
        requested = action(name)
        if selected.kind not in requested.kinds:
            raise Refusal(f"{name} is not an action of a {selected.kind}", where=component)
        if part:
            self._require_part(declared, place, requested)
        elif requested.subjects == {"machine"}:
            fix = f"`gondolier action {environment}/{component}/NAME {name}`"
            raise Refusal(f"{name} is an action of a single machine", where=place, fix=fix)
        if reason := requested.guard(
            Selection(replace(status, status="ready") if queued else status, selected, part=part)
        ):
            raise Refusal(reason, where=component)

    def _require_part(self, declared: Environment, place: str, requested: Action) -> None:
        """Check that the action is one of this application, pool or machine, and that it exists."""
        component, _, part = place.partition("/")
        cluster = next((candidate for candidate in declared.clusters() if candidate.name == component), None)
        if cluster is None:
            self.application_host(declared, place)
            if "container" not in requested.subjects:
                raise Refusal(f"{requested.id} is not an action of a single application", where=place)
            return
        part_names = {
            "pool": [pool.name for pool in cluster.pools],
            "machine": [candidate.name for candidate in machines(cluster)],
        }
        part_kind = next((subject for subject in requested.subjects if subject in part_names), None)
        if part_kind is None:
            raise Refusal(f"{requested.id} is an action of the whole cluster", where=place)
        if part not in part_names[part_kind]:
            known = name_advice(part, part_names[part_kind], f"its {part_kind}s")
            raise NotFound(f"there is no {part_kind} {part} in cluster {component}", fix=known)

    @asynccontextmanager
    async def context(
        self,
        environment: Environment,
        *,
        removing: bool = False,
        take_over: Collection[str] = (),
        interactive: bool = True,
    ) -> AsyncIterator[EnvironmentContext]:
        """An open environment; `removing` skips the catalogue, which a removal does not need.

        `take_over` are names of machines. Unless `interactive`, no passphrase of a login key is asked for.
        """
        if self.ask_secret is not None and interactive:
            await unlock_keys(environment, self.ask_secret)
        context = EnvironmentContext(self.store, environment, removing=removing, taken=take_over)
        try:
            yield context
        finally:
            await context.close()

    def require_writable(self, environment: str) -> None:
        """Raises `Refusal` where the environment is read-only."""
        if self.store.values.get(environment, "", READ_ONLY, False):
            fix = f"`gondolier read-only {environment} off` makes it writable again"
            raise Refusal(f"environment {environment} is read-only", fix=fix)

    def refuse_guarded(self, name: str, environment: str, place: str) -> None:
        """Raises `Refusal` where a guardrail of the settings denies this action."""
        status = self.status(self.record(environment))
        component = next((part for part in status.components if part.name == place.partition("/")[0]), None)
        selection = Selection(status, component, guardrails=read_guardrails())
        if reason := guardrails.refusal(action(name), selection):
            raise Refusal(reason, where=environment)

    def status(self, record: EnvironmentRecord) -> EnvironmentStatus:
        """The status of an environment, from the database alone."""
        try:
            declared = self.current_document(record)
            return declared_status(record, declared and with_attachments(self.store, declared))
        except Trouble as trouble:
            return replace(declared_status(record, None), trouble=str(trouble), cause=str(trouble))

    @contextmanager
    def journal_entry(
        self, name: str, environment: str, component: str = "", options: Sequence[str] = ()
    ) -> Iterator[OpenEntry]:
        """An entry of the journal around an action.

        Raises:
            Refusal: the environment is read-only, or a guardrail denies the action.
        """
        self.require_writable(environment)
        self.refuse_guarded(name, environment, component)
        target = f"{environment}/{component}" if component else environment
        command = f"gondolier action {target} {name}" if component else f"gondolier {name} {environment}"
        with self.journal.entry(
            name, environment=environment, subject=target, command=" ".join([command, *options])
        ) as entry:
            yield entry
