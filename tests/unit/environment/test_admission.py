"""Which operating systems an environment's machines and images may have."""

from __future__ import annotations

import re
from pathlib import Path
from types import SimpleNamespace

import pytest

from core.api.home.choices import Image
from core.api.home.distributions import DISTRIBUTIONS
from core.environment.checks.machines import Admission
from core.model.schema.cluster import KubernetesCluster
from core.providers.base import MachineSpec
from core.providers.openstack.provider import OpenStackCloud
from core.providers.systems import SYSTEMS, stated_system
from core.support.errors import Refusal
from tests.unit.providers.host_facts import host

CLUSTER = KubernetesCluster(name="alpha", version="1.36")
OLD, OLD_IN_USE = host(os_version="11"), host(os_version="11", mark=b"{}")
NEW_ENVIRONMENT = Admission({"kube-1": OLD}, restoring=False)


@pytest.mark.parametrize(
    ("os_id", "version", "title"),
    [("debian", "11", "Debian 11"), ("ubuntu", "25.10", "Ubuntu 25.10"), ("debian", "", "Debian testing or unstable")],
)
def test_an_unlisted_release_is_refused(os_id: str, version: str, title: str) -> None:
    with pytest.raises(Refusal, match=f"^kube-2: {title} is not supported – use one of Debian 12, "):
        NEW_ENVIRONMENT.check(CLUSTER, "kube-2", host(os_id=os_id, os_version=version))


def test_an_environment_keeps_the_release_that_it_runs_on() -> None:
    assert NEW_ENVIRONMENT.check(CLUSTER, "kube-2", OLD_IN_USE) == ""
    assert Admission({"kube-1": OLD_IN_USE}, restoring=False).check(CLUSTER, "kube-2", OLD) == ""
    assert Admission({}, restoring=True).check(CLUSTER, "kube-2", OLD) == ""


def test_a_new_node_is_warned_of_a_known_fault() -> None:
    assert "AppArmor" in NEW_ENVIRONMENT.check(CLUSTER, "kube-2", host(os_id="ubuntu", os_version="26.04"))
    assert NEW_ENVIRONMENT.check(CLUSTER, "kube-2", host(os_id="ubuntu", os_version="24.04")) == ""


async def test_an_image_is_refused_by_what_it_states() -> None:
    async def image(name: str) -> Image:
        return Image(name, name, properties=(("os_distro", "debian"), ("os_version", name.removeprefix("debian-"))))

    cloud = object.__new__(OpenStackCloud)
    cloud._offerings = SimpleNamespace(image=image)
    specs = [
        MachineSpec("lab", "alpha", "worker", "kube-2", Path(), "", options=(("image", name),))
        for name in ("debian-12", "debian-latest", "debian-11")
    ]
    await NEW_ENVIRONMENT.check_images(cloud, specs[:2])
    with pytest.raises(Refusal, match=r"^image debian-11: Debian 11 is not supported"):
        await NEW_ENVIRONMENT.check_images(cloud, specs)
    await Admission({"kube-1": OLD_IN_USE}, restoring=False).check_images(cloud, specs)


@pytest.mark.parametrize(
    ("distribution", "version", "system"),
    [
        ("Debian", "12.5", "debian 12"),
        ("ubuntu", "24.04.1", "ubuntu 24.04"),
        ("ubuntu", "2404", ""),
        ("debian", "bookworm", ""),
        ("debian", "20260105", ""),
        ("", "12", ""),
    ],
)
def test_only_a_clear_statement_of_an_image_counts(distribution: str, version: str, system: str) -> None:
    assert stated_system(distribution, version) == system


def test_the_manual_lists_the_systems_and_images_are_built_for_listed_ones() -> None:
    pages = Path(__file__).parents[3] / "docs/reference"
    (sentence,) = re.findall(r"(?m)^Machines run .*", (pages / "machines.md").read_text())
    rows = "".join(re.findall(r"(?m)^\| .*? \|", (pages / "tested.md").read_text()))
    for text in (sentence, rows):
        assert [name.lower() for name in re.findall(r"(?:Debian|Ubuntu) [\d.]+", text)] == [*SYSTEMS]
    assert {name.replace("-", " ") for name in DISTRIBUTIONS} <= SYSTEMS.keys()
