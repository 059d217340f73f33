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
from tests.openstack.proxy import Proxy, Trick, proxying

pytestmark = pytest.mark.long

SMALL, BIGGER = environment(1, 1), environment(2, 1)


@pytest.fixture
def proxy(standing: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Proxy]:
    """A proxy between the product and the services; the test's other user does not use it."""
    with proxying() as found:
        clouds = tmp_path / "proxied.yaml"
        found.clouds(standing.bed.place.clouds, clouds)
        with monkeypatch.context() as patch:
            patch.setenv("OS_CLIENT_CONFIG_FILE", str(clouds))
            yield found


def spent(proxy: Proxy) -> bool:
    """Whether every fault was injected as often as requested."""
    return all(trick.times == 0 for trick in proxy.tricks)


def test_bursts_of_429_and_503_are_waited_out(standing: Project, proxy: Proxy) -> None:
    standing.emptied()
    proxy.tricks += [
        Trick("GET /compute/v2.1/servers/detail", status=429, times=3, headers={"Retry-After": "1"}),
        Trick("GET /network/v2.0/ports", status=503, times=4),
        Trick("POST /network/v2.0/ports", status=503, times=2),
        Trick("POST /compute/v2.1/servers", status=429, times=2, headers={"Retry-After": "1"}),
        Trick("POST /network/v2.0/security-group-rules", status=500, times=2),
    ]
    told = standing.deployed(SMALL)
    assert spent(proxy)
    assert "it answers 503: too busy just now – wait; it will be retried" in told.text
    assert len(list(standing.user.compute.servers())) == 3
    assert standing.plan() == []


def test_what_a_look_waits_for_is_told(standing: Project, proxy: Proxy) -> None:
    standing.deployed(SMALL)
    proxy.tricks.append(Trick("GET /compute/v2.1/servers/detail", status=429, times=2, headers={"Retry-After": "4"}))
    told = standing.deployed(SMALL)
    assert spent(proxy)
    assert "warning cloud testbed: it answers 429: too busy just now; retrying for at most 60 s" in told.lines


def test_an_api_that_stays_away_is_told_at_last(standing: Project, proxy: Proxy) -> None:
    standing.deployed(SMALL)
    proxy.tricks.append(Trick("GET /network/", status=503, times=10_000))

    async def look(cloud: object) -> str:
        from core.providers.openstack.provider import OpenStackCloud
        from core.support.errors import Transient

        assert isinstance(cloud, OpenStackCloud)
        await cloud._calls.execute(lambda connection: connection.auth_token)
        cloud._calls._retry_timeout = 3
        with pytest.raises(Transient) as caught:
            await cloud.machines()
        return str(caught.value)

    assert standing.with_cloud(look) == "cloud testbed: it answers 503: too busy just now – wait; it will be retried"


def test_a_token_that_ends_in_a_run_is_renewed_silently(standing: Project, proxy: Proxy) -> None:
    from core.providers.openstack.provider import OpenStackCloud

    standing.deployed(SMALL)
    standing.environment = BIGGER
    spec = standing.spec("kube-3")
    lines = Lines()

    async def work(cloud: OpenStackCloud) -> None:
        await cloud.create_network([spec], lines)
        token = await cloud._calls.execute(lambda connection: connection.auth_token)
        standing.admin.session.delete(
            f"{standing.bed.place.url('keystone')}/v3/auth/tokens", headers={"X-Subject-Token": token}
        )
        await cloud.create(spec, lines)

    proxy.asked.clear()
    standing.with_cloud(work)
    assert proxy.asked.count("POST /identity/v3/auth/tokens") == 2
    assert "401" not in lines.text
    assert standing.server("kube-3").status == "ACTIVE"
    # No run created it, so none would remove it.
    standing.with_cloud(lambda cloud: cloud.delete("kube-3", lines))


