"""Errors for things that the cloud lacks or forbids are clear, and nothing is left half created."""

from __future__ import annotations

import asyncio
import json
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

from core.backend import Backend
from core.support.errors import Refusal, Transient
from tests.openstack.command_line import gondolier
from tests.openstack.documents import declaration, environment
from tests.openstack.inventory import inventory
from tests.openstack.project import Lines, Project
from tests.openstack.quotas import compute_quota, network_quota

pytestmark = pytest.mark.long


def said(tmp_path: Path, **provider: Any) -> subprocess.CompletedProcess[str]:
    """The result of `deploy` for a document."""
    file = tmp_path / "lab.json"
    file.write_text(json.dumps(declaration(1, 1, **provider)))
    applied = gondolier("apply", str(file))
    assert applied.returncode == 0, applied.stderr
    return gondolier("deploy", "lab")


SMALL, BIGGER = environment(1, 1), environment(2, 1)


def machines(project: Project) -> set[str]:
    """The machines that have a server in any status."""
    return {one.metadata["gondolier-machine"] for one in project.user.compute.servers()}


def test_quotas_are_told_before_anything_is_made(standing: Project, bare: dict[str, list[str]], tmp_path: Path) -> None:
    with compute_quota(standing, instances=2, cores=2), network_quota(standing, floatingip=1):
        answer = said(tmp_path)
    assert answer.returncode == 4
    for sentence in (
        "quota of servers: 3 more needed, 2 of 2 left (request 3, declare less, or remove something)",
        "quota of vCPUs: 3 more needed, 2 of 2 left",
        "quota of floating addresses: 2 more needed, 1 of 1 left",
    ):
        assert sentence in answer.stderr
    assert inventory(standing.bed.place.clouds) == bare


def test_names_that_the_cloud_does_not_know(standing: Project, tmp_path: Path) -> None:
    answer = said(tmp_path, flavor="m1.tiny", image="debian-99", key_pair="nobody's", availability_zone="mars")
    assert answer.returncode == 4
    for sentence in (
        "flavor m1.tiny is too small for a machine: 512 MiB of memory of 1024, 1 GiB of disk of 10",
        "image debian-99 does not exist (choose an image: debian-12)",
        "key pair nobody's does not exist (available: none)",
        "availability zone mars does not exist (available: nova)",
    ):
        assert sentence in answer.stderr


@pytest.mark.parametrize(
    ("provider", "sentence"),
    [
        ({"cloud": "nowhere"}, "clouds.yaml has no such cloud – choose one of testbed, "),
        ({"external_network": "outer-space"}, "external network outer-space does not exist"),
        ({"network": "no-such-network"}, "no networks are named no-such-network"),
        ({"router": "no-such-router"}, "no routers are named no-such-router"),
    ],
    ids=["cloud", "external network", "network", "router"],
)
def test_places_that_are_not_there(standing: Project, tmp_path: Path, provider: dict[str, Any], sentence: str) -> None:
    answer = said(tmp_path, **provider)
    assert answer.returncode == 4, answer.stderr
    assert sentence in answer.stderr


def test_a_wrong_password(standing: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    clouds = tmp_path / "clouds.yaml"
    clouds.write_text(standing.bed.place.clouds.read_text().replace("password: testbed", "password: wrong"))
    with monkeypatch.context() as patch:
        patch.setenv("OS_CLIENT_CONFIG_FILE", str(clouds))
        answer = said(tmp_path)
    assert answer.returncode == 4
    assert "it does not accept the login" in answer.stderr
    assert "clouds.yaml" in answer.stderr
    assert "wrong" not in answer.stderr


def test_the_documents_project_goes_before_that_of_the_clouds_entry(
    standing: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    known = yaml.safe_load(standing.bed.place.clouds.read_text())
    auth = known["clouds"]["testbed"]["auth"]
    for name in ("project_name", "project_domain_name"):
        del auth[name]
    auth["project_id"] = standing.admin.current_project_id
    clouds = tmp_path / "clouds.yaml"
    clouds.write_text(yaml.safe_dump(known))
    with monkeypatch.context() as patch:
        patch.setenv("OS_CLIENT_CONFIG_FILE", str(clouds))
        found = asyncio.run(Backend(standing.store).documents.choices("testbed", project="demo"))
    assert "private" in found.networks


def test_a_deployed_environment_does_not_move(standing: Project, tmp_path: Path) -> None:
    standing.deployed(SMALL)
    answer = said(tmp_path, cloud="testbed-other", subnet="10.75.0.0/24")
    assert answer.returncode == 4
    assert "provider.cloud cannot be changed from testbed to testbed-other once it is deployed" in answer.stderr
    assert "provider.subnet cannot be changed from 10.76.0.0/24 to 10.75.0.0/24" in answer.stderr
    assert machines(standing) == {"kube-1", "kube-2", "gateway-1"}


def test_a_quota_that_is_used_up_meanwhile_stops_cleanly_and_the_run_after_goes_on(standing: Project) -> None:
    standing.deployed(SMALL)
    standing.environment = BIGGER
    spec = standing.spec("kube-3")
    with compute_quota(standing, instances=3), pytest.raises(Refusal) as caught:
        standing.with_cloud(lambda cloud: cloud.create(spec, Lines()))
    assert "Quota exceeded for instances: Requested 1, but already used 3 of 3 instances" in str(caught.value)
    assert caught.value.fix == "request a higher quota or remove something, then deploy again"
    standing.deployed(BIGGER)
    assert standing.plan() == []


def test_a_deletion_that_fails_once_is_tried_again(standing: Project) -> None:
    standing.deployed(BIGGER)
    with standing.bed.faults("lab-kube-3-* destroy fail disk is busy"), pytest.raises(Transient) as caught:
        standing.with_cloud(lambda cloud: cloud.delete("kube-3", Lines()))
    assert "was not deleted: " in str(caught.value)
    assert "disk is busy" in str(caught.value)
    standing.deployed(SMALL)
    assert machines(standing) == {"kube-1", "kube-2", "gateway-1"}


def test_no_host_has_room(standing: Project) -> None:
    standing.deployed(SMALL)
    told = standing.deploy(environment(2, 1, flavor="m1.too-big"))
    assert told.state == "failed"
    assert "the cloud has no capacity for it: No valid host was found" in told.text
    assert "choose a smaller flavor or another zone" in told.text
    assert machines(standing) == {"kube-1", "kube-2", "gateway-1"}, "no server is left in ERROR"


def test_a_server_that_comes_up_wrong_is_replaced_and_its_fault_told(standing: Project) -> None:
    standing.deployed(SMALL)
    with standing.bed.faults("lab-kube-3-g1-* spawn fail disk on fire"):
        told = standing.deployed(BIGGER)
    assert "failed: " in told.text
    assert "disk on fire" in told.text
    assert standing.server("kube-3").metadata["gondolier-generation"] == "2"
    assert standing.server("kube-2").metadata["gondolier-generation"] == "1"


def test_servers_that_never_come_up_right_are_given_up(standing: Project) -> None:
    standing.deployed(SMALL)
    with standing.bed.faults("lab-kube-3-* spawn fail disk on fire"):
        told = standing.deploy(BIGGER)
    assert told.state == "failed"
    assert "3 new servers failed in succession; last fault: " in told.text
    assert machines(standing) == {"kube-1", "kube-2", "gateway-1"}
