"""The values behind the variables of applications: document, endpoints and secrets."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from functools import cached_property, partial
from itertools import islice

from core.catalogue import expand_applications
from core.engine.step import Step
from core.environment.applications.endpoints import recorded_endpoints
from core.environment.context import EnvironmentContext
from core.model.environment import Environment
from core.model.ports.connections import ApplicationHost, Unit, deployment_unit
from core.model.schema.container import Application
from core.store.documents import parse_stored
from core.store.vault import Vault
from core.support.errors import Refusal, Trouble, Unknown
from core.workloads.variables import Resolver, Value, ValueSources, Variables

_CONNECTION = "connection:"
"""Prefix of the store's keys for addresses given to connections."""

_INSTALLED = "installed:"
"""Prefix of the store's keys for called hooks of application classes."""

_OUTLINE = re.compile(r"\b(?:name|release|kind|claim|catalogue|cluster)\W+[\w.-]+|(?<!\S)\S+:(?=\s)")
"""The keys of a stored document, and the values that name something."""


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
        previous_documents=_FormerDocuments(context),
    )


class _FormerDocuments:
    """The documents of the environment's deployments: the last successful one, those after it, and then the others."""

    def __init__(self, context: EnvironmentContext) -> None:
        self._context = context
        self._parsed: dict[str, Environment | None] = {}

    def __call__(self, names: Sequence[str]) -> Iterator[Environment]:
        patterns = [re.compile(rf"(name|release)\W+{re.escape(name)}(?![\w-])") for name in names]
        texts = (text for text in self._texts if all(pattern.search(text) for pattern in patterns))
        return filter(None, map(self._parse, _with_new_outline(texts)))

    @cached_property
    def _texts(self) -> list[str]:
        runs = self._context.store.deployments.list(self._context.name)
        in_force = islice((run for run in runs if run.state == "succeeded"), 1)
        return list(dict.fromkeys(run.document for run in (*in_force, *runs)))

    def _parse(self, text: str) -> Environment | None:
        """None for one that this version or today's catalogue cannot read."""
        if text not in self._parsed:
            self._parsed[text] = None
            with suppress(Trouble):
                self._parsed[text] = expand_applications(parse_stored(text, self._context.name))
        return self._parsed[text]


def _with_new_outline(texts: Iterable[str]) -> Iterator[str]:
    """Most deployments change only values, such as a tag, and add nothing to what later ones say."""
    seen = set()
    for text in texts:
        if (outline := hash(tuple(_OUTLINE.findall(text)))) not in seen:
            seen.add(outline)
            yield text


class VariableChanges:
    """Finds the applications whose variables a run changes: by new addresses, or by restored credentials."""

    def __init__(self, context: EnvironmentContext, hosts: Iterable[ApplicationHost]) -> None:
        self._sources = value_sources(context)
        self._units: dict[Unit, list[tuple[ApplicationHost, Application]]] = defaultdict(list)
        for host in hosts:
            for application in host.applications:
                self._units[deployment_unit(host, application)].append((host, application))
        self._before = {unit: self._values(unit) for unit in self._units}

    def have_changed(self, step: Step) -> bool:
        """Whether the variables of the step's pod or container have changed by now."""
        units = [
            unit for unit in ((step.component, ""), (step.component, step.id.split("/")[1])) if unit in self._before
        ]
        return any(self._values(unit) not in (None, self._before[unit]) for unit in units)

    def _values(self, unit: Unit) -> list[dict[str, Value]] | None:
        try:
            return [
                Resolver(self._sources, host, generate=False).of(application) for host, application in self._units[unit]
            ]
        except (Unknown, Refusal):
            return None


def variables_of(context: EnvironmentContext, holder: ApplicationHost) -> Variables:
    """The values of a deployed component."""
    return Resolver(value_sources(context), holder, generate=True).all(holder.applications)
