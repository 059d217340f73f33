"""Keeps documented module names of earlier releases importable."""

from __future__ import annotations

import importlib
import sys
from collections.abc import Sequence
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import TYPE_CHECKING, cast

if TYPE_CHECKING:
    from importlib.abc import Loader

NAMES = {
    "core.console": "core.compatibility.console",
    "core.containers": "core.workloads",
    "core.containers.library": "core.catalogue.classes",
}
"""Legacy module names, with the modules that provide their public names."""


class _LegacyModuleFinder:
    """Creates a module with a legacy name when it is first imported.

    The base classes of finders are optional, and their module would delay the start
    (docs.python.org/3/library/importlib.html, `importlib.abc`).
    """

    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        return ModuleSpec(fullname, cast("Loader", self), is_package=True) if fullname in NAMES else None

    def create_module(self, spec: ModuleSpec) -> None:
        """Use Python's default module creation."""

    def exec_module(self, module: ModuleType) -> None:
        current = importlib.import_module(NAMES[module.__name__])
        names = getattr(current, "__all__", ())
        module.__dict__.update({name: getattr(current, name) for name in names}, __all__=names, __doc__=current.__doc__)


def install_finder() -> None:
    """Make the legacy names importable."""
    sys.meta_path.append(_LegacyModuleFinder())
