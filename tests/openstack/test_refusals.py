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


def deploy_with(tmp_path: Path, **provider: Any) -> subprocess.CompletedProcess[str]:
    """The result of `deploy` for a document."""
    file = tmp_path / "lab.json"
    file.write_text(json.dumps(declaration(1, 1, **provider)))
    applied = gondolier("apply", str(file))
    assert applied.returncode == 0, applied.stderr
    return gondolier("deploy", "lab")


SMALL, BIGGER = environment(1, 1), environment(2, 1)


def machines(project: Project) -> set[str]:
    """The machines that have a server in any status."""
    return {server.metadata["gondolier-machine"] for server in project.user.compute.servers()}


def test_insufficient_quotas_are_reported_before_anything_is_created(
    shared: Project, baseline: dict[str, list[str]], tmp_path: Path
) -> None:
    with compute_quota(shared, instances=2, cores=2), network_quota(shared, floatingip=1):
        answer = deploy_with(tmp_path)
    assert answer.returncode == 4
    for sentence in (
        "quota of servers: 3 more needed, 2 of 2 left (request 3, declare less, or remove something)",
        "quota of vCPUs: 3 more needed, 2 of 2 left",
        "quota of floating addresses: 2 more needed, 1 of 1 left",
    ):
        assert sentence in answer.stderr
    assert inventory(shared.bed.place.clouds) == baseline


def test_unknown_or_unsuitable_machine_options_are_refused(shared: Project, tmp_path: Path) -> None:
    answer = deploy_with(tmp_path, flavor="m1.tiny", image="debian-99", key_pair="nobody's", availability_zone="mars")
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
def test_an_unknown_cloud_network_or_router_is_refused(
    shared: Project, tmp_path: Path, provider: dict[str, Any], sentence: str
) -> None:
    answer = deploy_with(tmp_path, **provider)
    assert answer.returncode == 4, answer.stderr
    assert sentence in answer.stderr


def test_a_wrong_password(shared: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    clouds = tmp_path / "clouds.yaml"
    clouds.write_text(shared.bed.place.clouds.read_text().replace("password: testbed", "password: wrong"))
    with monkeypatch.context() as patch:
        patch.setenv("OS_CLIENT_CONFIG_FILE", str(clouds))
        answer = deploy_with(tmp_path)
    assert answer.returncode == 4
    assert "it does not accept the login" in answer.stderr
    assert "clouds.yaml" in answer.stderr
    assert "wrong" not in answer.stderr


def test_the_documents_project_overrides_that_of_clouds_yaml(
    shared: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    settings = yaml.safe_load(shared.bed.place.clouds.read_text())
    auth = settings["clouds"]["testbed"]["auth"]
    for name in ("project_name", "project_domain_name"):
        del auth[name]
    auth["project_id"] = shared.admin.current_project_id
    clouds = tmp_path / "clouds.yaml"
    clouds.write_text(yaml.safe_dump(settings))
    with monkeypatch.context() as patch:
        patch.setenv("OS_CLIENT_CONFIG_FILE", str(clouds))
        choices = asyncio.run(Backend(shared.store).documents.choices("testbed", project="demo"))
    assert "private" in choices.networks


def test_a_deployed_environment_does_not_move(shared: Project, tmp_path: Path) -> None:
    shared.deployed(SMALL)
    answer = deploy_with(tmp_path, cloud="testbed-other", subnet="10.75.0.0/24")
    assert answer.returncode == 4
    assert "provider.cloud cannot be changed from testbed to testbed-other once it is deployed" in answer.stderr
    assert "provider.subnet cannot be changed from 10.76.0.0/24 to 10.75.0.0/24" in answer.stderr
    assert machines(shared) == {"kube-1", "kube-2", "gateway-1"}


def test_a_quota_exhausted_during_a_run_is_reported_and_the_next_run_continues(shared: Project) -> None:
    shared.deployed(SMALL)
    shared.environment = BIGGER
    spec = shared.spec("kube-3")
    with compute_quota(shared, instances=3), pytest.raises(Refusal) as caught:
        shared.with_cloud(lambda cloud: cloud.create(spec, Lines()))
    assert "Quota exceeded for instances: Requested 1, but already used 3 of 3 instances" in str(caught.value)
    assert caught.value.fix == "request a higher quota or remove something, then deploy again"
    shared.deployed(BIGGER)
    assert shared.plan() == []


def test_a_deletion_that_fails_once_is_tried_again(shared: Project) -> None:
    shared.deployed(BIGGER)
    with shared.bed.faults("lab-kube-3-* destroy fail disk is busy"), pytest.raises(Transient) as caught:
        shared.with_cloud(lambda cloud: cloud.delete("kube-3", Lines()))
    assert "was not deleted: " in str(caught.value)
    assert "disk is busy" in str(caught.value)
    shared.deployed(SMALL)
    assert machines(shared) == {"kube-1", "kube-2", "gateway-1"}


def test_a_lack_of_capacity_is_reported(shared: Project) -> None:
    shared.deployed(SMALL)
    outcome = shared.deploy(environment(2, 1, flavor="m1.too-big"))
    assert outcome.state == "failed"
    assert "the cloud has no capacity for it: No valid host was found" in outcome.text
    assert "choose a smaller flavor or another zone" in outcome.text
    assert machines(shared) == {"kube-1", "kube-2", "gateway-1"}, "no server is left in ERROR"


def test_a_server_that_fails_to_spawn_is_replaced_and_its_fault_reported(shared: Project) -> None:
    shared.deployed(SMALL)
    with shared.bed.faults("lab-kube-3-g1-* spawn fail disk on fire"):
        outcome = shared.deployed(BIGGER)
    assert "failed: " in outcome.text
    assert "disk on fire" in outcome.text
    assert shared.server("kube-3").metadata["gondolier-generation"] == "2"
    assert shared.server("kube-2").metadata["gondolier-generation"] == "1"


def test_the_run_gives_up_after_three_failed_servers(shared: Project) -> None:
    shared.deployed(SMALL)
    with shared.bed.faults("lab-kube-3-* spawn fail disk on fire"):
        outcome = shared.deploy(BIGGER)
    assert outcome.state == "failed"
    assert "3 new servers failed in succession; last fault: " in outcome.text
    assert machines(shared) == {"kube-1", "kube-2", "gateway-1"}
