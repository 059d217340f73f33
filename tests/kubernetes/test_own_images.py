"""A site from a folder, without a registry, on a real cluster of one machine and on a real Docker host."""

from __future__ import annotations

import shutil
import urllib.request
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.buildah import needs_buildah
from tests.consent import accepting
from tests.kubernetes.inventory_machines import Entry, machines
from tests.kubernetes.lab import Lab, public_url
from tests.kubernetes.own_site import OwnSite
from tests.kubernetes.steady_requests import Requests

pytestmark = [pytest.mark.long, pytest.mark.timeout(900), needs_buildah]


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> OwnSite:
    prepared = OwnSite(tmp_path_factory.mktemp("site"))
    prepared.prepare(20_000_000)
    return prepared


@pytest.fixture
def rented(lab: Lab, tmp_path: Path) -> Iterator[list[Entry]]:
    with machines("owner", tmp_path, "10.87.0.0/24", ("first", "second")) as entries:
        yield list(entries.values())


def page(lab: Lab, name: str) -> bytes:
    with urllib.request.urlopen(f"{public_url(lab.json('endpoints', name))}version", timeout=10) as answer:
        return bytes(answer.read())


def received(lab: Lab, machine: Entry) -> int:
    return int(lab.shell(machine, "cat /sys/class/net/host0/statistics/rx_bytes"))


@pytest.mark.parametrize("name", ["pod", "host"])
def test_versions_travel_by_their_layers(lab: Lab, site: OwnSite, rented: list[Entry], name: str) -> None:
    user, (first, second) = site.user(lab), rented
    site.write("one")
    foreign = site.document(name, lab.registry, first, dockerfile="foreign", platform="linux/arm64")
    assert "it has amd64" in user.run("up", "--yes", foreign, code=4)
    user.run("up", "--yes", file := site.document(name, lab.registry, first))
    assert page(user, name).startswith(b"one") and "no changes" in user.run("up", "--yes", file)

    site.write("two")
    before, requests = received(user, first), Requests(f"{public_url(user.json('endpoints', name))}version")
    requests.start()
    try:
        print(user.run("up", "--yes", file))
    finally:
        requests.finish()
    assert page(user, name).startswith(b"two")
    assert not requests.failures
    assert received(user, first) - before < 5_000_000

    # The kubelet's and an administrator's clean-up leave what a roll-back needs, or it is sent again.
    user.shell(first, "crictl rmi --prune" if name == "pod" else "command -v docker && docker image prune -af || true")
    site.write("one")
    user.run("up", "--yes", file)
    assert page(user, name).startswith(b"one")

    (secret := site.folder / "passphrase").write_text("open sesame")
    backup = ("--passphrase-file", str(secret))
    user.run("backup", name, str(site.folder / f"{name}.backup"), *backup)
    user.run("destroy", name, "--yes")
    site.write("unreleased")
    moved = site.document(name, lab.registry, second)
    accepting(user.run, "restore", str(site.folder / f"{name}.backup"), "--document", moved, "--yes", *backup)
    assert page(user, name).startswith(b"one")
    user.run("destroy", name, "--yes")


def test_the_backup_is_enough_on_a_former_docker_host(
    lab: Lab, site: OwnSite, rented: list[Entry], tmp_path: Path
) -> None:
    user, (first, second) = site.user(lab), rented
    (secret := tmp_path / "passphrase").write_text("open sesame")
    backup = (str(tmp_path / "pod.backup"), "--passphrase-file", str(secret))
    for name, machine in {"host": second, "pod": first}.items():
        site.write(name)
        user.run("up", "--yes", site.document(name, lab.registry, machine))
    user.run("backup", "pod", *backup)
    for name in ("host", "pod"):
        user.run("destroy", name, "--yes")
    assert user.shell(second, "systemctl is-active containerd").strip() == "active", "Debian's, for Docker"

    (home := tmp_path / "new-computer").mkdir()
    (successor := Lab(home, lab.registry)).configure()
    without_folder = str(shutil.copy(site.document("pod", lab.registry, second), home))
    successor.run("restore", *backup, "--document", without_folder, "--yes")
    assert page(successor, "pod").startswith(b"pod")
    assert successor.plan("pod") == []
    successor.run("status", "pod", "--check")
    successor.run("destroy", "pod", "--yes")
