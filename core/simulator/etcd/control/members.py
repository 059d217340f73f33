"""etcdctl's commands for members and endpoints."""

from __future__ import annotations

from core.simulator.etcd import errors
from core.simulator.etcd.control.client import Client
from core.simulator.etcd.control.options import UsageError
from core.simulator.etcd.control.printing import JSON, Result, document, header, member_document, member_line
from core.simulator.etcd.ensemble import Ensemble
from core.simulator.etcd.errors import EtcdError, TimedOut
from core.simulator.etcd.member import Member
from core.simulator.etcd.snapshots import save

VERSION = "3.6.16"
_ALARMS = {1: "NOSPACE", 2: "CORRUPT"}
_SIZE = 20480
"""The size of a new database file in bytes."""


def list_members(client: Client) -> Result:
    """`member list`."""
    ensemble, member = client.connect()
    members = [ensemble.members[id] for id in sorted(ensemble.members)]
    head = {key: value for key, value in header(ensemble, member).items() if key != "revision"}
    document = {"header": head, "members": [member_document(member) for member in members]}
    return Result("\n".join(map(member_line, members)), document)


def add(client: Client, name: str) -> Result:
    """`member add NAME --peer-urls=URL [--learner]`."""
    ensemble, member = client.administer()
    peers = client.options.flags.get("peer-urls", "").split(",")
    if not any(peers):
        raise UsageError("member peer urls not provided")
    added = ensemble.add(member, peers, learner=client.options.is_set("learner"))
    roster = [f"{member.name}={peer}" for member in ensemble.members.values() if member.name for peer in member.peers]
    roster += [f"{name}={peer}" for peer in peers]
    kind = " as learner" if added.learner else ""
    text = (
        f"Member {added.id:16x} added{kind} to cluster {ensemble.id:16x}\n\n"
        f'ETCD_NAME="{name}"\nETCD_INITIAL_CLUSTER="{",".join(roster)}"\n'
        f'ETCD_INITIAL_ADVERTISE_PEER_URLS="{",".join(peers)}"\nETCD_INITIAL_CLUSTER_STATE="existing"'
    )
    return Result(text, {"header": header(ensemble, member), "member": member_document(added)})


def remove(client: Client, id: str) -> Result:
    """`member remove ID`."""
    ensemble, member = client.administer()
    ensemble.remove(member, _number(id))
    return Result(f"Member {id:>16} removed from cluster {ensemble.id:16x}", {"header": header(ensemble, member)})


def update(client: Client, id: str) -> Result:
    """`member update ID --peer-urls=URL`."""
    ensemble, member = client.administer()
    ensemble.update(_number(id), client.options.flags.get("peer-urls", "").split(","))
    return Result(f"Member {id:>16} updated in cluster {ensemble.id:16x}", {"header": header(ensemble, member)})


def promote(client: Client, id: str) -> Result:
    """`member promote ID`."""
    ensemble, member = client.administer()
    ensemble.promote(member, _number(id))
    return Result(f"Member {id:>16} promoted in cluster {ensemble.id:16x}", {"header": header(ensemble, member)})


def move_leader(client: Client, id: str) -> Result:
    """`move-leader ID`, accepted only by the leader itself."""
    for endpoint in client.options.endpoints:
        ensemble, member = client.reach(endpoint)
        if member is ensemble.leader:
            ensemble.move_leader(_number(id))
            return Result(f"Leadership transferred from {member.id:x} to {id}")
    raise UsageError(f"no leader endpoint given at [{' '.join(client.options.endpoints)}]", 128)


def health(client: Client) -> Result:
    """`endpoint health`: whether the cluster can commit a proposal through each endpoint."""
    found = [_health(client, endpoint) for endpoint in _endpoints(client)]
    lines = [_health_line(entry) for entry in found]
    well = all(entry["health"] for entry in found)
    return Result(
        "\n".join(lines),
        found,
        errors="" if well else "Error: unhealthy cluster\n",
        took=0.0 if well else client.options.timeout,
    )


def _health(client: Client, endpoint: str) -> JSON:
    try:
        ensemble, member = client.reach(endpoint)
        if member.learner:
            raise EtcdError(errors.LEARNER_ASKED)
        ensemble.require_leader()
        if raised := sorted({_ALARMS[kind] for _, kind in ensemble.alarms}):
            raise EtcdError(f"Active Alarm(s): {''.join(f'{name} ' for name in raised)}")
    except EtcdError as error:
        text = errors.DEADLINE if isinstance(error, TimedOut) else str(error)
        return {"endpoint": endpoint, "health": False, "took": f"{client.options.timeout:.6f}s", "error": text}
    return {"endpoint": endpoint, "health": True, "took": "2.513004ms"}


