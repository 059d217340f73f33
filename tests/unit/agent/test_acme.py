"""ACME agents with an API, a clock and a lego in memory: who orders, when, and what the user is told."""

from __future__ import annotations

import copy
import json
import threading
import time
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass, field, replace
from http.client import HTTPConnection
from pathlib import Path
from types import SimpleNamespace

import pytest

from core.agent.certificates import election, records
from core.agent.certificates import renewal as agent
from core.agent.certificates.lego import TIMEOUT, Lego
from core.agent.certificates.machine import LocalMachine, Responder
from core.agent.certificates.records import Record, Records, certificate_name, secret_value
from core.agent.certificates.schedule import DAY, HOUR, RATE_LIMITED, CertificateStatus, statuses_in
from core.agent.certificates.settings import CHALLENGES, CONFIG_MAP, ENDPOINTS, LEASE, RECORDS, SECRETS, AcmeSettings
from core.agent.common import kubernetes as api
from core.agent.common.records import JSON
from core.cluster.health.host_certificates import Finding, Gateways, hosts_condition, judge
from tests.unit.agent.conftest import until

HOST, GATEWAY, DIRECTORY = "shop.example.test", "192.0.2.1", "https://authority.test/dir"
SECRET = f"{SECRETS}/{HOST}"


class World(api.Api):
    """Kubernetes' API, the name's `addresses`, and the times of all `orders`, which end with `error`."""

    def __init__(self) -> None:
        self.objects: dict[str, JSON] = {
            path: {"metadata": {"resourceVersion": "1"}} for path in (CONFIG_MAP, ENDPOINTS, LEASE, RECORDS)
        }
        self.objects[CONFIG_MAP]["data"] = {"hosts": json.dumps([HOST]), "gateways": json.dumps({"10.0.0.1": GATEWAY})}
        self.now, self.is_up, self.is_routed, self.error = 1.8e9, True, True, ""
        self.addresses, self.orders, self.refused = [GATEWAY], list[float](), ""
        self.gateways, self.answering, self.dns_provider = Gateways([GATEWAY]), {"10.0.0.1"}, ""
        self.during_order: Callable[[], object] = lambda: None

    def request(self, method: str, path: str, body: JSON | None) -> JSON | None:
        if not self.is_up:
            raise ConnectionRefusedError
        if body:
            path += f"/{body['metadata']['name']}" if method == "POST" else ""
            if path == f"{SECRETS}/{self.refused}":
                raise api.ApiError("403 Forbidden")
            live = self.objects.setdefault(path, {"metadata": {"resourceVersion": "1"}})
            version = int(live["metadata"]["resourceVersion"])
            live |= {
                key: live.get(key, {}) | value if isinstance(value, dict) else value for key, value in body.items()
            }
            live["metadata"]["resourceVersion"] = str(version + 1)
        return copy.deepcopy(self.objects.get(path))

    def start(self, node: str = "kube-1", machine: Machine | None = None) -> agent.Renewal:
        settings = AcmeSettings(node, f"address of {node}", "", "", DIRECTORY, "ops@example.test", "account")
        return agent.Renewal(
            replace(settings, dns_provider=self.dns_provider), self, machine or Machine(self), lambda text: None
        )

    def run(self, *agents: agent.Renewal, seconds: float = 60, step: float = 10) -> None:
        for _ in range(int(seconds / step)):
            self.now += step
            for running in agents:
                running.tick()

    @property
    def served(self) -> bytes:
        return secret_value(self.objects.get(SECRET), "tls.crt")

    @property
    def finding(self) -> Finding:
        return judge(HOST, statuses_in(self.objects[CONFIG_MAP]["data"], "account")[HOST], self.gateways, self.now)


@dataclass
class Machine:
    world: World
    disk: Records = field(default_factory=dict)

    def load(self) -> Records:
        return self.disk

    def save(self, records: Records) -> None:
        self.disk = records

    def resolve(self, host: str) -> list[str]:
        return self.world.addresses

    def is_reached(self, host: str, gateway: str = "") -> bool:
        return gateway in self.world.answering and self.world.is_routed

    def run_lego(self, host: str, records: Records) -> tuple[Records, str]:
        world, name = self.world, certificate_name(DIRECTORY, host)
        if name in records and records[name].ends - world.now > 30 * DAY:
            return {}, ""
        world.orders.append(world.now)
        world.during_order()
        files = {"host.crt": f"certificate {len(world.orders)}", "host.key": "key"}
        return {} if world.error else {name: Record("account", files, world.now, world.now + 90 * DAY)}, world.error


@pytest.fixture
def world(monkeypatch: pytest.MonkeyPatch) -> World:
    world = World()
    clock = SimpleNamespace(
        time=lambda: world.now, monotonic=lambda: world.now, gmtime=time.gmtime, strftime=time.strftime
    )
    for module in (agent, election, records):
        monkeypatch.setattr(module, "time", clock)
    monkeypatch.setattr(agent, "validity", lambda certificate: (world.now - DAY, world.now + DAY))
    return world


