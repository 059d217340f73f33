"""Servers of others are not touched even if clouds.yaml selects a version of Nova's API without tags.

At 2.1 Nova ignores the filter for the environment's servers and lists all servers.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.openstack.command_line import gondolier, list_orphans
from tests.openstack.documents import environment
from tests.openstack.project import Project

pytestmark = pytest.mark.long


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
    metadata_by_name = {"payroll-db": {}, "mail": {}, "lab-kube-2-g1-000000": {"gondolier-machine": "kube-2"}}
    servers = [
        compute.create_server(
            name=name, image_id=image.id, flavor_id=flavor.id, networks=[{"uuid": inside.id}], metadata=metadata
        )
        for name, metadata in metadata_by_name.items()
    ]
    for server in servers:
        compute.wait_for_server(server, wait=120)
    yield {server.id for server in servers}
    for server in servers:
        compute.delete_server(server.id)
        compute.wait_for_delete(server, wait=120)


def running(project: Project, servers: set[str]) -> set[str]:
    """The running ones of these servers."""
    return {
        server.id for server in project.user.compute.servers() if server.id in servers and server.status == "ACTIVE"
    }


def test_foreign_servers_survive_an_environments_lifecycle(old: Project, others: set[str]) -> None:
    old.deployed(environment(2, 1))
    assert running(old, others) == others
    old.deployed(environment(1, 1))
    assert old.plan() == []
    assert running(old, others) == others
    old.destroyed()
    assert {server.id for server in old.user.compute.servers()} == running(old, others) == others


def test_foreign_servers_survive_the_removal_of_orphans(old: Project, others: set[str]) -> None:
    old.deployed(environment(1, 1))
    assert gondolier("abandon", "lab").returncode == 0
    assert [orphan["environment"] for orphan in list_orphans()] == ["lab"]
    completed = gondolier("orphans", "--cloud", "testbed", "--remove", "--yes")
    assert completed.returncode == 0, completed.stderr
    assert list_orphans() == []
    assert {server.id for server in old.user.compute.servers()} == running(old, others) == others
