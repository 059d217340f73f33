"""The clusters and the choice of specs; `calico` is shared by the modules that run together."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.conformance import specs
from tests.conformance.clusters import Cluster, running
from tests.kubernetes.conftest import lab
from tests.kubernetes.lab import Lab, obstacle
from tests.mirror import conformance

__all__ = ["lab"]


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--specs", default="", metavar="REGEX", help="run only the conformance specs with such names")


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Everything here needs real machines; where they cannot be, each test says why it does not run."""
    reason = obstacle()
    for item in items:
        if Path(__file__).parent in item.path.parents:
            item.add_marker(pytest.mark.kubernetes)
            if reason:
                item.add_marker(pytest.mark.skip(reason=reason))


@pytest.fixture(scope="session")
def selection(request: pytest.FixtureRequest) -> specs.Selection:
    """The specs to run; a test names it first, so that a mistake shows before a cluster is deployed."""
    conformance.ensure()
    return specs.select(request.config.getoption("--specs"))


@pytest.fixture(scope="session")
def calico(lab: Lab) -> Iterator[Cluster]:
    """One control plane, two workers and a gateway, with the firewall and WireGuard."""
    yield from running(lab, "calico")


@pytest.fixture(scope="session")
def flannel(lab: Lab) -> Iterator[Cluster]:
    """The same on Flannel, with three control planes and without WireGuard."""
    yield from running(lab, "flannel")
