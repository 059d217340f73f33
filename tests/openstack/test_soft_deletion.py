"""Soft-deleted servers, which some clouds keep for a while so that they can be restored."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.openstack.documents import environment
from tests.openstack.project import Project

pytestmark = pytest.mark.long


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


def test_a_soft_deleted_server_is_purged_and_its_address_reused(keeping: Project) -> None:
    keeping.deployed(environment(1, 1))
    address, deleted = keeping.port("kube-2").fixed_ips[0]["ip_address"], keeping.server("kube-2")
    compute = keeping.user.compute
    compute.delete_server(deleted.id)
    compute.wait_for_server(deleted, status="SOFT_DELETED", wait=60)
    assert deleted.id not in {server.id for server in compute.servers()}, "no list has it"

    assert [planned_step.step.id for planned_step in keeping.plan()] == ["alpha/kube-2/create"]
    outcome = keeping.deployed()
    assert "is only soft-deleted: deleting it permanently" in outcome.text
    assert keeping.port("kube-2").fixed_ips[0]["ip_address"] == address

    servers = [deleted, *compute.servers()]
    keeping.destroyed()
    assert [compute.find_server(server.id, ignore_missing=True) for server in servers] == [None] * len(servers)
