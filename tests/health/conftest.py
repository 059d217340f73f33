"""One lab for all tests of this folder."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.health.client import Visit
from tests.health.judging import await_soundness
from tests.health.site import Site, site_running, standing
from tests.kubernetes.lab import obstacle

_FAILURES = pytest.StashKey[int]()
"""How many tests had failed when the lab was last found sound."""


@pytest.fixture(scope="session")
def deployed(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Site, Visit]]:
    """The lab, and the client's first visit."""
    if reason := obstacle():
        pytest.skip(reason)
    if home := os.environ.get("GONDOLIER_TEST_SITE"):
        yield (site := standing(Path(home))), site.visit()
        return
    with site_running(tmp_path_factory.mktemp("home")) as site:
        yield site, site.visit()


@pytest.fixture
def site(deployed: tuple[Site, Visit], request: pytest.FixtureRequest) -> Site:
    """The lab, well and serving. A test that has passed has left it so."""
    session = request.session
    if session.stash.get(_FAILURES, None) != session.testsfailed:
        await_soundness(deployed[0])
        session.stash[_FAILURES] = session.testsfailed
    return deployed[0]