def test_a_token_that_cannot_be_renewed_is_told(
    standing: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    import yaml

    token = standing.bed.connect().auth_token
    document = yaml.safe_load(standing.bed.place.clouds.read_text())
    auth = document["clouds"]["testbed"]
    auth["auth_type"] = "v3token"
    auth["auth"] = {"auth_url": auth["auth"]["auth_url"], "token": token, "project_name": "demo",
                    "project_domain_name": "Default"}  # fmt: skip
    clouds = tmp_path / "token.yaml"
    clouds.write_text(yaml.safe_dump(document))
    standing.admin.session.delete(
        f"{standing.bed.place.url('keystone')}/v3/auth/tokens", headers={"X-Subject-Token": token}
    )
    with monkeypatch.context() as patch, pytest.raises(Refusal, match=r"accepts? the login") as caught:
        patch.setenv("OS_CLIENT_CONFIG_FILE", str(clouds))
        standing.with_cloud(lambda cloud: cloud.machines())
    assert "clouds.yaml" in caught.value.fix


def test_requests_that_never_arrive_are_made_again(standing: Project, proxy: Proxy) -> None:
    standing.deployed(SMALL)
    proxy.tricks += [
        Trick("POST /compute/v2.1/servers$", "lose-request"),
        Trick("POST /network/v2.0/ports$", "lose-request"),
        Trick("DELETE /compute/v2.1/servers/", "lose-request"),
    ]
    standing.deployed(BIGGER)
    standing.deployed(SMALL)
    assert spent(proxy)
    assert len(list(standing.user.compute.servers())) == 3


def test_keystone_restarts_in_the_middle_of_a_run(standing: Project, proxy: Proxy) -> None:
    """Services cannot validate tokens in the meantime and refuse requests; the run waits and then succeeds."""
    standing.deployed(SMALL)
    bed = standing.bed
    back = threading.Timer(8, bed.restart_api, ["keystone"])

    def stop() -> None:
        bed.processes.stop("keystone")
        back.start()

    # Only a run that waits for a new server sends this request, and it needs the response to continue.
    proxy.tricks.append(Trick("GET /compute/v2.1/servers$", status=401, first=stop))
    try:
        told = standing.deployed(environment(3, 1))
    finally:
        if back.is_alive():
            back.join()
    assert spent(proxy)
    # Queries report their retries themselves, changes are retried and reported by the step.
    waited = "cloud testbed: .*(retrying for at most 60 s|still waiting|trying again)"
    assert re.search(waited, told.text), told.text
    assert len(list(standing.user.compute.servers())) == 5
    assert standing.plan() == []


def test_a_scheduler_that_stands_still_is_waited_for(standing: Project) -> None:
    standing.deployed(SMALL)
    bed = standing.bed
    bed.hang("nova-scheduler")
    waking = threading.Timer(6, lambda: bed.go_on("nova-scheduler"))
    waking.start()
    try:
        standing.deployed(BIGGER)
        assert waking.finished.is_set(), "no server came up without it"
    finally:
        waking.cancel()
        bed.go_on("nova-scheduler")
    assert {one.status for one in standing.user.compute.servers()} == {"ACTIVE"}


def test_replies_to_removals_that_are_lost_leave_nothing(standing: Project, proxy: Proxy) -> None:
    standing.deployed(SMALL)
    for kind in ("servers", "ports", "floatingips", "networks", "subnets", "routers", "security-groups"):
        proxy.tricks.append(Trick(f"DELETE /.*/{kind}/[^/]*$", "lose-reply"))
    standing.destroyed()
    assert spent(proxy)
    assert list(standing.user.compute.servers()) == []


def test_lost_replies_make_no_twins(standing: Project, proxy: Proxy) -> None:
    """Each object is created by the service, but the response never arrives."""
    standing.emptied()
    kinds = ("networks", "subnets", "routers", "security-groups", "ports", "floatingips")
    proxy.tricks += [Trick(f"POST /network/v2.0/{kind}$", "lose-reply") for kind in kinds]
    proxy.tricks += [
        Trick("POST /network/v2.0/security-group-rules$", "lose-reply", times=3),
        Trick("PUT /network/v2.0/routers/.*/add_router_interface", "lose-reply"),
        Trick("POST /compute/v2.1/os-server-groups$", "lose-reply"),
        Trick("POST /compute/v2.1/servers$", "lose-reply", times=2),
    ]
    told = standing.deployed(SMALL)
    assert spent(proxy)
    assert "no answer" in told.text
    servers = [one.metadata["gondolier-machine"] for one in standing.user.compute.servers()]
    assert sorted(servers) == ["gateway-1", "kube-1", "kube-2"]
    names = [one.name for one in standing.user.network.ports() if one.name.startswith("lab-port-")]
    assert len(names) == len(set(names)) == 3
    assert len([one for one in standing.user.network.networks() if one.name.startswith("lab-")]) == 1
    assert len(list(standing.user.compute.server_groups())) == 1
    assert standing.plan() == []