def test_nobody_else_orders_during_a_slow_order_and_a_survivor_renews(world: World) -> None:
    first, *others = (world.start(node) for node in ("kube-1", "kube-2", "kube-3"))
    world.during_order = lambda: world.run(*others, seconds=TIMEOUT)
    world.run(first, *others)
    assert (len(world.orders), world.served) == (1, b"certificate 1")
    world.during_order = lambda: None
    world.run(*others, seconds=62 * DAY, step=DAY)
    assert (len(world.orders), world.served, world.finding.reason) == (2, b"certificate 2", "")
    assert world.objects[ENDPOINTS]["endpoints"][0]["addresses"] == ["address of kube-2"]


def test_nothing_is_ordered_until_a_challenge_can_arrive(world: World) -> None:
    world.addresses, world.is_routed = [], False
    world.run(leader := world.start())
    assert f"create the DNS record `{HOST}. A {GATEWAY}`" in world.finding.text
    world.addresses = [GATEWAY]
    world.run(leader)
    assert (world.orders, world.finding.status.state) == ([], "NoRoute")
    world.is_routed = True
    world.run(leader)
    assert world.served == b"certificate 1"


def test_a_name_that_leads_elsewhere_is_tried_daily_and_as_soon_as_it_is_right(world: World) -> None:
    world.addresses, world.error = ["198.51.100.1"], "unauthorized"
    world.run(leader := world.start(), seconds=30 * HOUR, step=HOUR)
    assert len(world.orders) == 2
    assert f"leads to 198.51.100.1; set the DNS record `{HOST}. A {GATEWAY}`; unauthorized" in world.finding.text
    world.addresses, world.error = [GATEWAY], ""
    world.run(leader)
    assert world.served == b"certificate 3"


def test_a_stale_aaaa_record_is_named_and_the_right_a_record_is_not(world: World) -> None:
    world.addresses, world.error = [GATEWAY, "2001:db8::bad"], "unauthorized"
    world.run(leader := world.start())
    assert "AAAA record leads to 2001:db8::bad" in world.finding.text
    assert "delete that record; unauthorized" in world.finding.text
    assert GATEWAY not in world.finding.text
    world.gateways = Gateways([GATEWAY], ["2001:db8::1"])
    assert f"delete that record, or set `{HOST}. AAAA 2001:db8::1`" in world.finding.text
    world.addresses, world.error = [GATEWAY, "2001:db8::1"], ""
    world.answering.add("2001:db8::1")
    world.run(leader, seconds=180)
    assert world.served == b"certificate 2"


def test_behind_a_router_the_advice_is_forwarding_and_never_a_private_record(world: World) -> None:
    world.gateways, world.addresses = Gateways(["192.168.1.50"], from_internet=True), []
    world.run(leader := world.start())
    texts, world.error = [world.finding.text], "timeout"
    for address in ("192.168.1.50", "203.0.113.7"):
        world.addresses = [address]
        world.run(leader)
        texts.append(world.finding.text)
    assert all("ports 80 and 443 to 192.168.1.50" in text and "A 192.168.1.50" not in text for text in texts)
    assert "leads to 203.0.113.7; if that is your router" in texts[-1]
    assert texts[-1].endswith("or with a deployment")


def test_not_even_a_deployment_orders_before_the_end_of_a_rate_limit(world: World) -> None:
    end = world.now + 30 * HOUR
    date = time.strftime("%Y-%m-%d %H:%M", time.gmtime(end))
    world.error = f"acme: error: 429 :: {RATE_LIMITED} :: too many certificates (5), retry after {date}:00 UTC: see"
    world.run(leader := world.start())
    world.objects[CONFIG_MAP]["data"]["request"], world.error = "again", ""
    world.run(leader, seconds=29 * HOUR, step=HOUR)
    assert len(world.orders) == 1
    assert "rate limit is reached: too many certificates (5)" in world.finding.text
    assert world.finding.text.endswith(f"the next attempt is at {date} UTC")
    world.run(leader, seconds=HOUR, step=HOUR)
    assert world.served == b"certificate 2"


def test_a_challenge_in_dns_needs_no_record_and_no_route_and_gives_a_wildcard_its_secret(world: World) -> None:
    world.objects[CONFIG_MAP]["data"]["hosts"] = json.dumps(["*.example.test"])
    world.dns_provider, world.addresses, world.is_routed = "dnsupdate", [], False
    world.run(world.start(), seconds=DAY, step=HOUR)
    assert secret_value(world.objects[f"{SECRETS}/wildcard.example.test"], "tls.crt") == b"certificate 1"


