"""A cluster and a Docker host deployed from a bundle, by a home with an empty cache, in a network without a way out."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from tests.kubernetes.applications import pod
from tests.kubernetes.closed import ClosedNetwork, closed_network
from tests.kubernetes.lab import Lab, document
from tests.kubernetes.someone import Entry, machines
from tests.mirror import store

pytestmark = pytest.mark.long

SUBNET, SHARED, NOBODY = "10.86.0.0/24", "10.86.0.5", "10.86.0.6"
SITE = {"name": "page", "image": "httpd:2.4", "ports": [{"port": 80, "scope": "public"}]}


@dataclass(frozen=True)
class Inside(Lab):
    """The command line in the closed network, without mirrors."""

    @property
    def environment(self) -> dict[str, str]:
        own = {name: value for name, value in super().environment.items() if not name.lower().endswith("_proxy")}
        return own | {"GONDOLIER_CACHE": str(self.home / "cache")}


@pytest.fixture(scope="module")
def hosts(lab: Lab, tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[Entry]]:
    with machines("closed", tmp_path_factory.mktemp("closed"), SUBNET, ("one", "two", "three", "four")) as found:
        for entry in found.values():
            lab.shell(entry, "echo nameserver 10.86.0.1 >/etc/resolv.conf")
        yield list(found.values())


@pytest.fixture(scope="module")
def network(hosts: list[Entry]) -> Iterator[ClosedNetwork]:
    with closed_network("lab-closed", SUBNET) as found:
        yield found


def wish(hosts: list[Entry], mirror: str = "") -> dict[str, Any]:
    """The base image lacks keepalived and Docker; one image is named by its digest."""
    one = {"count": 1, "max": 1}
    found: dict[str, Any] = json.loads(
        document(mirror, workers=one, gateways=one | {"address": SHARED}, nameservers=[NOBODY])
    )
    digest = json.loads((store.image_layout("busybox") / "index.json").read_text())["manifests"][0]["digest"]
    idle = {"name": "idle", "image": f"busybox:1.36@{digest}", "command": ["sleep", "3600"]}
    box: dict[str, Any] = {"kind": "DockerStandaloneHost", "name": "box", "applications": [SITE]}
    found["components"] += [box, pod("idle", idle)]
    for part in (found["components"][0], box):
        part["registry"] = {"mirror": mirror} if mirror else {}
    return found | {"environment": "closed", "provider": {"kind": "inventory", "machines": hosts}}


def apply(lab: Lab, declared: dict[str, Any]) -> None:
    (file := lab.home / "closed.yaml").write_text(json.dumps(declared))
    lab.run("apply", str(file))


@pytest.fixture(scope="module")
def bundle(lab: Lab, hosts: list[Entry], tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    file = tmp_path_factory.mktemp("carried") / "closed.bundle"
    apply(lab, wish(hosts, lab.registry))
    said = lab.run("bundle", "closed", str(file), "--image", "redis:8.2")
    lab.run("abandon", "closed")
    print(said)
    assert subprocess.check_output(["sha256sum", file], text=True).split()[0] in said
    assert list(file.parent.iterdir()) == [file]
    yield file
    file.unlink()


@pytest.fixture(scope="module")
def inside(bundle: Path, hosts: list[Entry], network: ClosedNetwork, tmp_path_factory: pytest.TempPathFactory) -> Lab:
    found = Inside(tmp_path_factory.mktemp("inside"), "", network.enter)
    apply(found, wish(hosts) | {"bundle": str(bundle)})
    found.run("deploy", "closed")
    return found


def test_everything_is_deployed_and_nothing_wants_out(inside: Lab, network: ClosedNetwork) -> None:
    pages = {
        one["component"]: network.run("curl", "-sf", "--noproxy", "*", f"http://{one['address']}:{one['port']}/")
        for one in inside.json("endpoints", "closed")
        if one["scope"] == "cloud"
    }
    assert "web-" in pages["web"]
    assert "It works!" in pages["box"]
    assert inside.plan("closed") == []
    assert network.attempts() == []


def test_images_are_kept_from_the_kubelets_collection(inside: Lab, hosts: list[Entry]) -> None:
    images = json.loads(inside.shell(hosts[1], "crictl images -o json"))["images"]
    assert all(image["pinned"] for image in images)
    assert ["docker.io/library/redis:8.2"] in [image["repoTags"] for image in images]


def test_a_document_that_needs_more_is_refused(inside: Lab, bundle: Path, hosts: list[Entry]) -> None:
    more = wish(hosts) | {"bundle": str(bundle)}
    more["components"][1]["applications"][0]["image"] = "postgres:17"
    apply(inside, more)
    assert "the bundle lacks the image docker.io/library/postgres:17" in inside.run("deploy", "closed", code=4)


def test_an_image_that_is_no_longer_needed_may_go(inside: Lab, bundle: Path, hosts: list[Entry]) -> None:
    less = wish(hosts) | {"bundle": str(bundle)}
    less["components"][0]["addons"] = {"metrics": False}
    apply(inside, less)
    inside.run("deploy", "closed")
    images = json.loads(inside.shell(hosts[1], "crictl images -o json"))["images"]
    assert ["metrics-server" in image["repoTags"][0] for image in images if not image["pinned"]] == [True]


def test_the_network_notes_a_machine_that_wants_out(inside: Lab, network: ClosedNetwork, hosts: list[Entry]) -> None:
    assert network.attempts() == []
    inside.shell(hosts[0], "curl -s --max-time 1 http://192.0.2.1/ || true")
    assert network.attempts() == ["192.0.2.1:80"]
