"""Objects without an environment are found by their mark, and removed if they are this home's or were named."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from core.store.store import Store
from tests.openstack.command_line import gondolier, list_orphans
from tests.openstack.inventory import inventory
from tests.openstack.project import Project

pytestmark = pytest.mark.long


def test_an_abandoned_environment_is_listed_and_removed(project: Project, baseline: dict[str, list[str]]) -> None:
    project.deployed()
    assert list_orphans() == [], "what belongs to an environment is no orphan"
    abandoned = gondolier("abandon", "lab")
    assert abandoned.returncode == 0, abandoned.stderr
    (orphan,) = list_orphans()
    assert (orphan["environment"], orphan["ours"]) == ("lab", True)
    kinds = {description.rpartition(" ")[0] for description in orphan["objects"]}
    assert {"server", "server group", "port", "network", "router", "security group", "floating address"} <= kinds
    completed = gondolier("orphans", "--cloud", "testbed", "--remove", "--yes")
    assert completed.returncode == 0, completed.stderr
    assert "all resources of lab removed from cloud testbed" in completed.stderr
    assert list_orphans() == []
    assert inventory(project.bed.place.clouds) == baseline


def test_what_another_home_made_is_left_alone_until_it_is_named(
    project: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    project.deployed()
    identity = project.store.environments.require("lab").id.replace("-", "")[:12]
    with monkeypatch.context() as patch:
        patch.setenv("GONDOLIER_HOME", str(tmp_path / "elsewhere"))
        (orphan,) = list_orphans()
        assert (orphan["id"], orphan["ours"]) == (identity, False)
        assert gondolier("orphans", "--cloud", "testbed", "--remove", "--yes").returncode == 0
        assert len(list(project.user.compute.servers())) == 3
        assert project.plan() == []
        completed = gondolier("orphans", "--cloud", "testbed", "--remove", "--yes", "--id", identity)
        assert completed.returncode == 0, completed.stderr
    assert list(project.user.compute.servers()) == []


def test_orphans_without_a_cloud_asks_for_the_cloud_option(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "home"))
    completed = gondolier("orphans")
    assert completed.returncode == 4
    assert "this home has no environment in a cloud – name one of clouds.yaml with --cloud" in completed.stderr
    with Store(tmp_path / "home") as store:
        assert store.environments.list() == []
    shutil.rmtree(tmp_path / "home")


def test_forms_are_filled_from_the_cloud(project: Project) -> None:
    import asyncio

    from core.backend import Backend

    choices = asyncio.run(Backend(project.store).documents.choices("testbed"))
    assert [flavor.name for flavor in choices.flavors if not flavor.shortfall()] == [
        "m1.small",
        "m1.too-big",
        "m1.medium",
    ]
    assert [(image.name, image.matches("os_distro=debian")) for image in choices.images] == [("debian-12", True)]
    assert choices.zones == ("nova",)
    assert "private" in choices.networks
    assert choices.external_networks == ("public",)
    servers = choices.quota("servers")
    assert servers is not None
    assert (servers.used, servers.limit, servers.share) == (0, 10, 0.0)
    assert {"vCPUs", "MiB of memory", "ports", "floating addresses"} <= {quota.name for quota in choices.quotas}
