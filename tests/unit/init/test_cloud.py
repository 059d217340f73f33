"""Whole proposals for a cloud's choices: image, flavor, network, layout, domain and settings."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml

from core.api.home.choices import CloudChoices, Flavor, Image, Quota
from core.backend.init.proposing import propose
from core.model.document import DocumentError, parse
from core.providers.openstack.client.configuration import cloud_names
from core.support.errors import Refusal
from tests.tui.fakes.documents import FakeDocuments
from tests.unit.init.user import User


def images(*names: str) -> tuple[Image, ...]:
    return tuple(Image(f"id-{name}", name) for name in names)


FLAVORS = (
    Flavor("1", "tiny", 1, 512, 1),
    Flavor("2", "small", 1, 2048, 20),
    Flavor("3", "gpu", 2, 4000, 40),
    Flavor("4", "medium", 2, 4096, 40),
    Flavor("5", "diskless", 4, 8192, 0),
)
CLOUD = CloudChoices(FLAVORS, images("cirros", "Debian 12"), (), (), ("office",), ("public",), ())


async def proposed(choices: CloudChoices = CLOUD, user: User | None = None, **fields: Any) -> Any:
    documents = FakeDocuments(clouds={"mycloud": asyncio.Future()})
    documents.clouds["mycloud"].set_result(choices)
    interview = (user or User()).interview(**{"cloud": "mycloud", "access": ["203.0.113.7"], **fields})
    return yaml.safe_load(await propose(interview, documents))


async def test_answers_lead_to_https() -> None:
    user = User("3", "203.0.113.7, 10.0.0.0/8", "Shop.Example.org.", "yes", "ada@example.org", "")
    document = await proposed(user=user, access=())
    chosen = {"image": "Debian 12", "flavor": "medium", "external_network": "public"}
    access = ["203.0.113.7/32", "10.0.0.0/8"]
    assert document["provider"] == {"kind": "openstack", "cloud": "mycloud", "access": access, **chosen}
    cluster, pod = document["components"]
    assert (document["protected"], cluster["acme"]) == (True, {"email": "ada@example.org"})
    assert pod["applications"][0]["ports"] == [{"port": 80, "scope": "public", "host": "shop.example.org"}]


@pytest.mark.parametrize("answers", [(), ("no", "")])
async def test_terms_are_never_accepted_by_default(answers: tuple[str, ...]) -> None:
    document = await proposed(user=(user := User(*answers)), servers=1, domain="shop.example.org")
    assert ("acme" in document["components"][0], "self-signed" in user.seen) == (False, True)


async def test_every_machine_gets_a_role() -> None:
    layouts = {1: "100", 2: "1010", 3: "300", 4: "3010", 5: "320", 6: "330", 7: "322", 12: "372"}
    for servers, counts in layouts.items():
        (cluster,) = parse(yaml.safe_dump(await proposed(servers=servers))).clusters()
        assert [group.model_dump()["count"] for group in cluster.groups] == list(map(int, counts))


@pytest.mark.parametrize(
    "names",
    [
        ("debian-12-genericcloud-amd64", "debian-12-arm64", "Debian 11", "Ubuntu 24.04"),
        ("gondolier-debian-13", "debian-12"),
        ("Ubuntu Server 24.04 LTS", "Ubuntu Server 24.04 LTS - NVIDIA", "ubuntu-22.10", "Rocky 9"),
        ("ubuntu-noble-20260101", "ubuntu-2004"),
        ("ours", "Debian 11"),
    ],
)
async def test_the_first_of_these_images_is_chosen(names: tuple[str, ...]) -> None:
    assert (await proposed(replace(CLOUD, images=images(*reversed(names)))))["provider"]["image"] == names[0]


async def test_an_images_properties_and_needs_count() -> None:
    image = Image("7", "base", min_disk=30, min_ram=8000, properties=(("os_distro", "debian"), ("os_version", "13.1")))
    provider = (await proposed(replace(CLOUD, images=(*images("cirros"), image))))["provider"]
    assert (provider["image"], provider["flavor"], provider["boot_volume"]) == ("base", "diskless", 30)


async def test_docker_hosts_are_smaller_and_work_without_floating_addresses() -> None:
    document = await proposed(replace(CLOUD, external_networks=()), docker=True, servers=2)
    assert {"flavor": "small", "network": "office", "reach": "direct"}.items() <= document["provider"].items()
    hosts = [(host["name"], host["floating_ip"], "applications" in host) for host in document["components"]]
    assert hosts == [("box-1", False, True), ("box-2", False, False)]


async def test_a_clouds_names_stay_text() -> None:
    assert (await proposed(replace(CLOUD, images=images("a: b # {c}"))))["provider"]["image"] == "a: b # {c}"


async def test_settings_are_added_and_checked() -> None:
    settings = {"version": "1.37", "addons.metrics": "false", "provider.nameservers": "[192.0.2.53]"}
    document = await proposed(settings=settings)
    assert {"version": "1.37", "addons": {"metrics": False}}.items() <= document["components"][0].items()
    assert document["provider"]["nameservers"] == ["192.0.2.53"]
    with pytest.raises(DocumentError, match="netwrok"):
        await proposed(settings={"netwrok": "flannel"})


@pytest.mark.parametrize(
    ("cloud", "fields", "message"),
    [
        ({"external_networks": ("a", "b")}, {}, "use --network with one of a, b"),
        ({"images": images("a", "b")}, {}, "use --image with one of a, b"),
        ({"images": images("Debian 11")}, {}, "no image of a supported system"),
        ({"quotas": (Quota("vCPUs", 5, 10),)}, {"servers": 3}, "quota of vCPUs: 6 more needed"),
        ({}, {"flavor": "tiny"}, "flavor tiny is too small"),
        ({}, {"image": "nope"}, "choose one of Debian 12, cirros"),
        ({}, {"access": ()}, "use --access"),
        ({}, {"access": ["me"]}, "not a valid network"),
        ({}, {"domain": "https://shop"}, "not a domain name"),
        ({}, {"acme_email": "ada"}, "not an email address"),
        ({}, {"domain": "shop.example.org", "docker": True}, "serves no domain names"),
        ({}, {"settings": {"workers.count": "2"}}, "follows from the number of machines"),
    ],
)
async def test_what_cannot_work_is_refused(cloud: dict[str, Any], fields: dict[str, Any], message: str) -> None:
    with pytest.raises(Refusal) as refused:
        await proposed(replace(CLOUD, **cloud), user := User(), **fields)
    assert message in f"{user.seen}{refused.value}"


def test_the_clouds_are_listed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (file := tmp_path / "clouds.yaml").write_text("clouds: {two: {}, one: {}}")
    monkeypatch.setenv("OS_CLIENT_CONFIG_FILE", str(file))
    assert cloud_names() == ("one", "two")
