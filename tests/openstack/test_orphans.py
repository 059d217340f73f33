"""Objects without an environment are found by their mark, and removed if they are this home's or were named."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from core.store.store import Store
from tests.openstack.command_line import gondolier, listed
from tests.openstack.inventory import inventory
from tests.openstack.project import Project


def test_an_abandoned_environment_is_listed_and_removed(project: Project, bare: dict[str, list[str]]) -> None:
    project.deployed()
    assert listed() == [], "what belongs to an environment is no orphan"
    abandoned = gondolier("abandon", "lab")
    assert abandoned.returncode == 0, abandoned.stderr
    (orphan,) = listed()
    assert (orphan["environment"], orphan["ours"]) == ("lab", True)
    kinds = {words.rpartition(" ")[0] for words in orphan["objects"]}
    assert {"server", "server group", "port", "network", "router", "security group", "floating address"} <= kinds
    done = gondolier("orphans", "--cloud", "testbed", "--remove", "--yes")
    assert done.returncode == 0, done.stderr
    assert "all resources of lab removed from cloud testbed" in done.stderr
    assert listed() == []
    assert inventory(project.bed.place.clouds) == bare


def test_what_another_home_made_is_left_alone_until_it_is_named(
    project: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    project.deployed()
    identity = project.store.environments.require("lab").id.replace("-", "")[:12]
    with monkeypatch.context() as patch:
        patch.setenv("GONDOLIER_HOME", str(tmp_path / "elsewhere"))
        (orphan,) = listed()
        assert (orphan["id"], orphan["ours"]) == (identity, False)
        assert gondolier("orphans", "--cloud", "testbed", "--remove", "--yes").returncode == 0
        assert len(list(project.user.compute.servers())) == 3
        assert project.plan() == []
        done = gondolier("orphans", "--cloud", "testbed", "--remove", "--yes", "--id", identity)
        assert done.returncode == 0, done.stderr
    assert list(project.user.compute.servers()) == []


def test_without_a_cloud_to_look_at_it_says_what_to_name(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "home"))
    done = gondolier("orphans")
    assert done.returncode == 4
    assert "this home has no environment in a cloud – name one of clouds.yaml with --cloud" in done.stderr
    with Store(tmp_path / "home") as store:
        assert store.environments.list() == []
    shutil.rmtree(tmp_path / "home")


def test_forms_are_filled_from_the_cloud(project: Project) -> None:
    import asyncio

    from core.backend import Backend

    found = asyncio.run(Backend(project.store).documents.choices("testbed"))
    assert [one.name for one in found.flavors if not one.shortfall()] == ["m1.small", "m1.too-big", "m1.medium"]
    assert [(one.name, one.matches("os_distro=debian")) for one in found.images] == [("debian-12", True)]
    assert found.zones == ("nova",)
    assert "private" in found.networks
    assert found.external_networks == ("public",)
    servers = found.quota("servers")
    assert servers is not None
    assert (servers.used, servers.limit, servers.share) == (0, 10, 0.0)
    assert {"vCPUs", "MiB of memory", "ports", "floating addresses"} <= {one.name for one in found.quotas}
