"""Who tells what, and when the heartbeat is called, in a cluster without a server."""

from __future__ import annotations

import json
import time
from dataclasses import asdict, replace
from types import SimpleNamespace

import pytest

from core.agent.alerts.settings import CONFIG_MAP, RUN_MARK, SERVER_MARK
from core.agent.certificates import election
from core.agent.certificates import settings as acme
from core.agent.certificates.schedule import DAY, CertificateStatus
from core.agent.common.probe import Answer
from tests.unit.agent.alerting import DEPLOYMENTS, GATEWAYS, World, deployment

OUTAGE = "site/alpha: down: web has no ready replica"


@pytest.fixture
def world(monkeypatch: pytest.MonkeyPatch) -> World:
    world = World()
    clock = SimpleNamespace(
        time=lambda: world.now, monotonic=lambda: world.now, strftime=time.strftime, gmtime=time.gmtime
    )
    monkeypatch.setattr(election, "time", clock)
    return world


def scale(world: World, ready: int) -> None:
    world.lists[DEPLOYMENTS] = [deployment("web", ready=ready)]


def is_recovery(texts: list[str]) -> bool:
    return len(texts) == 1 and texts[0].startswith("site/alpha is well again after ")


def beats_in(world: World, seconds: int) -> int:
    before = len(world.beats)
    assert world.run(seconds) == []
    return len(world.beats) - before


@pytest.mark.parametrize("planes", [1, 3])
def test_an_outage_and_its_end_are_told_once_and_the_heartbeat_rests_meanwhile(world: World, planes: int) -> None:
    world.start(planes)
    assert beats_in(world, 1800) == 30
    scale(world, 0)
    assert world.run(50) == [OUTAGE]
    assert world.events[0].items() >= {"event": "incident", "environment": "site", "health": "down"}.items()
    assert beats_in(world, 600) == 0
    scale(world, 1)
    assert is_recovery(world.run(50)) and beats_in(world, 600) == 10


@pytest.mark.parametrize(
    ("gateways", "answer", "texts"),
    [
        (2, Answer(status=502), ["site/alpha: down: web at port 80: status 502"]),
        (
            2,
            Answer(status=404, no_route=True),
            ["site/alpha: down: web at port 80: the ingress controller has no route to it"],
        ),
        (1, Answer("no answer"), ["site/alpha: degraded: gateway-1 does not serve web at port 80: no answer"]),
        (2, Answer(status=401), []),
    ],
)
def test_the_visitors_way_counts(world: World, gateways: int, answer: Answer, texts: list[str]) -> None:
    world.start()
    world.answers = dict.fromkeys(GATEWAYS[:gateways], answer)
    assert world.run(300) == texts


def test_only_the_documents_workloads_count_and_only_if_they_want_replicas(world: World) -> None:
    world.start()
    world.lists[DEPLOYMENTS] += [deployment("theirs", ready=0, labels={}), deployment("idle", ready=0, wanted=0)]
    assert world.run(300) == []
    helm = {"meta.helm.sh/release-namespace": "shop", "meta.helm.sh/release-name": "shop"}
    world.lists[DEPLOYMENTS] = [deployment("cart", ready=0, labels={}, annotations=helm, namespace="shop")]
    assert world.run(300) == ["site/alpha: down: shop/cart has no ready replica\nalso: web does not exist"]


@pytest.mark.parametrize("wanted", [2, 0, None], ids=["unready", "scaled to zero", "deleted"])
def test_dns_without_a_ready_replica_is_an_outage_as_in_the_status(world: World, wanted: int | None) -> None:
    world.targets = replace(world.targets, dns=True)
    world.lists[DEPLOYMENTS][1:] = [deployment("coredns", ready=1, namespace="kube-system")]
    world.start()
    assert world.run(300) == []
    remaining = [] if wanted is None else [deployment("coredns", ready=0, wanted=wanted, namespace="kube-system")]
    world.lists[DEPLOYMENTS][1:] = remaining
    assert world.run(300) == ["site/alpha: down: the cluster's DNS has no ready replica"]


