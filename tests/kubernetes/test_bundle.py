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
from tests.kubernetes.closed_network import ClosedNetwork, closed_network
from tests.kubernetes.inventory_machines import Entry, machines
from tests.kubernetes.lab import Lab, document
from tests.mirror import store
from tests.mirror.charts import repository, version_of
from tests.releases import needs_helm, release

pytestmark = [pytest.mark.long, needs_helm]

Component = dict[str, Any]

SUBNET, SHARED, NOBODY = "10.86.0.0/24", "10.86.0.5", "10.86.0.6"
SITE = {"name": "page", "image": "httpd:2.4", "ports": [{"port": 80, "scope": "public"}]}


@dataclass(frozen=True)
class Inside(Lab):
    """The command line in the closed network, without mirrors."""

    @property
    def environment(self) -> dict[str, str]:
        variables = {name: value for name, value in super().environment.items() if not name.lower().endswith("_proxy")}
        return variables | {"GONDOLIER_CACHE": str(self.home / "cache")}


@pytest.fixture(scope="module")
def hosts(lab: Lab, tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[Entry]]:
    with machines("closed", tmp_path_factory.mktemp("closed"), SUBNET, ("one", "two", "three", "four")) as entries:
        for entry in entries.values():
            lab.shell(entry, "echo nameserver 10.86.0.1 >/etc/resolv.conf")
        yield list(entries.values())


@pytest.fixture(scope="module")
def network(hosts: list[Entry]) -> Iterator[ClosedNetwork]:
    with closed_network("lab-closed", SUBNET) as closed:
        yield closed


@pytest.fixture(scope="module")
def chart(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Component]:
    """A release whose repository is outside the closed network, and whose image nothing else in the cluster has.

    Its Service has the name of the application in the pod before it, and takes that name.
    """
    folder = tmp_path_factory.mktemp("charts")
    subprocess.run(["helm", "create", folder / "site"], check=True, capture_output=True)
    with repository(folder, folder / "site") as url:
        source = {"chart": "site", "repository": url, "version": version_of(folder / "site")}
        yield release("site", cluster="alpha", values={"image": {"repository": "httpd", "tag": "2.4"}}, **source)


def declaration(hosts: list[Entry], chart: Component, mirror: str = "") -> dict[str, Any]:
    """The base image lacks keepalived and Docker; one image is named by its digest."""
    single = {"count": 1, "max": 1}
    base: dict[str, Any] = json.loads(
        document(mirror, workers=single, gateways=single | {"address": SHARED}, nameservers=[NOBODY])
    )
    digest = json.loads((store.image_layout("busybox") / "index.json").read_text())["manifests"][0]["digest"]
    idle = {"name": "idle", "image": f"busybox:1.36@{digest}", "command": ["sleep", "3600"]}
    box: dict[str, Any] = {"kind": "DockerStandaloneHost", "name": "box", "applications": [SITE]}
    base["components"] += [box, pod("idle", idle), chart]
    for part in (base["components"][0], box):
        part["registry"] = {"mirror": mirror} if mirror else {}
    return base | {"environment": "closed", "provider": {"kind": "inventory", "machines": hosts}}


def apply(lab: Lab, declared: dict[str, Any]) -> None:
    (file := lab.home / "closed.yaml").write_text(json.dumps(declared))
    lab.run("apply", str(file))


@pytest.fixture(scope="module")
def bundle(lab: Lab, hosts: list[Entry], chart: Component, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    file = tmp_path_factory.mktemp("carried") / "closed.bundle"
    apply(lab, declaration(hosts, chart, lab.registry))
    output = lab.run("bundle", "closed", str(file), "--image", "redis:8.2")
    lab.run("abandon", "closed")
    print(output)
    assert subprocess.check_output(["sha256sum", file], text=True).split()[0] in output
    assert list(file.parent.iterdir()) == [file]
    yield file
    file.unlink()


@pytest.fixture(scope="module")
def inside(
    bundle: Path, hosts: list[Entry], chart: Component, network: ClosedNetwork, tmp_path_factory: pytest.TempPathFactory
) -> Lab:
    offline = Inside(tmp_path_factory.mktemp("inside"), "", network.enter)
    apply(offline, declaration(hosts, chart) | {"bundle": str(bundle)})
    offline.run("deploy", "closed")
    return offline


def test_everything_is_deployed_without_outbound_traffic(inside: Lab, network: ClosedNetwork) -> None:
    pages = {
        endpoint["component"]: network.run(
            "curl", "-sf", "--noproxy", "*", f"http://{endpoint['address']}:{endpoint['port']}/"
        )
        for endpoint in inside.json("endpoints", "closed")
        if endpoint["scope"] == "cloud"
    }
    assert "web-" in pages["web"]
    assert "It works!" in pages["box"]
    assert inside.component("closed", "site")["ready_replicas"] == 1
    assert inside.plan("closed") == []
    assert network.attempts() == []


def test_images_are_pinned_against_garbage_collection(inside: Lab, hosts: list[Entry]) -> None:
    images = json.loads(inside.shell(hosts[1], "crictl images -o json"))["images"]
    assert all(image["pinned"] for image in images)
    assert ["docker.io/library/redis:8.2"] in [image["repoTags"] for image in images]


def test_a_document_that_needs_more_is_refused(inside: Lab, bundle: Path, hosts: list[Entry], chart: Component) -> None:
    larger = declaration(hosts, chart) | {"bundle": str(bundle)}
    larger["components"][1]["applications"][0]["image"] = "postgres:17"
    apply(inside, larger)
    assert "the bundle lacks the image docker.io/library/postgres:17" in inside.run("deploy", "closed", code=4)


def test_an_image_that_is_no_longer_needed_is_unpinned(
    inside: Lab, bundle: Path, hosts: list[Entry], chart: Component
) -> None:
    smaller = declaration(hosts, chart) | {"bundle": str(bundle)}
    smaller["components"][0]["addons"] = {"metrics": False}
    apply(inside, smaller)
    inside.run("deploy", "closed")
    images = json.loads(inside.shell(hosts[1], "crictl images -o json"))["images"]
    assert ["metrics-server" in image["repoTags"][0] for image in images if not image["pinned"]] == [True]


def test_the_closed_network_records_outbound_traffic(inside: Lab, network: ClosedNetwork, hosts: list[Entry]) -> None:
    assert network.attempts() == []
    inside.shell(hosts[0], "curl -s --max-time 1 http://192.0.2.1/ || true")
    assert network.attempts() == ["192.0.2.1:80"]
