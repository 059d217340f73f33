"""What all parts of a server share, and each of its task processes has again."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TypeVar

from core.api.home.orders import Order
from core.api.team.errors import Failure
from core.backend import Backend
from core.backend.journal import Journal
from core.backend.worker import Worker
from core.model.deliveries import Delivery, deliveries
from core.server.access.callers import SERVER, Caller, caller_of
from core.server.access.confinement import BlindConfinement, Confinement
from core.server.access.origins import known_origins
from core.server.settings import ServerSettings
from core.server.settings_file import SettingsFile
from core.server.state.state import State
from core.store.documents import parse_stored
from core.store.drafts import Draft
from core.store.environments import EnvironmentRecord
from core.store.settings import settings_file
from core.store.store import Store
from core.store.surroundings import choose_surroundings
from core.support.errors import NotFound
from core.support.spelling import did_you_mean

T = TypeVar("T")

SECRETS_KEY = "server-secrets.key"
"""Beside the settings, so that a copy of the home does not have it."""


class Service:
    """The home, the server's state and its settings. With a `worker`, backends do not block the caller's loop.

    Its other methods block; `call` runs one in a thread.
    """

    def __init__(self, worker: Worker | None = None, settings: Path | None = None) -> None:
        self.settings_file = SettingsFile(settings or settings_file())
        self.store = Store(caller=SERVER)
        self.state = State(self.store.home, settings_file().with_name(SECRETS_KEY))
        self.worker = worker

    @property
    def home(self) -> Path:
        return self.store.home

    @property
    def settings(self) -> ServerSettings:
        return self.settings_file.current

    async def call(self, function: Callable[..., T], *arguments: object) -> T:
        return await asyncio.to_thread(function, *arguments)

    def backend(self, name: str, order: Order | None = None) -> Backend:
        """A backend that acts in a caller's name. Given an order, it deploys the order's document, not the draft."""
        backend = Backend(self.store.for_caller(name), worker=self.worker)
        if order is not None:
            backend.records.draft_to_deploy = partial(self._draft_of, name, order)
        return backend

    def _draft_of(self, author: str, order: Order, environment: str) -> Draft | None:
        """The author's own draft if it is this document, because a deployment then removes it."""
        if order.document is None:
            return None
        own = self.store.drafts.of(environment, author)
        if own is not None and own.document == order.document:
            return replace(own, base=order.base)
        return Draft(0, environment, order.document, order.base, author, 0.0)

    def confinement(self, environment: str) -> Confinement:
        return Confinement(environment, self.settings_file, partial(self._secret, environment))

    def enter(self, environment: str) -> None:
        """Let the current task reach what this environment's documents may; it does not block."""
        choose_surroundings(self.confinement(environment))

    def enter_to_plan(self, environment: str, caller: Caller) -> None:
        """Confine the planning of a document that the caller has chosen.

        Unless the caller may deploy, the plan is blind: its templates get no secrets.
        """
        read, is_allowed = partial(self._secret, environment), partial(self._may_deliver, environment, caller.name)
        blind = BlindConfinement(environment, self.settings_file, read, is_allowed)
        choose_surroundings(self.confinement(environment) if caller.may("deploy", environment) else blind)

    def _may_deliver(self, environment: str, planner: str, delivery: Delivery) -> bool:
        """Whether a blind plan may send a secret to a recipient.

        It may if the deployed document sends it there, or if the planner is the one who uploaded the secret.
        """
        record = self.store.environments.require(environment)
        if any((sent.name, sent.sender) == (delivery.secret, planner) for sent in self.state.secrets.names(record.id)):
            return True
        return record.document is not None and delivery in deliveries(parse_stored(record.document, environment))

    def _secret(self, environment: str, name: str) -> bytes | None:
        record = self.store.environments.get(environment)
        return self.state.secrets.read(record.id, name) if record else None

    def caller(self, secret: str) -> Caller:
        """Raises `LoginRequired` unless the token is valid."""
        return caller_of(self.state.tokens.find(secret), self.settings)

    def visible(self, caller: Caller) -> list[str]:
        """The environments that a caller may view."""
        return [record.name for record in self.store.environments.list() if caller.may("view", record.name)]

    def origins(self, caller: Caller, name: str) -> set[str]:
        """The ids of the environments of this name to which the caller's role applies."""
        return known_origins(self.store, self.state, caller, name)

    def reaches(self, caller: Caller, action: str, name: str, origin: str) -> bool:
        """Whether the caller may perform an action on the records left by the environment with this name and id."""
        return caller.identity.administrator or (caller.may(action, name) and origin in self.origins(caller, name))

    def environment(self, caller: Caller, name: str) -> EnvironmentRecord:
        """Raises `NotFound` alike for a missing environment and for one that is none of the caller's business."""
        record = self.store.environments.get(name) if caller.knows(name) else None
        if record is None:
            fix = did_you_mean(name, self.visible(caller), "`gondolier environments` lists those that you may view")
            raise NotFound(f"there is no environment {name}", fix=fix)
        return record

    def note(self, name: str, action: str, environment: str, text: str = "", failure: Failure | None = None) -> None:
        """Write an entry to the journal."""
        journal = Journal(self.store.for_caller(name))
        with journal.entry(action, environment=environment, subject=environment or "server") as entry:
            entry.text = text
            entry.errors += [failure.message] if failure else []

    def announce(self, event: str, environment: str, text: str, **details: object) -> None:
        """Post an event to the webhook, if there is one."""
        if self.settings.webhook is not None:
            self.state.events.add(event, environment, text, **details)

    def close(self) -> None:
        self.state.close()
        self.store.close()