def test_another_add_on_without_a_ready_replica_only_degrades(world: World) -> None:
    world.start()
    world.lists[DEPLOYMENTS].append(deployment("metrics-server", ready=0, namespace="kube-system"))
    assert world.run(300) == ["site/alpha: degraded: kube-system/metrics-server has no ready replica"]


@pytest.mark.parametrize("machine", ["kube-1", "worker"])
def test_a_full_disk_is_told_although_nothing_can_be_written_and_hides_no_outage(world: World, machine: str) -> None:
    world.start()
    world.full = {machine}
    [text] = world.run(300)
    assert text.startswith(f"site/alpha: degraded: {machine}: the disk of /")
    scale(world, 0)
    assert world.run(50) == [OUTAGE]


def test_a_failed_renewal_is_told_but_not_a_failed_check_of_a_young_certificate(world: World) -> None:
    world.start()
    status = CertificateStatus("account", "Failed", world.now, world.now + 90 * DAY, error="the authority is away")
    data = {"hosts": '["shop.test"]', "status": json.dumps({"shop.test": asdict(status)})}
    world.objects[acme.CONFIG_MAP] = {"data": data}
    assert world.run(300) == []
    world.now += 61 * DAY
    assert world.run(300) == [
        "site/alpha: degraded: the certificate of shop.test could not be renewed: the authority is away"
    ]


@pytest.mark.parametrize("planes", [1, 3])
def test_without_any_api_one_machine_still_tells(world: World, planes: int) -> None:
    world.start(planes)
    world.without_api = set(world.planes)
    assert world.run(90) == ["site/alpha: degraded: no API server works for kube-1: connection refused"]
    world.answers = dict.fromkeys(GATEWAYS, Answer("no answer"))
    assert world.run(50) == ["site/alpha: down: web at port 80: no answer"]
    assert beats_in(world, 300) == 0
    world.without_api, world.answers = set(), {}
    assert is_recovery(world.run(300))


def test_the_last_of_three_tells_and_its_successor_knows_that(world: World) -> None:
    world.start(3)
    world.planes["kube-1"].is_on = world.planes["kube-2"].is_on = False
    world.without_api = {"kube-3"}
    assert world.run(300) == ["site/alpha: degraded: no API server works for kube-3: connection refused"]
    world.planes["kube-1"].is_on, world.without_api = True, set()
    world.planes["kube-1"].restart()
    assert is_recovery(world.run(300))


def test_one_api_server_of_three_is_no_reason_to_stand_in(world: World) -> None:
    world.start(3)
    world.without_api = {"kube-1"}
    assert beats_in(world, 600) == 10


@pytest.mark.parametrize("status", [0, 503, 404])
def test_a_receiver_that_is_away_gets_the_events_later_from_another_machine(world: World, status: int) -> None:
    world.start(3)
    world.status = status
    for ready in (0, 2):
        scale(world, ready)
        world.run(300)
    assert f"the webhook fails: {f'HTTP {status}' if status else 'no answer'}" in world.planes["kube-1"].log
    world.planes["kube-1"].is_on, world.status = False, 200
    first, *rest = world.run(300)
    assert first == OUTAGE and is_recovery(rest)


def test_neither_a_restart_nor_a_restore_repeats_an_event(world: World) -> None:
    world.start()
    snapshot = dict(world.objects[CONFIG_MAP])
    scale(world, 0)
    assert world.run(50) == [OUTAGE]
    world.objects[CONFIG_MAP] = snapshot
    world.planes["kube-1"].restart()
    assert world.run(300) == []
    world.planes["kube-1"].ledger = "damaged"
    world.planes["kube-1"].restart()
    scale(world, 2)
    assert is_recovery(world.run(300))


def test_a_run_raises_no_alarm_but_one_that_was_killed_does_not_silence_for_ever(world: World) -> None:
    world.start()
    world.marks[RUN_MARK] = world.now
    scale(world, 0)
    assert beats_in(world, 300) >= 4
    assert world.run(60) == [OUTAGE]


def test_machines_leave_events_to_a_server_for_as_long_as_it_is_there(world: World) -> None:
    world.start()
    world.marks[SERVER_MARK] = world.now
    assert beats_in(world, 60) == 1
    scale(world, 0)
    assert beats_in(world, 300) == 0
    scale(world, 2)
    assert is_recovery(world.run(300))
