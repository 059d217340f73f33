"""If an API is busy, restarts or loses responses, the run continues without duplicates and reports why it waits."""

from __future__ import annotations

import re
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from core.support.errors import Refusal
from tests.openstack.documents import environment
from tests.openstack.project import Lines, Project
from tests.openstack.proxy import Fault, Proxy, proxying

pytestmark = pytest.mark.long

SMALL, BIGGER = environment(1, 1), environment(2, 1)


@pytest.fixture
def proxy(shared: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Proxy]:
    """A proxy between the product and the services; the test's other user does not use it."""
    with proxying() as server:
        clouds = tmp_path / "proxied.yaml"
        server.clouds(shared.bed.place.clouds, clouds)
        with monkeypatch.context() as patch:
            patch.setenv("OS_CLIENT_CONFIG_FILE", str(clouds))
            yield server


def spent(proxy: Proxy) -> bool:
    """Whether every fault was injected as often as requested."""
    return all(fault.times == 0 for fault in proxy.faults)


def test_bursts_of_429_and_503_are_waited_out(shared: Project, proxy: Proxy) -> None:
    shared.emptied()
    proxy.faults += [
        Fault("GET /compute/v2.1/servers/detail", status=429, times=3, headers={"Retry-After": "1"}),
        Fault("GET /network/v2.0/ports", status=503, times=4),
        Fault("POST /network/v2.0/ports", status=503, times=2),
        Fault("POST /compute/v2.1/servers", status=429, times=2, headers={"Retry-After": "1"}),
        Fault("POST /network/v2.0/security-group-rules", status=500, times=2),
    ]
    outcome = shared.deployed(SMALL)
    assert spent(proxy)
    assert "it answers 503: too busy just now – wait; it will be retried" in outcome.text
    assert len(list(shared.user.compute.servers())) == 3
    assert shared.plan() == []


def test_retries_of_a_query_are_reported(shared: Project, proxy: Proxy) -> None:
    shared.deployed(SMALL)
    proxy.faults.append(Fault("GET /compute/v2.1/servers/detail", status=429, times=2, headers={"Retry-After": "4"}))
    outcome = shared.deployed(SMALL)
    assert spent(proxy)
    assert "warning cloud testbed: it answers 429: too busy just now; retrying for at most 60 s" in outcome.lines


def test_an_unavailable_api_is_reported_after_the_timeout(shared: Project, proxy: Proxy) -> None:
    shared.deployed(SMALL)
    proxy.faults.append(Fault("GET /network/", status=503, times=10_000))

    async def look(cloud: object) -> str:
        from core.providers.openstack.provider import OpenStackCloud
        from core.support.errors import Transient

        assert isinstance(cloud, OpenStackCloud)
        await cloud._calls.execute(lambda connection: connection.auth_token)
        cloud._calls._retry_timeout = 3
        with pytest.raises(Transient) as caught:
            await cloud.machines()
        return str(caught.value)

    assert shared.with_cloud(look) == "cloud testbed: it answers 503: too busy just now – wait; it will be retried"


def test_a_token_revoked_during_a_run_is_renewed_silently(shared: Project, proxy: Proxy) -> None:
    from core.providers.openstack.provider import OpenStackCloud

    shared.deployed(SMALL)
    shared.environment = BIGGER
    spec = shared.spec("kube-3")
    lines = Lines()

    async def work(cloud: OpenStackCloud) -> None:
        await cloud.create_network([spec], lines)
        token = await cloud._calls.execute(lambda connection: connection.auth_token)
        shared.admin.session.delete(
            f"{shared.bed.place.url('keystone')}/v3/auth/tokens", headers={"X-Subject-Token": token}
        )
        await cloud.create(spec, lines)

    proxy.asked.clear()
    shared.with_cloud(work)
    assert proxy.asked.count("POST /identity/v3/auth/tokens") == 2
    assert "401" not in lines.text
    assert shared.server("kube-3").status == "ACTIVE"
    # No run created it, so none would remove it.
    shared.with_cloud(lambda cloud: cloud.delete("kube-3", lines))


