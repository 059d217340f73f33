"""The state of gateways and etcd."""

from __future__ import annotations

import json

import pytest

from core.backend.machines import etcd, gateway
from core.cluster.daemons import haproxy_statistics as haproxy
from core.support.errors import Trouble

_ADMIN = """\
Name: HAProxy
Version: 2.6.12-1
Maxconn: 4096
Uptime_sec: 77
CurrConns: 3
ConnRate: 2

# pxname,svname,qcur,qmax,scur,smax,slim,stot,bin,bout,status,lastchg,rate,rate_max,check_status,addr,
default_web_8080,FRONTEND,,,2,5,4096,40,1000,2000,OPEN,,1,9,,,
default_web_8080,10.1.0.5_80,0,0,1,3,,20,500,1000,UP,70,1,5,L4OK,10.1.0.5:80,
default_web_8080,10.1.0.6_80,0,0,0,2,,20,500,1000,DOWN,5,0,4,L4CON,10.1.0.6:80,
default_web_8080,BACKEND,0,0,1,3,410,40,1000,2000,UP,70,1,9,,,
"""

_STATUS = {
    "services": [
        {"namespace": "default", "name": "web", "port": 8080, "protocol": "TCP", "state": "served", "message": ""},
        {"namespace": "a", "name": "b", "port": 22, "protocol": "TCP", "state": "reserved", "message": "22 is sshd's"},
    ],
    "reloads": 3,
    "last_reload": {"at": "2026-01-01T00:00:00Z", "reason": "service default/web changed"},
    "errors": [],
    "api": {"connected": True, "since": "2026-01-01T00:00:00Z", "error": ""},
}


def test_the_answer_of_haproxy_is_parsed() -> None:
    view = haproxy.parse(_ADMIN)
    assert (view.version, view.uptime, view.connections, view.connections_limit) == ("2.6.12-1", 77, 3, 4096)
    (proxy,) = view.proxies
    assert (proxy.service, proxy.bind, proxy.sessions, proxy.rate_max) == ("default/web", ":8080", 2, 9)
    assert [(server.name, server.status, server.check) for server in proxy.servers] == [
        ("10.1.0.5_80", "UP", "L4OK"),
        ("10.1.0.6_80", "DOWN", "L4CON"),
    ]


def test_an_unknown_answer_of_haproxy_is_an_error() -> None:
    with pytest.raises(ValueError, match="no table"):
        haproxy.parse("Unknown command")


def test_a_gateway_lists_its_publications_and_last_reload() -> None:
    view = gateway.build_view("gateway-1", json.dumps(_STATUS).encode(), haproxy.parse(_ADMIN), "", 5.0)
    assert [(publication.service, publication.state, publication.public_port) for publication in view.publications] == [
        ("default/web", "served", 8080),
        ("a/b", "reserved", None),
    ]
    assert (view.reload_reason, view.reloaded) == ("service default/web changed", 1767225600.0)
    assert view.api_connected
    assert view.trouble == ""


def test_an_unreadable_gateway_report_is_an_error() -> None:
    for raw in (b"{", b"[]", b'{"api": {}}'):
        with pytest.raises(Trouble, match="cannot be read"):
            gateway.build_view("gateway-1", raw, haproxy.parse(_ADMIN), "", 0.0)


def test_etcd_members_have_role_size_and_latency() -> None:
    listed = [
        {"ID": 10, "name": "kube-1", "clientURLs": ["https://a:2379"], "peerURLs": ["https://a:2380"]},
        {"ID": 11, "name": "kube-2", "clientURLs": ["https://b:2379"], "peerURLs": ["https://b:2380"]},
        {"ID": 12, "name": "", "peerURLs": ["https://c:2380"], "isLearner": True},
    ]
    status = {"leader": 10, "version": "3.6.1", "dbSize": 4096, "dbSizeInUse": 1024, "raftIndex": 7, "raftTerm": 2}
    answers: dict[str, etcd.Answer] = {
        "https://a:2379": (status, 0.002, ""),
        "https://b:2379": (None, None, "connection refused"),
    }
    view = etcd.build_view(listed, answers, ["NOSPACE on kube-1"], 1.0)
    first, second, third = view.members
    assert (first.id, first.leader, first.db_size, first.latency) == ("a", True, 4096, 0.002)
    assert (second.leader, second.trouble) == (False, "connection refused")
    assert (third.learner, third.trouble) == (True, "not started yet")
    assert (view.quorum, view.tolerates, view.alarms) == (2, 0, ("NOSPACE on kube-1",))


@pytest.mark.parametrize(("text", "seconds"), [("2.5ms", 0.0025), ("1.2s", 1.2), ("300µs", 0.0003), ("1m2s", None)])
def test_durations_in_the_format_of_go(text: str, seconds: float | None) -> None:
    parsed = etcd._seconds(text)
    assert parsed == (None if seconds is None else pytest.approx(seconds))


def test_alarms_are_reported_by_name() -> None:
    listed = [{"ID": 10, "name": "kube-1"}]
    assert etcd._alarms('{"alarms": [{"memberID": 10, "alarm": 1}]}', listed) == ["NOSPACE on kube-1"]
    assert etcd._alarms("{}", listed) == []
