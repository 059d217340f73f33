"""Servers of others are not touched even if clouds.yaml selects a version of Nova's API without tags.

At 2.1 Nova ignores the filter for the environment's servers and lists all servers.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.openstack.command_line import gondolier, listed
from tests.openstack.documents import environment
from tests.openstack.project import Project


@pytest.fixture
def old(project: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Project:
    """The project, with a clouds.yaml that was written for other tools."""
    clouds: dict[str, Any] = yaml.safe_load(project.bed.place.clouds.read_text())
    clouds["clouds"]["testbed"]["compute_api_version"] = "2.1"
    file = tmp_path / "clouds.yaml"
    file.write_text(yaml.safe_dump(clouds))
    monkeypatch.setenv("OS_CLIENT_CONFIG_FILE", str(file))
    return project


@pytest.fixture
def others(project: Project) -> Iterator[set[str]]:
    """Servers of somebody else, one of them with the name and metadata of one of our machines."""
    compute, inside = project.user.compute, project.user.network.find_network("private")
    image, flavor = project.user.image.find_image("debian-12"), compute.find_flavor("m1.small")
    wanted = {"payroll-db": {}, "mail": {}, "lab-kube-2-g1-000000": {"gondolier-machine": "kube-2"}}
    made = [
        compute.create_server(
            name=name, image_id=image.id, flavor_id=flavor.id, networks=[{"uuid": inside.id}], metadata=metadata
        )
        for name, metadata in wanted.items()
    ]
    for server in made:
        compute.wait_for_server(server, wait=120)
    yield {server.id for server in made}
    for server in made:
        compute.delete_server(server.id)
        compute.wait_for_delete(server, wait=120)


def running(project: Project, servers: set[str]) -> set[str]:
    """The running ones of these servers."""
    return {one.id for one in project.user.compute.servers() if one.id in servers and one.status == "ACTIVE"}


def test_others_stay_through_an_environments_life(old: Project, others: set[str]) -> None:
    old.deployed(environment(2, 1))
    assert running(old, others) == others
    old.deployed(environment(1, 1))
    assert old.plan() == []
    assert running(old, others) == others
    old.destroyed()
    assert {one.id for one in old.user.compute.servers()} == running(old, others) == others


def test_others_stay_when_orphans_are_removed(old: Project, others: set[str]) -> None:
    old.deployed(environment(1, 1))
    assert gondolier("abandon", "lab").returncode == 0
    assert [one["environment"] for one in listed()] == ["lab"]
    done = gondolier("orphans", "--cloud", "testbed", "--remove", "--yes")
    assert done.returncode == 0, done.stderr
    assert listed() == []
    assert {one.id for one in old.user.compute.servers()} == running(old, others) == others