def _health_line(entry: JSON) -> str:
    if entry["health"]:
        return f"{entry['endpoint']} is healthy: successfully committed proposal: took = {entry['took']}"
    return f"{entry['endpoint']} is unhealthy: failed to commit proposal: {entry['error']}"


def status(client: Client) -> Result:
    """`endpoint status`: the status that each endpoint reports."""
    found, errors = [], []
    for endpoint in _endpoints(client):
        try:
            ensemble, member = client.reach(endpoint)
        except TimedOut as error:
            errors.append(f"Failed to get the status of endpoint {endpoint} ({error})\n")
        else:
            found.append({"Endpoint": endpoint, "Status": _status(ensemble, member)})
    text = "\n".join(_status_line(entry) for entry in found)
    return Result(text, found, errors="".join(errors), took=client.options.timeout if errors else 0.0)


def _status(ensemble: Ensemble, member: Member) -> JSON:
    leader = ensemble.leader
    index = ensemble.keys.revision + 10
    numbers = {"raftIndex": index, "raftTerm": ensemble.term, "raftAppliedIndex": index, "dbSizeInUse": _SIZE}
    store = {"dbSize": _SIZE + member.unused, "dbSizeQuota": 2 << 30, "storageVersion": "3.6.0", "downgradeInfo": {}}
    found: JSON = {"header": header(ensemble, member), "version": VERSION, **store, **numbers}
    if ensemble.alarms:
        found["errors"] = [_alarm_line(*alarm) for alarm in sorted(ensemble.alarms)]
    if leader is None:
        return found | {"errors": [errors.NO_LEADER]}
    return found | {"leader": leader.id} | ({"isLearner": True} if member.learner else {})


def _status_line(entry: JSON) -> str:
    told = entry["Status"]
    leads = told.get("leader") == told["header"]["member_id"]
    parts = [entry["Endpoint"], f"{told['header']['member_id']:x}", told["version"], "20 kB", str(leads).lower()]
    numbers = [str(told["raftTerm"]), str(told["raftIndex"]), str(told["raftAppliedIndex"])]
    return ", ".join([*parts, str(told.get("isLearner", False)).lower(), *numbers, "".join(told.get("errors", []))])


def alarms(client: Client) -> Result:
    """`alarm list`."""
    ensemble, member = client.administer()
    raised = sorted(ensemble.alarms)
    return Result(
        "\n".join(_alarm_line(*alarm) for alarm in raised),
        document(ensemble, member, alarms=[{"memberID": id, "alarm": kind} for id, kind in raised]),
    )


def _alarm_line(id: int, kind: int) -> str:
    return f"memberID:{id} alarm:{_ALARMS[kind]} "


def disarm(client: Client) -> Result:
    """`alarm disarm`: ends all alarms, and lists them."""
    ensemble, _ = client.administer()
    lines = [_alarm_line(*alarm) for alarm in sorted(ensemble.alarms)]
    ensemble.alarms.clear()
    return Result("\n".join(lines))


def save_snapshot(client: Client, path: str) -> Result:
    """`snapshot save FILE`, which needs no quorum."""
    if len(client.options.endpoints) != 1:
        chosen = " ".join(client.options.endpoints)
        raise UsageError(f"snapshot must be requested to one selected node, not multiple [{chosen}]", 4)
    ensemble, _ = client.reach(client.options.endpoints[0])
    ensemble.access.require_administrator(client.user)
    client.machine.files.write(path, save(ensemble), 0o600)
    return Result(f"Snapshot saved at {path}\nServer version 3.6.0")


def defragment(client: Client) -> Result:
    """`defrag`."""
    lines = []
    for endpoint in client.options.endpoints:
        _, member = client.reach(endpoint)
        member.unused = 0
        lines.append(f"Finished defragmenting etcd member[{endpoint}]. took 10.331ms")
    return Result("\n".join(lines))


def _endpoints(client: Client) -> list[str]:
    if not client.options.is_set("cluster"):
        return client.options.endpoints
    ensemble, _ = client.connect()
    return [url for member in ensemble.members.values() for url in member.clients]


def _number(id: str) -> int:
    try:
        return int(id, 16)
    except ValueError as error:
        text = f'bad member ID arg (strconv.ParseUint: parsing "{id}": invalid syntax), expecting ID in Hex'
        raise UsageError(text, 128) from error
