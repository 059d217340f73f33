"""Loads the gateway agent's rules from its files on the machine, and uses only functions without side effects."""

from __future__ import annotations

import hashlib
import importlib
import sys
import tempfile
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any, Protocol, cast

from core.simulator.filesystem import Files, parent


class Publication(Protocol):
    """A port of a Service published on a gateway, as decided by the agent."""

    namespace: str
    name: str
    port: int
    protocol: str
    targets: tuple[tuple[str, int], ...]
    state: str
    message: str


class Rules(Protocol):
    """The functions of the agent that the simulator uses; they are documented there."""

    Settings: Any

    def service_of(self, obj: dict[str, Any]) -> Any: ...

    def slice_of(self, obj: dict[str, Any]) -> Any: ...

    def gateways_of(self, obj: dict[str, Any]) -> Any: ...

    def reports(self, services: Any, publications: Any, node: str, addresses: Mapping[str, str]) -> Iterable[Any]: ...

    def publications(
        self,
        services: Any,
        slices: Any,
        reserved: Any,
        used_ports: Any,
        balancing: bool = False,
        *,
        open_ports: Any = (),
    ) -> list[Publication]: ...

    def render_haproxy(self, publications: list[Publication], settings: Any) -> str: ...

    def _row(self, publication: Publication) -> dict[str, Any]: ...


def agent_sources(files: Files, program: str) -> dict[str, bytes]:
    """The modules of the agent on a machine, by file name; empty for the single-file agent of earlier releases."""
    package = f"{parent(program)}/gondolier_gateway"
    if not files.is_directory(package):
        return {}
    return {name: files.read(f"{package}/{name}") or b"" for name in files.listing(package)}


def load_rules(sources: Mapping[str, bytes]) -> Rules:
    """Load an agent's modules as a package, once for each version of them.

    Raises:
        SyntaxError, ImportError: they are not valid Python, or incomplete.
    """
    name = f"simulated_gateway_agent_{hashlib.sha256(repr(sorted(sources.items())).encode()).hexdigest()[:16]}"
    if name not in sys.modules:
        with tempfile.TemporaryDirectory() as folder:
            (Path(folder) / name).mkdir()
            for file, source in sources.items():
                (Path(folder) / name / file).parent.mkdir(exist_ok=True)
                (Path(folder) / name / file).write_bytes(source)
            _import_from(folder, name)
    return cast("Rules", sys.modules[name])


def _import_from(folder: str, name: str) -> None:
    sys.path.append(folder)
    try:
        importlib.import_module(name)
    finally:
        sys.path.remove(folder)
