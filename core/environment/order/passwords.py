"""The order in which a database and its clients get a password."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from core.environment.order.rule import AFTER, REQUIRES, Rule
from core.environment.order.site import Site
from core.environment.steps.passwords import Passwords, place_of
from core.model.phases import Extent
from core.model.phases import Phase as P


def clients(site: Site, *, only_changing: bool = False) -> Iterator[tuple[str, str]]:
    """Each database with each application that has one of its passwords; another database only has the same one."""
    groups = Passwords(site.context).groups
    servers = {server.title for server, _ in groups}
    for server, group in groups:
        if server.is_changing or not only_changing:
            own = (each for each in group if each.title == server.title or each.title not in servers)
            yield from ((place_of(server), place_of(client)) for client in own)


# fmt: off
_NEW_VERSION = (P.SECRETS_AND_FILES, P.START_HOOK, P.VERSION_JOBS, P.WORKLOAD, P.CONTAINER)

PASSWORD_RULES = (
    Rule(P.DATA_GUARD, REQUIRES, (P.REMOVE_OBJECTS, P.DOCKER_ENGINE, P.RESUME_VOLUMES),
         "The check asks the API or the engine what runs on which data."),
    Rule((P.REMOVE_PODS, P.REMOVE_CONTAINERS), REQUIRES, P.DATA_GUARD,
         "All steps of applications follow these, so a refusal leaves a renamed one running."),
    Rule(P.DATABASE_PASSWORDS, REQUIRES, P.APPLICATION_READY, "A database's bad version changes no password."),
    Rule(P.CLIENT_PASSWORDS, AFTER, (P.WORKLOAD, P.CONTAINER), "A version that has gone back needs the password too."),
    Rule(P.CLIENT_PASSWORDS, AFTER, P.DATABASE_PASSWORDS,
         "A client gets only passwords that its database has.", across=Extent.ENVIRONMENT, pairs=clients),
    Rule(_NEW_VERSION, REQUIRES, P.DATABASE_PASSWORDS, "While the database keeps its password, so do its clients.",
         across=Extent.ENVIRONMENT, pairs=partial(clients, only_changing=True), yields=True),
    Rule(_NEW_VERSION, AFTER, P.DATABASE_PASSWORDS, "Data that has come back may have another password.",
         across=Extent.ENVIRONMENT, pairs=clients, yields=True),
    Rule(P.APPLICATION_READY, AFTER, P.CLIENT_PASSWORDS, "A client may have to log in to be ready.", yields=True),
)
