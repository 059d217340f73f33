"""Importing this imports what commands need; the process from which they are forked does so once."""

import gc
import pkgutil
from importlib import import_module

from core.support.gc_tuning import tune_garbage_collection

tune_garbage_collection()
for package in map(import_module, ("core.cli", "core.backend", "core.remote", "core.providers.simulated")):
    for module in pkgutil.walk_packages(package.__path__, f"{package.__name__}."):
        import_module(module.name)
for name in ("aiodocker", "asyncssh", "tests.simulator.crash.run", "tests.simulator.histories.commands"):
    import_module(name)
gc.freeze()