def test_the_lease_is_kept_through_an_order_that_outlasts_it(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    def wait_for_the_record() -> None:
        for _ in range(10):
            version = world.objects[LEASE]["metadata"]["resourceVersion"]
            until(lambda: world.objects[LEASE]["metadata"]["resourceVersion"] != version, "a renewal")  # noqa: B023
            world.run(other, seconds=TIMEOUT, step=TIMEOUT)

    monkeypatch.setattr(agent, "_RENEWAL", 0.01)
    first, other = world.start(), world.start("kube-2")
    world.during_order = wait_for_the_record
    world.run(first, seconds=10)
    assert (len(world.orders), world.served) == (1, b"certificate 1")


def test_failures_end_up_a_day_apart(world: World) -> None:
    world.error = "connection refused"
    world.run(world.start(), seconds=3 * DAY, step=1800)
    assert (len(world.orders), world.orders[-1] - world.orders[-2], world.finding.reason) == (8, DAY, "OrderFailed")


def test_requests_and_crashes_stay_within_the_hourly_limit(world: World) -> None:
    def crash() -> None:
        raise OSError

    world.during_order = crash
    for minute in range(59):
        world.objects[CONFIG_MAP]["data"]["request"] = str(minute)
        world.run(world.start(), step=60)
    assert [order - world.orders[0] for order in world.orders] == [0, 60, 120, 180]
    assert "interrupted" in world.finding.text


def test_a_follower_brings_back_what_a_restore_has_lost(world: World) -> None:
    snapshot, machine = copy.deepcopy(world.objects), Machine(world)
    world.run(world.start(), world.start("kube-2", machine))
    world.objects = snapshot
    world.run(world.start("kube-2", machine))
    assert (len(world.orders), world.served) == (1, b"certificate 1")


def test_a_spoiled_secret_is_mended(world: World) -> None:
    world.run(leader := world.start())
    before, world.objects[RECORDS]["data"] = world.objects[RECORDS]["data"], {"records.json": "bWluZQ=="}
    world.run(leader)
    assert (len(world.orders), world.objects[RECORDS]["data"]) == (1, before)


def test_a_damaged_file_on_a_control_plane_counts_as_empty(tmp_path: Path) -> None:
    (file := tmp_path / "records.json").write_bytes(b'{"account": {\0\0')
    settings = AcmeSettings("kube-1", "", "", "", DIRECTORY, "ops@example.test", "account")
    assert LocalMachine(Lego(settings, tmp_path, tmp_path), file).load() == {}


def test_a_refused_secret_is_reported_and_holds_up_no_other_name(world: World) -> None:
    world.objects[CONFIG_MAP]["data"]["hosts"] = json.dumps([HOST, "www.example.test"])
    world.refused = HOST
    world.run(leader := world.start(), seconds=DAY, step=HOUR)
    assert secret_value(world.objects.get(f"{SECRETS}/www.example.test"), "tls.crt") == b"certificate 2"
    assert world.finding.reason == "OrderFailed"
    assert "403 Forbidden" in world.finding.text
    world.refused = ""
    world.run(leader)
    assert (len(world.orders), world.served, world.finding.reason) == (2, b"certificate 1", "")


def test_a_certificate_outlives_an_api_that_fails_during_its_order(world: World) -> None:
    world.during_order = lambda: setattr(world, "is_up", False)
    world.run(world.start(machine=(machine := Machine(world))))
    world.is_up = True
    world.run(world.start(machine=machine))
    assert (len(world.orders), world.served, world.finding.status.state) == (1, b"certificate 1", "Issued")


def test_a_certificate_of_the_user_stays_until_its_secret_is_deleted(world: World) -> None:
    world.run(leader := world.start())
    world.objects[SECRET]["data"]["tls.crt"] = "bWluZQ=="
    world.run(leader)
    assert (world.served, world.finding.status.state) == (b"mine", "Foreign")
    del world.objects[SECRET]
    world.run(leader)
    assert (len(world.orders), world.served) == (1, b"certificate 1")


@pytest.mark.parametrize(
    ("day", "error", "reason"),
    [
        (10, "busy", "Valid"),
        (61, "", "Valid"),
        (61, "busy\x1b[2J", "RenewalFailed"),
        (85, "", "EndingSoon"),
        (91, "", "Expired"),
    ],
)
def test_the_condition(day: int, error: str, reason: str) -> None:
    status = CertificateStatus("account", "Failed" if error else "Issued", 0, 90 * DAY, error=error)
    findings = {HOST: judge(HOST, status, Gateways([GATEWAY]), day * DAY)}
    condition = hosts_condition(findings, "site", is_running=True)
    assert (condition.reason, condition.status) == (reason, str(reason == "Valid"))
    assert condition.message.startswith(f"{HOST}: "), "the console begins a row there"
    assert "1970-04-01" in condition.message and error[:4] in condition.message and condition.message.isprintable()
    without_agent = hosts_condition(findings, "site", is_running=False)
    assert without_agent.reason == ("Expired" if reason == "Expired" else "NoAgent")
    assert "no control plane runs" in without_agent.message


def test_only_challenges_are_served(tmp_path: Path) -> None:
    (folder := tmp_path / CHALLENGES.strip("/")).mkdir(parents=True)
    for file in (folder / "token", tmp_path / "other"):
        file.write_text("answer")
    with Responder(("127.0.0.1", 0), tmp_path) as responder:
        for name, content in {"token": b"answer", "unknown": b"", "": b"", "../../other": b""}.items():
            threading.Thread(target=responder.handle_request).start()
            with closing(HTTPConnection("127.0.0.1", responder.server_address[1])) as connection:
                connection.request("GET", CHALLENGES + name)
                assert connection.getresponse().read() == content
