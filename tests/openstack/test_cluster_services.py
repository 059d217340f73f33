"""A cluster's login to the real Keystone, and what a removal does with that which the cluster's software has made."""

from __future__ import annotations

import asyncio
import configparser
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import openstack
import pytest
import yaml

from core.cluster.plan.cloud_access import CloudAccess
from core.model.document import dump, parse
from core.providers.cloud_services import CloudClient, ServesClusters
from tests.openstack.driving import ContextWithoutSsh
from tests.openstack.fake_services import Objects, in_catalog
from tests.openstack.project import Lines, Project

pytestmark = pytest.mark.long


@pytest.fixture
def objects(project: Project) -> Iterator[Objects]:
    with in_catalog(project.admin) as service_objects:
        project.store.environments.ensure(project.environment.name)
        yield service_objects


def log_in(project: Project, *addons: str) -> tuple[CloudClient, str]:
    """Run the step of the cluster's login; gives its settings and the report."""

    async def inside() -> tuple[CloudClient, str]:
        context, lines = ContextWithoutSsh(project.store, project.environment), Lines()
        context.load_components()
        assert isinstance(context.cloud, ServesClusters)
        try:
            assert await context.cloud.services.offered() == {"cinder", "octavia"}
            access = CloudAccess(context.clusters["alpha"], context.cloud.services, frozenset(addons))
            step = access.steps()[0]
            if changes := await step.probe():
                await step.apply(changes, lines)
            assert await step.probe() == []
            return await access.client() if addons else CloudClient(), lines.text
        finally:
            await context.close()

    return asyncio.run(inside())


def login_of(client: CloudClient) -> dict[str, str]:
    parser = configparser.ConfigParser()
    parser.read_string(client.files[0].content.decode())
    return {key.replace("-", "_"): json.loads(value) for key, value in parser["Global"].items() if key != "region"}


def credentials(project: Project) -> list[Any]:
    return list(project.user.identity.application_credentials(project.user.current_user_id))


def test_a_cluster_has_its_own_application_credential(project: Project, objects: Objects) -> None:
    client, _ = log_in(project, "cinder")
    assert project.bed.place.password.encode() not in client.files[0].content
    assert not client.zoned_volumes
    with openstack.connection.Connection(auth_type="v3applicationcredential", auth=login_of(client)) as cloud:
        assert cloud.current_project_id == project.user.current_project_id

    [credential] = credentials(project)
    project.user.identity.delete_application_credential(project.user.current_user_id, credential)
    objects["availabilityZoneInfo"] += [{"zoneName": zone.name} for zone in project.user.compute.availability_zones()]
    renewed, report = log_in(project, "cinder")
    assert (renewed.files, renewed.zoned_volumes, "created" in report) == (client.files, True, True)
    log_in(project)
    assert credentials(project) == []


def test_an_application_credential_is_shared_and_never_removed(
    project: Project, objects: Objects, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    user = project.user.current_user_id
    personal = project.user.identity.create_application_credential(user, "operator", secret='a"b\\c;#')
    auth = {"application_credential_id": personal.id, "application_credential_secret": personal.secret}
    entry = {"auth_type": "v3applicationcredential", "auth": auth | {"auth_url": project.user.config.auth["auth_url"]}}
    (tmp_path / "clouds.yaml").write_text(yaml.safe_dump({"clouds": {"testbed": entry}}))
    with monkeypatch.context() as patch:
        patch.setenv("OS_CLIENT_CONFIG_FILE", str(tmp_path / "clouds.yaml"))
        client, report = log_in(project, "octavia")
        project.destroyed()
    assert auth.items() <= login_of(client).items()
    assert "your own application credential" in report
    assert [credential.name for credential in credentials(project)] == ["operator"]
    project.user.identity.delete_application_credential(user, personal)


def test_a_removal_takes_load_balancers_and_keeps_volumes(project: Project, objects: Objects) -> None:
    text = dump(project.environment).replace("name: alpha\n", "name: alpha\n    addons: {octavia: true}\n")
    project.deployed(parse(text))
    [workers] = (group for group in project.user.network.security_groups() if "-worker-" in group.name)
    assert {rule["protocol"] for rule in workers.security_group_rules if rule["port_range_min"] == 30000} == {
        "tcp",
        "udp",
    }
    name, network = log_in(project, "cinder", "octavia")[0].name, project.user.network
    outside, addresses = next(network.networks(is_router_external=True)), {}
    for id, cluster in (("ours", name), ("theirs", f"{name}0")):
        description = f"Kubernetes external service shop/web from cluster {cluster}"
        objects["loadbalancers"].append(
            {"id": id, "name": id, "description": description, "provisioning_status": "ACTIVE"}
        )
        objects["volumes"].append(
            {"id": id, "name": f"pvc-{id}", "metadata": {"cinder.csi.openstack.org/cluster": cluster}}
        )
        addresses[id] = network.create_ip(floating_network_id=outside.id, description=f"Floating IP for {description}")
    report = project.destroyed().text
    assert [balancer["id"] for balancer in objects["loadbalancers"]] == ["theirs"]
    assert ("pvc-ours" in report, "pvc-theirs" in report) == (True, False)
    # Neither address is on a load balancer's port.
    assert {address.id for address in network.ips()} >= {address.id for address in addresses.values()}
    assert [address.floating_ip_address in report for address in addresses.values()] == [True, False]
    assert credentials(project) == []
    for address in addresses.values():
        network.delete_ip(address)
