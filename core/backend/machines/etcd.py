"""The state of a cluster's etcd (members, leader, sizes, latency, alarms), from the JSON output of etcdctl."""

from __future__ import annotations

import asyncio
import json
import time
from collections.abc import Mapping, Sequence
from typing import Any

from core.api.views import EtcdView, MemberView
from core.cluster.daemons.etcd import etcdctl
from core.cluster.spec.membership import quorum, tolerance
from core.machines.ssh.connection import Connection
from core.support.errors import Trouble

_ALARMS = {1: "NOSPACE", 2: "CORRUPT"}
"""The names of etcdserverpb.AlarmType; the JSON of etcdctl has either numbers or names."""


async def etcd_view(voter: Connection) -> EtcdView:
    """The state of etcd, read through one voter; a member that does not answer is listed with its error.

    Raises:
        Trouble: the voter does not answer, or there is no quorum.
    """
    listed = json.loads(await etcdctl(voter, "member list -w json"))["members"]
    urls = {entry["ID"]: entry["clientURLs"][0] for entry in listed if entry.get("clientURLs")}
    results = await asyncio.gather(*(_query_member(voter, url) for url in urls.values()))
    answers = dict(zip(urls.values(), results, strict=True))
    alarms = _alarms(await etcdctl(voter, "alarm list -w json"), listed)
    return build_view(listed, answers, alarms, time.time())


Answer = tuple[dict[str, Any] | None, float | None, str]
"""The status of a member, the duration of its health check in seconds, and the error message."""


def build_view(
    listed: Sequence[Mapping[str, Any]], answers: Mapping[str, Answer], alarms: Sequence[str], now: float
) -> EtcdView:
    """Combine the answers of etcdctl."""
    members = tuple(_member(entry, answers) for entry in listed)
    voters = sum(not member.learner for member in members)
    return EtcdView(members, tuple(alarms), quorum(voters), tolerance(voters), now)


async def _query_member(voter: Connection, url: str) -> Answer:
    try:
        status, health = await asyncio.gather(
            etcdctl(voter, "endpoint status -w json", endpoints=url, seconds=3),
            etcdctl(voter, "endpoint health -w json", endpoints=url, seconds=3),
        )
    except Trouble as trouble:
        return None, None, trouble.what
    try:
        return json.loads(status)[0]["Status"], _seconds(json.loads(health)[0].get("took", "")), ""
    except (ValueError, KeyError, IndexError) as error:
        return None, None, f"its answer is not readable: {error}"


def _member(entry: Mapping[str, Any], answers: Mapping[str, Answer]) -> MemberView:
    endpoint = next(iter(entry.get("clientURLs") or ()), "")
    status, latency, trouble = answers.get(endpoint, (None, None, "not started yet"))
    fields = status or {}
    return MemberView(
        id=f"{entry['ID']:x}",
        name=entry.get("name", ""),
        endpoint=endpoint,
        learner=bool(entry.get("isLearner")),
        leader=bool(status) and fields.get("leader") == entry["ID"],
        version=fields.get("version", ""),
        db_size=int(fields.get("dbSize", 0)),
        db_in_use=int(fields.get("dbSizeInUse", 0)),
        raft_index=int(fields.get("raftIndex", 0)),
        raft_term=int(fields.get("raftTerm", 0)),
        latency=latency,
        trouble=trouble,
    )


def _alarms(text: str, listed: Sequence[Mapping[str, Any]]) -> list[str]:
    names = {entry["ID"]: entry.get("name", "") for entry in listed}
    alarms = json.loads(text or "{}").get("alarms") or ()
    return [
        f"{_ALARMS.get(alarm.get('alarm'), alarm.get('alarm'))} on {names.get(alarm.get('memberID'), '?')}"
        for alarm in alarms
    ]


_UNITS = (("µs", 1e-6), ("ms", 1e-3), ("ns", 1e-9), ("s", 1.0))


def _seconds(text: str) -> float | None:
    """Parse a duration in the format of Go with a single unit, such as "2.5ms"; None for anything else."""
    for unit, factor in _UNITS:
        if text.endswith(unit):
            try:
                return float(text.removesuffix(unit)) * factor
            except ValueError:
                return None
    return None
