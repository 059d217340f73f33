"""The values behind the variables of applications: document, endpoints and secrets."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from functools import cache, partial

from core.catalogue import expand_applications
from core.environment.applications.endpoints import recorded_endpoints
from core.environment.context import EnvironmentContext
from core.model.environment import Environment
from core.model.ports.connections import ApplicationHost
from core.store.documents import parse_stored
from core.store.vault import Vault
from core.support.errors import Trouble
from core.workloads.variables import Resolver, ValueSources, Variables

_CONNECTION = "connection:"
"""Prefix of the store's keys for addresses given to connections."""

_INSTALLED = "installed:"
"""Prefix of the store's keys for called hooks of application classes."""


def value_sources(context: EnvironmentContext) -> ValueSources:
    """The sources from which the variables of all components are resolved."""

    def read(key: str, prefix: str) -> str | None:
        value: str | None = context.store.values.get(context.name, key.partition("/")[0], f"{prefix}{key}")
        return value

    def write(key: str, value: str, prefix: str) -> None:
        context.store.values.set(context.name, key.partition("/")[0], f"{prefix}{key}", value)

    return ValueSources(
        declaration=context.environment,
        recorded=lambda component: recorded_endpoints(context, component),
        vault=Vault(context.keys / "secrets"),
        last_address=partial(read, prefix=_CONNECTION),
        save_address=partial(write, prefix=_CONNECTION),
        last_hook_digest=partial(read, prefix=_INSTALLED),
        save_hook_digest=partial(write, prefix=_INSTALLED),
        previous_documents=cache(lambda: list(_former_documents(context))),
    )


def _former_documents(context: EnvironmentContext) -> Iterator[Environment]:
    """The documents of the environment's deployments: successful ones first, and among them the newest."""
    deployments = sorted(context.store.deployments.list(context.name), key=lambda run: run.state != "succeeded")
    for text in dict.fromkeys(deployment.document for deployment in deployments):
        # One that this version or today's catalogue cannot read is skipped.
        with suppress(Trouble):
            yield expand_applications(parse_stored(text, context.name))


def variables_of(context: EnvironmentContext, holder: ApplicationHost) -> Variables:
    """The values of a deployed component."""
    return Resolver(value_sources(context), holder, generate=True).all(holder.applications)
