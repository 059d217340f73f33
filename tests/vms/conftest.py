"""For all tests of virtual machines: why they cannot run, and what a machine says after a failure."""

from __future__ import annotations

import shutil
from collections.abc import Generator
from pathlib import Path

import pytest

from tests.kubernetes.lab import obstacle
from tests.vms.image import PATIENCE
from tests.vms.machine import VirtualMachine

_PROGRAMS = ("qemu-system-x86_64", "qemu-img", "genisoimage", "dnsmasq")


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    reason = obstacle() or ("" if all(map(shutil.which, _PROGRAMS)) else "virtual machines need: sh tests/vms/setup")
    for item in items:
        if Path(__file__).parent in item.path.parents:
            item.add_marker(pytest.mark.timeout(3 * PATIENCE))
            if reason:
                item.add_marker(pytest.mark.skip(reason=reason))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    machine = getattr(item, "funcargs", {}).get("machine")
    if report.failed and report.when != "teardown" and isinstance(machine, VirtualMachine):
        report.sections.append(("the virtual machine", machine.evidence()))
    return report
