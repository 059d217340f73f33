"""Machines with the operator and a database of three instances for each file, and a client that writes to it."""

from __future__ import annotations

import subprocess
from collections.abc import Generator, Iterator
from contextlib import suppress

import pytest

from tests.kubernetes.cloudnative_pg.site import IMAGES, NAME, Site
from tests.kubernetes.lab import Lab, lab_running
from tests.kubernetes.ledger import Ledger
from tests.mirror import cloudnative_pg


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    if report.failed and (site := getattr(item, "funcargs", {}).get("site")):
        # Raised here, it would end pytest, and the test's own failure would be lost.
        with suppress(AssertionError, subprocess.TimeoutExpired):
            report.sections.append(("the operator", site.evidence()))
    return report


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with lab_running(Lab, tmp_path_factory.mktemp("home"), IMAGES) as lab:
        yield (site := Site(lab))
        # A restore may have moved it to another home.
        site.lab.run("destroy", NAME, "--yes", code=None)


@pytest.fixture(scope="module")
def ledger(site: Site) -> Iterator[Ledger]:
    """One deployment brings the machines, the operator, and the database that its webhooks must admit."""
    cloudnative_pg.push_image(site.lab.registry)
    site.apply()
    site.run("deploy", NAME)
    site.wait_until_healthy()
    with site.ledger() as writing:
        writing.wait_for_writes()
        yield writing
