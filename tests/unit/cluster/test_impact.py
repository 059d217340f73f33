"""What the death of a machine takes with it, and which changes make that worse."""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.api.status import Impact
from core.cluster.health.impact import Topology, Workload, impact_of, new_risks, rescheduled

SITE = Topology(
    api_servers=frozenset({"c1", "c2", "c3"}),
    voters=frozenset({"c1", "c2", "c3"}),
    members=3,
    workers=frozenset({"w1", "w2"}),
    gateways={"g1": "192.0.2.1", "g2": "192.0.2.1"},
    workloads={"web": Workload(("w1", "w2")), "job": Workload(("w1", "w1")), "sql": Workload(("w2",), pinned=True)},
    volumes={"ledger": "w2"},
)


@pytest.mark.parametrize(
    ("topology", "machine", "impact"),
    [
        (SITE, "c1", Impact()),
        (SITE, "g1", Impact()),
        (SITE, "w1", Impact(restarting=("job",))),
        (SITE, "w2", Impact(stopping=("sql",), data=("ledger",))),
        (replace(SITE, voters=frozenset({"c1", "c2"})), "c1", Impact(api=True, quorum=True)),
        (replace(SITE, api_servers=frozenset({"w1"})), "w1", Impact(stopping=("job",), api=True)),
        (replace(SITE, workers=frozenset({"w1"})), "w1", Impact(stopping=("job",))),
        (replace(SITE, gateways={"g1": "192.0.2.1", "g2": "192.0.2.2"}), "g1", Impact(addresses=("192.0.2.1",))),
    ],
)
def test_a_death(topology: Topology, machine: str, impact: Impact) -> None:
    assert impact_of(topology, machine) == impact


def test_only_what_was_safe_before_is_a_new_risk() -> None:
    exchanged = replace(SITE, workers=frozenset({"w2", "w3"}))
    assert new_risks(SITE, rescheduled(exchanged, ["w1"], {})) == Impact()
    assert new_risks(SITE, rescheduled(SITE, [], {"web": 1})) == Impact(restarting=("web",))
    assert new_risks(SITE, replace(SITE, gateways={"g1": "192.0.2.1"})) == Impact(addresses=("192.0.2.1",))
    assert new_risks(SITE, replace(SITE, api_servers=frozenset({"c1"}))) == Impact(api=True)


def test_dns_beside_a_single_worker_has_the_control_planes() -> None:
    before = replace(SITE, workloads={"dns": Workload(("w1", "w2"), tolerates_control_planes=True)}, volumes={})
    single = replace(before, workers=frozenset({"w1"}))
    assert new_risks(before, rescheduled(single, ["w2"], {})) == Impact()
    assert impact_of(rescheduled(single, ["w2"], {"dns": 1}), "w1") == Impact(restarting=("dns",))
