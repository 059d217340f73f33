"""Imports the used parts of kubernetes_asyncio without its 700 generated models."""

from __future__ import annotations

import asyncio
import sys
from importlib import import_module
from importlib.util import find_spec, module_from_spec
from threading import Lock
from typing import Any

_PACKAGES = ("kubernetes_asyncio", "kubernetes_asyncio.client", "kubernetes_asyncio.client.models")
"""The packages whose code only imports the generated modules, outermost first."""

_LAST = "kubernetes_asyncio.config.kube_config"

_LOADING = Lock()


def load_library() -> None:
    """Import the modules that an API client needs; the others are imported when one of their names is used.

    Importing the whole library takes ten times as long and 35 MB more memory. Call this in a thread nevertheless: it
    imports aiohttp, which would block the screen noticeably.
    """
    with _LOADING:
        _load()


async def ensure_library() -> None:
    """Import the library in a thread, unless it is there."""
    if _LAST not in sys.modules:
        await asyncio.to_thread(load_library)


def _load() -> None:
    if _PACKAGES[0] not in sys.modules:
        for name in _PACKAGES:
            _open(name)
    client: Any = import_module("kubernetes_asyncio.client")
    # The names that the package would define itself, in the order of their dependencies.
    import_module("kubernetes_asyncio.client.rest")
    client.Configuration = import_module("kubernetes_asyncio.client.configuration").Configuration
    client.ApiClient = import_module("kubernetes_asyncio.client.api_client").ApiClient
    import_module(_LAST)


def _open(name: str) -> None:
    """Make the modules of a package importable, but run its own code only when one of its names is missing."""
    spec = find_spec(name)
    if spec is None or spec.loader is None:
        raise ModuleNotFoundError(f"No module named {name!r}", name=name)
    package, run = module_from_spec(spec), spec.loader.exec_module

    def missing(attribute: str) -> Any:
        if attribute.startswith("__"):
            raise AttributeError(attribute)
        del vars(package)["__getattr__"]
        run(package)
        return getattr(package, attribute)

    vars(package)["__getattr__"] = missing
    sys.modules[name] = package
    around, _, own = name.rpartition(".")
    if around:
        setattr(sys.modules[around], own, package)
