"""For all tests of the cloud: why they cannot run, and what the cloud says after a failure."""

from __future__ import annotations

from collections.abc import Generator
from pathlib import Path

import pytest

from tests.cloud.host import Cloud
from tests.cloud.system import HOST_SYSTEM
from tests.kubernetes.lab import obstacle
from tests.vms.image import PATIENCE


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    reason = obstacle() or (
        "" if HOST_SYSTEM.root.is_dir() else "the cloud is not installed: see tests/cloud/README.md"
    )
    for item in items:
        if Path(__file__).parent in item.path.parents:
            item.add_marker(pytest.mark.timeout(2 * PATIENCE))
            # openstacksdk emits deprecation warnings about itself at every request.
            item.add_marker(
                pytest.mark.filterwarnings("ignore::PendingDeprecationWarning", "ignore::DeprecationWarning")
            )
            if reason:
                item.add_marker(pytest.mark.skip(reason=reason))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    cloud = getattr(item, "funcargs", {}).get("cloud")
    if report.failed and report.when != "teardown" and isinstance(cloud, Cloud):
        report.sections.append(("the cloud", cloud.evidence()))
    return report
