"""One real lab for all tests of this folder; they run in the order of their files, as its life goes."""

from __future__ import annotations

import time
from collections.abc import Generator, Iterator
from pathlib import Path

import pytest

from tests.kubernetes.evidence import gathered
from tests.kubernetes.fence import services_fenced
from tests.kubernetes.lab import Lab, document, lab_running, obstacle

pytestmark = pytest.mark.kubernetes

_ENVIRONMENTS = {
    "deployed": "lab",
    "mini": "mini",
    "planes": "planes",
    "years": "years",
    "secure": "secure",
    "single": "single",
    "story": "story",
}
"""Which environment a test with this fixture is about."""


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Everything here needs real machines; where they cannot be, each test says why it does not run."""
    reason = obstacle()
    for item in items:
        if Path(__file__).parent in item.path.parents:
            item.add_marker(pytest.mark.kubernetes)
            if reason:
                item.add_marker(pytest.mark.skip(reason=reason))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Add diagnostics of the machines to the report of a failed test, as they are gone when it is read."""
    report = yield
    for fixture, environment in _ENVIRONMENTS.items():
        lab = getattr(item, "funcargs", {}).get(fixture)
        if report.failed and isinstance(lab, Lab):
            report.sections.append((f"the machines of {environment}", "\n".join(gathered(lab, environment))))
    return report


@pytest.fixture(scope="session", autouse=True)
def _fenced() -> Iterator[None]:
    with services_fenced():
        yield


@pytest.fixture(scope="session")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    with lab_running(Lab, tmp_path_factory.mktemp("home")) as running:
        yield running


@pytest.fixture(scope="session")
def deployed(lab: Lab) -> Lab:
    """The sample document, deployed."""
    file = lab.home / "lab.yaml"
    file.write_text(document(lab.registry))
    lab.run("apply", str(file))
    started = time.monotonic()
    lab.run("deploy", "lab")
    print(f"deployed in {time.monotonic() - started:.1f} s, machines and base image included")
    return lab


@pytest.fixture(scope="session")
def kubeconfig(deployed: Lab) -> Path:
    """An administrator's kubeconfig in a file of its own."""
    path = deployed.home / "kubeconfig"
    path.write_text(deployed.run("kubeconfig", "lab/alpha"))
    path.chmod(0o600)
    return path
