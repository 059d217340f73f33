"""For all tests: what time may not decide, what the garbage collector need not look at, and no kubeconfig."""

from __future__ import annotations

import gc
import os

from hypothesis import HealthCheck, settings

# How fast examples are made and tried depends on who else uses the machine.
settings.register_profile("default", deadline=None, max_examples=40, suppress_health_check=[HealthCheck.too_slow])
settings.register_profile("sweep", settings.get_profile("default"), max_examples=200)
settings.load_profile("default")


def pytest_configure() -> None:
    """The collector looks as seldom as it does in the product's programs."""
    gc.set_threshold(50_000, 20, 100)
    # No test, and no program that it starts, may connect to a cluster of the person who runs it.
    os.environ["KUBECONFIG"] = os.devnull


def pytest_collection_finish() -> None:
    """Modules and tests stay to the end: the collector need not walk them."""
    gc.freeze()
