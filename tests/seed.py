"""The seed of everything that tests draw at random; `.ci/long --seed` sets it."""

import os

SEED = os.environ.get("GONDOLIER_TEST_SEED", "")
"""Without one, every run draws the same."""
