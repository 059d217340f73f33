"""Read-only environments and contexts, and the guardrails of the settings.

The console reads these before its first rows, so this module imports little.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace

from core.actions import ACTIONS, LIVE_ACTIONS
from core.actions.guardrails import check_names, is_read_only
from core.actions.live import user_command
from core.actions.writing import UNSELECTED
from core.api.objects import CONTEXT, ClusterRef
from core.api.status import ComponentStatus, EnvironmentStatus, NodeStatus
from core.backend.own_contexts import own_clusters
from core.kube.client.contexts import ContextFiles, KubeContext
from core.model.schema.guardrails import READ_ONLY as DEFAULT_PATTERNS
from core.model.schema.guardrails import Guardrails
from core.store.environments import EnvironmentRecord
from core.store.settings import read_settings, settings_file
from core.store.store import Store
from core.support.errors import Trouble

READ_ONLY = "read-only"
"""The key in the store that makes an environment read-only."""


def read_guardrails() -> Guardrails:
    """The guardrails of the settings file; an invalid file blocks every change, because one could be missing."""
    try:
        rules = read_settings().guardrails
        check_names(rules, (*ACTIONS, *LIVE_ACTIONS, *UNSELECTED, user_command()))
    except Trouble as trouble:
        return Guardrails(problem=str(trouble))
    except ValueError as error:
        return Guardrails(problem=f"{settings_file()}: {error}")
    return Guardrails(rules)


class Guards:
    """Implements `GuardsApi` and `GuardState`.

    Whether an environment is read-only is in the store. A context follows the patterns in the settings file and the
    environment that it points to, until the user decides otherwise for this process and the context's present server.
    """

    def __init__(self, store: Store, files: ContextFiles | None = None) -> None:
        self._store = store
        self._files = files
        self._overrides: dict[tuple[str, str], bool] = {}

    async def guardrails(self) -> Guardrails:
        rails = read_guardrails()
        if not rails.rules:
            return rails
        aliases = {place: (ref.environment, str(ref)) for place, ref in self._own_clusters().items()}
        return replace(rails, aliases={**aliases, **dict(self._used_contexts())})

    async def guardrails_in(self, places: Iterable[str]) -> Guardrails:
        return await self.guardrails()

    async def identity(self) -> None:
        """A home has no roles."""

    async def read_only(self) -> frozenset[str]:
        environments = [record.name for record in self._store.environments.list()]
        return await self.read_only_among([*environments, *(f"{CONTEXT}{name}" for name in self._contexts())])

    async def read_only_among(self, places: Iterable[str]) -> frozenset[str]:
        patterns, own_clusters, contexts = _patterns(), self._own_clusters(), self._contexts()

        def is_locked(place: str) -> bool:
            if not place.startswith(CONTEXT):
                return bool(self._store.values.get(place, "", READ_ONLY, False))
            if self._overrides and (key := _key(place, contexts)) in self._overrides:
                return self._overrides[key]
            named = is_read_only(place.removeprefix(CONTEXT), patterns)
            return named or (place in own_clusters and is_locked(own_clusters[place].environment))

        return frozenset(filter(is_locked, places))

    async def set_read_only(self, place: str, on: bool) -> None:
        from core.backend.journal import Journal

        is_context = place.startswith(CONTEXT)
        command = "" if is_context else f"gondolier read-only {place} {'on' if on else 'off'}"
        with Journal(self._store).entry("read-only", environment=place, subject=place, command=command) as entry:
            if is_context:
                self._overrides[_key(place, self._contexts())] = on
            else:
                self._store.values.set(place, "", READ_ONLY, on)
            entry.text = f"{'context' if is_context else 'environment'} {place} is {'read-only' if on else 'writable'}"

    async def status(self, place: str) -> EnvironmentStatus:
        if place.startswith(CONTEXT):
            return EnvironmentStatus(place, "ready", "kubeconfig", False, deployed=True)
        record = self._store.environments.require(place)
        machines = self._store.machines.list(place)
        nodes = tuple(NodeStatus(machine.name, "worker", False, machine.address or "") for machine in machines)
        parts = (ComponentStatus(place, "KubernetesCluster", nodes=nodes),)
        return EnvironmentStatus(place, record.status, "", False, parts, deployed=True)

    def _used_contexts(self) -> Iterator[tuple[str, tuple[str, ...]]]:
        """Each environment on a cluster that exists, with the names of its context."""
        for record in self._store.environments.list():
            # Most homes have no such document, and the console's first rows should not wait for the parser.
            if record.document and "kubeconfig" in record.document and (name := _context_of(record)):
                yield record.name, (name, f"{CONTEXT}{name}")

    def _contexts(self) -> Mapping[str, KubeContext]:
        return self._files.read().by_name if self._files is not None else {}

    def _own_clusters(self) -> Mapping[str, ClusterRef]:
        clusters = own_clusters(self._store.home, self._contexts().values())
        return {f"{CONTEXT}{name}": ref for name, ref in clusters.items()}


def _context_of(record: EnvironmentRecord) -> str:
    """The context that a deployed document names; "" if it has another provider."""
    from core.model.schema.providers import Kubeconfig
    from core.store.documents import parse_stored

    try:
        provider = parse_stored(record.document or "", record.name).provider
    except Trouble:
        # No connection can be opened with this document either.
        return ""
    return provider.context if isinstance(provider, Kubeconfig) else ""


def _key(place: str, contexts: Mapping[str, KubeContext]) -> tuple[str, str]:
    context = contexts.get(place.removeprefix(CONTEXT))
    return place, context.origin if context is not None else ""


def _patterns() -> tuple[str, ...]:
    try:
        return read_settings().read_only
    except Trouble:
        # Every change is refused anyway, with what is wrong in the file.
        return DEFAULT_PATTERNS
