"""Looks after etcd's space: alarms, compaction and defragmentation, one member after another."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass

from core.cluster.context import ClusterContext
from core.cluster.daemons.etcd import etcdctl, list_members
from core.machines.ssh.connection import Connection
from core.support.errors import Trouble

_WORTH, _FREE = 100 * 1024**2, 0.45
"""A database of fewer bytes, or with a smaller free part, is left alone: a member serves nobody while it is rewritten.

The values of OpenShift's operator for etcd (openshift/cluster-etcd-operator, pkg/operator/defragcontroller).
"""

_LONGEST = 600
"""Seconds to rewrite a database."""

_ALARMS = {1: "NOSPACE", 2: "CORRUPT"}
"""The names of etcdserverpb.AlarmType; the JSON of etcdctl has either numbers or names."""

_CURES = {
    "NOSPACE": (
        "etcd is full on {member} and refuses changes: delete what is not needed, then `gondolier maintain {name}`"
    ),
    "CORRUPT": (
        "{member} has other data than the other members, and etcd refuses everything: on its machine, stop "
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
    def wasteful(self) -> bool:
        """Whether rewriting it is worth the pause."""
        return self.size >= _WORTH and self.size - self.in_use >= self.size * _FREE


async def list_alarms(connection: Connection) -> tuple[Alarm, ...]:
    """The alarms that are raised."""
    found = json.loads(await etcdctl(connection, "alarm list -w json")).get("alarms") or ()
    return tuple(
        Alarm(str(_ALARMS.get(each.get("alarm"), each.get("alarm"))), f"{each.get('memberID', 0):x}") for each in found
    )


def describe_alarm(alarm: Alarm, member: str, environment: str) -> str:
    """What an alarm means, and what ends it."""
    text = _CURES.get(alarm.kind, f"{{member}} raised the alarm {alarm.kind}")
    return text.format(member=member, name=environment)


def defragmentation_order(databases: Sequence[Database]) -> list[Database]:
    """The order in which members are rewritten: the leader last, so that it changes once at most."""
    return sorted(databases, key=lambda database: database.leader)


async def defragment_etcd(context: ClusterContext) -> str:
    """Give back the space that etcd's databases do not use, and end an alarm for lack of it; returns a sentence.

    Raises:
        Trouble: a member is not healthy, so that no other one may pause.
    """
    voter = await context.voter()
    alarms, members = await list_alarms(voter), {member.id for member in await list_members(voter)}
    full = any(alarm.kind == "NOSPACE" for alarm in alarms)
    if full:
        await _compact(voter)
    await _require_all(voter)
    databases = await _databases(voter)
    chosen = [database for database in defragmentation_order(databases) if full or database.wasteful]
    for database in chosen:
        await _require_all(voter)
        await etcdctl(voter, "defrag", endpoints=database.endpoint, seconds=_LONGEST)
    # Data that differs is still there as long as its member is.
    if alarms and not any(alarm.kind == "CORRUPT" and alarm.member in members for alarm in alarms):
        await etcdctl(voter, "alarm disarm")
    return _told(databases, await _databases(voter) if chosen else databases, len(chosen))


def _told(before: Sequence[Database], after: Sequence[Database], rewritten: int) -> str:
    size = max(database.size for database in after) / 1e6
    if not rewritten:
        return f"etcd's databases: {size:.1f} MB, nothing to reclaim"
    freed = (sum(one.size for one in before) - sum(one.size for one in after)) / 1e6
    return f"etcd's databases: {size:.1f} MB; {rewritten} rewritten, {freed:.1f} MB reclaimed"


async def _compact(voter: Connection) -> None:
    """Forget the history, which takes space until then. A revision that is compacted already is no error."""
    status = json.loads(await etcdctl(voter, "endpoint status -w json"))[0]["Status"]
    try:
        await etcdctl(voter, f"compact {status['header']['revision']} --physical", seconds=_LONGEST)
    except Trouble as trouble:
        if "has been compacted" not in trouble.what:
            raise


async def _databases(voter: Connection) -> list[Database]:
    listed = json.loads(await etcdctl(voter, "endpoint status --cluster -w json"))
    return [
        Database(
            each["Endpoint"],
            each["Status"].get("dbSize", 0),
            each["Status"].get("dbSizeInUse", 0),
            each["Status"].get("leader") == each["Status"]["header"]["member_id"],
        )
        for each in listed
    ]


async def _require_all(voter: Connection) -> None:
    down = [member.name or member.id for member in await list_members(voter) if not member.healthy]
    # With an alarm for lack of space, etcd calls every member unhealthy.
    if down and not await list_alarms(voter):
        raise Trouble(f"etcd's databases are not rewritten while members are down: {', '.join(down)}")