def test_a_token_that_cannot_be_renewed_is_reported(
    shared: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    import yaml

    token = shared.bed.connect().auth_token
    document = yaml.safe_load(shared.bed.place.clouds.read_text())
    auth = document["clouds"]["testbed"]
    auth["auth_type"] = "v3token"
    auth["auth"] = {"auth_url": auth["auth"]["auth_url"], "token": token, "project_name": "demo",
                    "project_domain_name": "Default"}  # fmt: skip
    clouds = tmp_path / "token.yaml"
    clouds.write_text(yaml.safe_dump(document))
    shared.admin.session.delete(
        f"{shared.bed.place.url('keystone')}/v3/auth/tokens", headers={"X-Subject-Token": token}
    )
    with monkeypatch.context() as patch, pytest.raises(Refusal, match=r"accepts? the login") as caught:
        patch.setenv("OS_CLIENT_CONFIG_FILE", str(clouds))
        shared.with_cloud(lambda cloud: cloud.machines())
    assert "clouds.yaml" in caught.value.fix


def test_lost_requests_are_retried(shared: Project, proxy: Proxy) -> None:
    shared.deployed(SMALL)
    proxy.faults += [
        Fault("POST /compute/v2.1/servers$", "lose-request"),
        Fault("POST /network/v2.0/ports$", "lose-request"),
        Fault("DELETE /compute/v2.1/servers/", "lose-request"),
    ]
    shared.deployed(BIGGER)
    shared.deployed(SMALL)
    assert spent(proxy)
    assert len(list(shared.user.compute.servers())) == 3


def test_keystone_restarts_in_the_middle_of_a_run(shared: Project, proxy: Proxy) -> None:
    """Services cannot validate tokens in the meantime and refuse requests; the run waits and then succeeds."""
    shared.deployed(SMALL)
    bed = shared.bed
    back = threading.Timer(8, bed.restart_api, ["keystone"])

    def stop() -> None:
        bed.processes.stop("keystone")
        back.start()

    # Only a run that waits for a new server sends this request, and it needs the response to continue.
    proxy.faults.append(Fault("GET /compute/v2.1/servers$", status=401, first=stop))
    try:
        outcome = shared.deployed(environment(3, 1))
    finally:
        if back.is_alive():
            back.join()
    assert spent(proxy)
    # Queries report their retries themselves, changes are retried and reported by the step.
    waited = "cloud testbed: .*(retrying for at most 60 s|still waiting|trying again)"
    assert re.search(waited, outcome.text), outcome.text
    assert len(list(shared.user.compute.servers())) == 5
    assert shared.plan() == []


def test_a_stalled_scheduler_is_waited_for(shared: Project) -> None:
    shared.deployed(SMALL)
    bed = shared.bed
    bed.hang("nova-scheduler")
    waking = threading.Timer(6, lambda: bed.go_on("nova-scheduler"))
    waking.start()
    try:
        shared.deployed(BIGGER)
        assert waking.finished.is_set(), "no server came up without it"
    finally:
        waking.cancel()
        bed.go_on("nova-scheduler")
    assert {server.status for server in shared.user.compute.servers()} == {"ACTIVE"}


def test_replies_to_removals_that_are_lost_leave_nothing(shared: Project, proxy: Proxy) -> None:
    shared.deployed(SMALL)
    for kind in ("servers", "ports", "floatingips", "networks", "subnets", "routers", "security-groups"):
        proxy.faults.append(Fault(f"DELETE /.*/{kind}/[^/]*$", "lose-reply"))
    shared.destroyed()
    assert spent(proxy)
    assert list(shared.user.compute.servers()) == []


def test_lost_replies_create_no_duplicates(shared: Project, proxy: Proxy) -> None:
    """Each object is created by the service, but the response never arrives."""
    shared.emptied()
    kinds = ("networks", "subnets", "routers", "security-groups", "ports", "floatingips")
    proxy.faults += [Fault(f"POST /network/v2.0/{kind}$", "lose-reply") for kind in kinds]
    proxy.faults += [
        Fault("POST /network/v2.0/security-group-rules$", "lose-reply", times=3),
        Fault("PUT /network/v2.0/routers/.*/add_router_interface", "lose-reply"),
        Fault("POST /compute/v2.1/os-server-groups$", "lose-reply"),
        Fault("POST /compute/v2.1/servers$", "lose-reply", times=2),
    ]
    outcome = shared.deployed(SMALL)
    assert spent(proxy)
    assert "no answer" in outcome.text
    servers = [server.metadata["gondolier-machine"] for server in shared.user.compute.servers()]
    assert sorted(servers) == ["gateway-1", "kube-1", "kube-2"]
    names = [port.name for port in shared.user.network.ports() if port.name.startswith("lab-port-")]
    assert len(names) == len(set(names)) == 3
    assert len([candidate for candidate in shared.user.network.networks() if candidate.name.startswith("lab-")]) == 1
    assert len(list(shared.user.compute.server_groups())) == 1
    assert shared.plan() == []
