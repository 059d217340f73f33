"""Soft-deleted servers, which some clouds keep for a while so that they can be restored."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.openstack.documents import environment
from tests.openstack.project import Project


@pytest.fixture
def keeping(project: Project) -> Iterator[Project]:
    """The project while Nova keeps soft-deleted servers for an hour."""
    file = project.bed.place.etc / "nova/nova.conf"
    usual = file.read_text()
    file.write_text(usual.replace("reclaim_instance_interval = 0", "reclaim_instance_interval = 3600"))
    project.bed.restart_api("nova-api")
    try:
        yield project
    finally:
        file.write_text(usual)
        project.bed.restart_api("nova-api")


def test_a_server_that_is_kept_gives_its_port_back_and_goes_for_good(keeping: Project) -> None:
    keeping.deployed(environment(1, 1))
    address, deleted = keeping.port("kube-2").fixed_ips[0]["ip_address"], keeping.server("kube-2")
    compute = keeping.user.compute
    compute.delete_server(deleted.id)
    compute.wait_for_server(deleted, status="SOFT_DELETED", wait=60)
    assert deleted.id not in {one.id for one in compute.servers()}, "no list has it"

    assert [one.step.id for one in keeping.plan()] == ["alpha/kube-2/create"]
    told = keeping.deployed()
    assert "is only soft-deleted: deleting it permanently" in told.text
    assert keeping.port("kube-2").fixed_ips[0]["ip_address"] == address

    servers = [deleted, *compute.servers()]
    keeping.destroyed()
    assert [compute.find_server(one.id, ignore_missing=True) for one in servers] == [None] * len(servers)
