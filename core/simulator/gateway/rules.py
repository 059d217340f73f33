"""The rules of the gateway agent that a machine has; the simulator uses only its functions without side effects."""

from __future__ import annotations

import hashlib
import importlib
import sys
import tempfile
from collections import ChainMap
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from types import SimpleNamespace
from typing import Any, Protocol, cast

from core.agent.gateway import decisions, objects, rendering, reports, settings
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


def rules_of(files: Files, argv: Sequence[str]) -> Rules:
    """Today's rules; up to 0.5.0, a machine has other ones in `gateway.py`, or in a package beside that."""
    program = next((word for word in argv if word.endswith("gateway.py")), "")
    if not program:
        modules = (decisions, objects, rendering, reports, settings)
        return cast("Rules", SimpleNamespace(**ChainMap(*map(vars, modules))))
    if not files.is_directory(package := f"{parent(program)}/gondolier_gateway"):
        return load_rules({"__init__.py": files.read(program) or b""})
    return load_rules({name: files.read(f"{package}/{name}") or b"" for name in files.listing(package)})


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
                (Path(folder) / name / file).write_bytes(source)
            _import_from(folder, name)
    return cast("Rules", sys.modules[name])


def _import_from(folder: str, name: str) -> None:
    sys.path.append(folder)
    try:
        importlib.import_module(name)
    finally:
        sys.path.remove(folder)
