"""etcd maintenance: alarms, compaction and defragmentation, one member at a time."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass

from core.agent.common.quantities import size_text
from core.cluster.context import ClusterContext
from core.cluster.daemons.etcd import etcdctl, list_members
from core.machines.ssh.connection import Connection
from core.support.errors import Trouble

_MIN_SIZE, _MIN_FREE_RATIO = 100 * 1024**2, 0.45
"""A smaller or less fragmented database is skipped, because a member blocks while it is defragmented.

The values of OpenShift's operator for etcd (openshift/cluster-etcd-operator, pkg/operator/defragcontroller).
"""

_DEFRAG_TIMEOUT = 600
"""Seconds to defragment a database."""

_ALARMS = {1: "NOSPACE", 2: "CORRUPT"}
"""The names of etcdserverpb.AlarmType; the JSON of etcdctl has either numbers or names."""

_ALARM_MESSAGES = {
    "NOSPACE": (
        "etcd is full on {member} and refuses changes: delete what is not needed, then `gondolier maintain {name}`"
    ),
    "CORRUPT": (
        "{member} has data that differs from the other members', and etcd refuses everything: on its machine, stop "
        "etcd.service and move /var/lib/etcd/data away, then `gondolier deploy {name}` and `gondolier maintain {name}`"
    ),
}


@dataclass(frozen=True, slots=True)
class Alarm:
    """An alarm that a member has raised; `member` is its id, hexadecimal."""

    kind: str
    member: str


@dataclass(frozen=True, slots=True)
class Database:
    """A member's database: its size, and the part that is in use, in bytes."""

    endpoint: str
    size: int
    in_use: int
    leader: bool

    @property
    def is_fragmented(self) -> bool:
        """Whether defragmenting it is worth the pause."""
        return self.size >= _MIN_SIZE and self.size - self.in_use >= self.size * _MIN_FREE_RATIO


async def list_alarms(connection: Connection) -> tuple[Alarm, ...]:
    """The active alarms."""
    alarms = json.loads(await etcdctl(connection, "alarm list -w json")).get("alarms") or ()
    return tuple(
        Alarm(str(_ALARMS.get(alarm.get("alarm"), alarm.get("alarm"))), f"{alarm.get('memberID', 0):x}")
        for alarm in alarms
    )


def describe_alarm(alarm: Alarm, member: str, environment: str) -> str:
    """What an alarm means, and how to clear it."""
    text = _ALARM_MESSAGES.get(alarm.kind, f"{{member}} raised the alarm {alarm.kind}")
    return text.format(member=member, name=environment)


def defragmentation_order(databases: Sequence[Database]) -> list[Database]:
    """The leader comes last, so that leadership changes at most once."""
    return sorted(databases, key=lambda database: database.leader)


async def defragment_etcd(context: ClusterContext) -> str:
    """Reclaim unused space in etcd's databases and clear a NOSPACE alarm; returns a summary.

    Raises:
        Trouble: a member is unhealthy, so no other may pause.
    """
    voter = await context.voter()
    alarms, members = await list_alarms(voter), {member.id for member in await list_members(voter)}
    full = any(alarm.kind == "NOSPACE" for alarm in alarms)
    if full:
        await _compact(voter)
    await _require_healthy_members(voter)
    databases = await _databases(voter)
    to_defragment = [database for database in defragmentation_order(databases) if full or database.is_fragmented]
    for database in to_defragment:
        await _require_healthy_members(voter)
        await etcdctl(voter, "defrag", endpoints=database.endpoint, seconds=_DEFRAG_TIMEOUT)
    # Corrupt data remains as long as its member does.
    if alarms and not any(alarm.kind == "CORRUPT" and alarm.member in members for alarm in alarms):
        await etcdctl(voter, "alarm disarm")
    return _describe_result(databases, await _databases(voter) if to_defragment else databases, len(to_defragment))


def _describe_result(before: Sequence[Database], after: Sequence[Database], rewritten: int) -> str:
    size = size_text(max(database.size for database in after))
    if not rewritten:
        return f"etcd's databases: {size}, nothing to reclaim"
    freed = sum(old.size for old in before) - sum(new.size for new in after)
    return f"etcd's databases: {size}; {rewritten} rewritten, {size_text(freed)} reclaimed"


async def _compact(voter: Connection) -> None:
    """Compact the history to free its space; a revision that is already compacted is not an error."""
    status = json.loads(await etcdctl(voter, "endpoint status -w json"))[0]["Status"]
    try:
        await etcdctl(voter, f"compact {status['header']['revision']} --physical", seconds=_DEFRAG_TIMEOUT)
    except Trouble as trouble:
        if "has been compacted" not in trouble.what:
            raise


async def _databases(voter: Connection) -> list[Database]:
    statuses = json.loads(await etcdctl(voter, "endpoint status --cluster -w json"))
    return [
        Database(
            status["Endpoint"],
            status["Status"].get("dbSize", 0),
            status["Status"].get("dbSizeInUse", 0),
            status["Status"].get("leader") == status["Status"]["header"]["member_id"],
        )
        for status in statuses
    ]


async def _require_healthy_members(voter: Connection) -> None:
    down = [member.name or member.id for member in await list_members(voter) if not member.healthy]
    # During a NOSPACE alarm, etcd reports every member as unhealthy.
    if down and not await list_alarms(voter):
        raise Trouble(f"etcd's databases are not rewritten while members are down: {', '.join(down)}")
