"""Opens the provider that a document specifies."""

from __future__ import annotations

from dataclasses import dataclass
from importlib import import_module
from pathlib import Path

from core.model.environment import Environment
from core.providers.base import Cloud, InspectHost
from core.store.store import Store


@dataclass(frozen=True, slots=True)
class ProviderContext:
    """The arguments for opening a provider.

    `artifacts` is the cache that local machines can mount, `inspect` gathers the facts of an existing host.
    """

    environment: Environment
    store: Store
    artifacts: Path
    inspect: InspectHost


def open_provider(context: ProviderContext) -> Cloud:
    """Open a provider with its module `core.providers.KIND.provider`; the modules of others are not imported."""
    module = import_module(f"core.providers.{context.environment.provider.kind}.provider")
    cloud: Cloud = module.open_provider(context)
    return cloud
