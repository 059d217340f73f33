"""For all tests: what time and chance may not decide, what the garbage collector may skip, and no kubeconfig."""

from __future__ import annotations

import gc
import os
import random
import signal

import pytest
from hypothesis import HealthCheck, settings

from tests.seed import SEED

# How fast examples are made and tried depends on who else uses the machine.
settings.register_profile(
    "default", derandomize=not SEED, deadline=None, max_examples=40, suppress_health_check=[HealthCheck.too_slow]
)
settings.register_profile("sweep", settings.get_profile("default"), max_examples=200)
settings.load_profile("default")
# These use the internet, so they run only if their folder is named.
collect_ignore = ["downloads"]
pytest_plugins = ["tests.skips", "tests.tiers"]
pytest.register_assert_rewrite(
    "tests.kubernetes.ledger_backups",
    "tests.outliving",
    "tests.simulator.deployments.inventory_site",
    "tests.simulator.live.applying",
    "tests.simulator.live.undoing",
    "tests.simulator.machines.local_trees",
    "tests.simulator.volumes.moving_claims",
    "tests.tui.documents.forms",
    "tests.tui.logs.helpers",
    "tests.unit.skipping_loop",
    "tests.unit.workloads.fake_runtime",
    "tests.unit.workloads.raw_objects",
    "tests.writers",
)


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    if SEED:
        config.option.hypothesis_seed = SEED
    # The collector looks as seldom as it does in the product's programs.
    gc.set_threshold(50_000, 20, 100)
    # No test, and no program that it starts, may connect to a cluster of the person who runs it.
    os.environ["KUBECONFIG"] = os.devnull
    # Nor may it ask a public registry about an image.
    os.environ["GONDOLIER_REGISTRY_MIRROR"] = "file:///dev/null"
    # A shell starts a background job with these ignored, which its programs would inherit; a user's do not.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    signal.signal(signal.SIGQUIT, signal.SIG_DFL)


def pytest_collection_finish() -> None:
    """Modules and tests stay to the end: the collector need not walk them."""
    gc.freeze()


@pytest.fixture
def chance() -> random.Random:
    """Chooses the points at which a run is killed."""
    return random.Random(SEED)
