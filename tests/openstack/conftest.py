"""One real control plane for all tests in this directory."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from core.store.store import Store
from tests.kubernetes.lab import Wire, remove_namespace
from tests.mirror import store
from tests.openstack.documents import environment
from tests.openstack.hook import FILE, clear
from tests.openstack.inventory import inventory
from tests.openstack.project import Project
from tests.openstack.testbed.install import obstacle
from tests.openstack.testbed.place import kept
from tests.openstack.testbed.services import Testbed, running

ROOT = Path(__file__).parents[2]

WIRE = Wire("openstack-registry", "osreg0", "osreg1", "10.78.1.1", "10.78.1.2")
"""The image registry for the machines of the end-to-end test."""


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Skip all tests, with the reason, if the services cannot run here."""
    reason = obstacle()
    for item in items:
        if Path(__file__).parent in item.path.parents:
            item.add_marker(pytest.mark.openstack)
            # openstacksdk emits deprecation warnings about itself at every request.
            for kind in ("DeprecationWarning", "PendingDeprecationWarning"):
                item.add_marker(pytest.mark.filterwarnings(f"ignore::{kind}"))
            if reason:
                item.add_marker(pytest.mark.skip(reason=reason))


@pytest.fixture(scope="session")
def bed(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Testbed]:
    """The control plane; its hook creates machines only while a test has stored settings."""
    clear(kept())
    remove_namespace(WIRE)
    hook = tmp_path_factory.mktemp("hook") / "hook"
    quick = f'[ -e "$OSTB_DIR/{FILE}" ] || exit 0'
    variables = f"PYTHONPATH={ROOT} GONDOLIER_CACHE={store.cache() / 'product'}"
    hook.write_text(f'#!/bin/sh\n{quick}\n{variables} exec {sys.executable} -m tests.openstack.hook "$@"\n')
    hook.chmod(0o755)
    with running(tmp_path_factory.mktemp("testbed"), str(hook), public="10.88.0") as testbed:
        yield testbed


@pytest.fixture(scope="session")
def baseline(bed: Testbed) -> dict[str, list[str]]:
    """The objects of the project `demo` before any test, which must be the same after the tests of each file."""
    return inventory(bed.place.clouds)


@pytest.fixture
def project(bed: Testbed, baseline: dict[str, list[str]], tmp_path: Path) -> Iterator[Project]:
    """A separate home and the project `demo`, which is cleaned up at the end."""
    with _at_home(bed, tmp_path) as demo:
        yield demo
    assert inventory(bed.place.clouds) == baseline


@pytest.fixture(scope="module")
def shared(bed: Testbed, baseline: dict[str, list[str]], tmp_path_factory: pytest.TempPathFactory) -> Iterator[Project]:
    """The same, shared by a file's tests, each of which starts with a deployment of the declared environment."""
    with _at_home(bed, tmp_path_factory.mktemp("shared")) as demo:
        yield demo
    assert inventory(bed.place.clouds) == baseline


@contextmanager
def _at_home(bed: Testbed, directory: Path) -> Iterator[Project]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("OS_CLIENT_CONFIG_FILE", str(bed.place.clouds))
        patch.setenv("GONDOLIER_HOME", str(directory / "home"))
        patch.setenv("GONDOLIER_CONFIG", str(directory / "config.toml"))
        with Store() as home:
            demo = Project(bed, home, environment())
            yield demo
            demo.clean()
