"""etcdctl's commands for members and endpoints."""

from __future__ import annotations

from core.simulator.etcd import errors
from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.etcd.errors import EtcdError, TimedOut
from core.simulator.etcd.etcdctl.client import EtcdClient
from core.simulator.etcd.etcdctl.options import UsageError
from core.simulator.etcd.etcdctl.printing import JSON, Result, document, header, member_document, member_line
from core.simulator.etcd.member import Member
from core.simulator.etcd.snapshots import save

VERSION = "3.6.16"
_ALARMS = {1: "NOSPACE", 2: "CORRUPT"}
_SIZE = 20480
"""The size of a new database file in bytes."""


def list_members(client: EtcdClient) -> Result:
    """`member list`."""
    etcd_cluster, member = client.connect()
    members = [etcd_cluster.members[id] for id in sorted(etcd_cluster.members)]
    response_header = {key: value for key, value in header(etcd_cluster, member).items() if key != "revision"}
    document = {"header": response_header, "members": [member_document(member) for member in members]}
    return Result("\n".join(map(member_line, members)), document)


def add(client: EtcdClient, name: str) -> Result:
    """`member add NAME --peer-urls=URL [--learner]`."""
    etcd_cluster, member = client.administer()
    peers = client.options.flags.get("peer-urls", "").split(",")
    if not any(peers):
        raise UsageError("member peer urls not provided")
    added = etcd_cluster.add(member, peers, learner=client.options.is_set("learner"))
    initial_cluster = [
        f"{member.name}={peer}" for member in etcd_cluster.members.values() if member.name for peer in member.peers
    ]
    initial_cluster += [f"{name}={peer}" for peer in peers]
    kind = " as learner" if added.learner else ""
    text = (
        f"Member {added.id:16x} added{kind} to cluster {etcd_cluster.id:16x}\n\n"
        f'ETCD_NAME="{name}"\nETCD_INITIAL_CLUSTER="{",".join(initial_cluster)}"\n'
        f'ETCD_INITIAL_ADVERTISE_PEER_URLS="{",".join(peers)}"\nETCD_INITIAL_CLUSTER_STATE="existing"'
    )
    return Result(text, {"header": header(etcd_cluster, member), "member": member_document(added)})


def remove(client: EtcdClient, id: str) -> Result:
    """`member remove ID`."""
    etcd_cluster, member = client.administer()
    etcd_cluster.remove(member, _number(id))
    return Result(
        f"Member {id:>16} removed from cluster {etcd_cluster.id:16x}", {"header": header(etcd_cluster, member)}
    )


def update(client: EtcdClient, id: str) -> Result:
    """`member update ID --peer-urls=URL`."""
    etcd_cluster, member = client.administer()
    etcd_cluster.update(_number(id), client.options.flags.get("peer-urls", "").split(","))
    return Result(f"Member {id:>16} updated in cluster {etcd_cluster.id:16x}", {"header": header(etcd_cluster, member)})


def promote(client: EtcdClient, id: str) -> Result:
    """`member promote ID`."""
    etcd_cluster, member = client.administer()
    etcd_cluster.promote(member, _number(id))
    return Result(
        f"Member {id:>16} promoted in cluster {etcd_cluster.id:16x}", {"header": header(etcd_cluster, member)}
    )


def move_leader(client: EtcdClient, id: str) -> Result:
    """`move-leader ID`, accepted only by the leader itself."""
    for endpoint in client.options.endpoints:
        etcd_cluster, member = client.dial(endpoint)
        if member is etcd_cluster.leader:
            etcd_cluster.move_leader(_number(id))
            return Result(f"Leadership transferred from {member.id:x} to {id}")
    raise UsageError(f"no leader endpoint given at [{' '.join(client.options.endpoints)}]", 128)


def health(client: EtcdClient) -> Result:
    """`endpoint health`: whether the cluster can commit a proposal through each endpoint."""
    entries = [_health(client, endpoint) for endpoint in _endpoints(client)]
    lines = [_health_line(entry) for entry in entries]
    healthy = all(entry["health"] for entry in entries)
    return Result(
        "\n".join(lines),
        entries,
        errors="" if healthy else "Error: unhealthy cluster\n",
        took=0.0 if healthy else client.options.timeout,
    )


def _health(client: EtcdClient, endpoint: str) -> JSON:
    try:
        etcd_cluster, member = client.dial(endpoint)
        if member.learner:
            raise EtcdError(errors.NOT_FOR_LEARNER)
        etcd_cluster.require_leader()
        if raised := sorted({_ALARMS[kind] for _, kind in etcd_cluster.alarms}):
            raise EtcdError(f"Active Alarm(s): {''.join(f'{name} ' for name in raised)}")
    except EtcdError as error:
        text = errors.DEADLINE if isinstance(error, TimedOut) else str(error)
        return {"endpoint": endpoint, "health": False, "took": f"{client.options.timeout:.6f}s", "error": text}
    return {"endpoint": endpoint, "health": True, "took": "2.513004ms"}


def _health_line(entry: JSON) -> str:
    if entry["health"]:
        return f"{entry['endpoint']} is healthy: successfully committed proposal: took = {entry['took']}"
    return f"{entry['endpoint']} is unhealthy: failed to commit proposal: {entry['error']}"


def status(client: EtcdClient) -> Result:
    """`endpoint status`: the status that each endpoint reports."""
    entries, errors = [], []
    for endpoint in _endpoints(client):
        try:
            etcd_cluster, member = client.dial(endpoint)
        except TimedOut as error:
            errors.append(f"Failed to get the status of endpoint {endpoint} ({error})\n")
        else:
            entries.append({"Endpoint": endpoint, "Status": _status(etcd_cluster, member)})
    text = "\n".join(_status_line(entry) for entry in entries)
    return Result(text, entries, errors="".join(errors), took=client.options.timeout if errors else 0.0)


def _status(etcd_cluster: EtcdCluster, member: Member) -> JSON:
    leader = etcd_cluster.leader
    index = etcd_cluster.keys.revision + 10
    numbers = {"raftIndex": index, "raftTerm": etcd_cluster.term, "raftAppliedIndex": index, "dbSizeInUse": _SIZE}
    store = {"dbSize": _SIZE + member.unused, "dbSizeQuota": 2 << 30, "storageVersion": "3.6.0", "downgradeInfo": {}}
    report: JSON = {"header": header(etcd_cluster, member), "version": VERSION, **store, **numbers}
    if etcd_cluster.alarms:
        report["errors"] = [_alarm_line(*alarm) for alarm in sorted(etcd_cluster.alarms)]
    if leader is None:
        return report | {"errors": [errors.NO_LEADER]}
    return report | {"leader": leader.id} | ({"isLearner": True} if member.learner else {})


def _status_line(entry: JSON) -> str:
    report = entry["Status"]
    is_leader = report.get("leader") == report["header"]["member_id"]
    parts = [
        entry["Endpoint"],
        f"{report['header']['member_id']:x}",
        report["version"],
        "20 kB",
        str(is_leader).lower(),
    ]
    numbers = [str(report["raftTerm"]), str(report["raftIndex"]), str(report["raftAppliedIndex"])]
    return ", ".join([*parts, str(report.get("isLearner", False)).lower(), *numbers, "".join(report.get("errors", []))])


def alarms(client: EtcdClient) -> Result:
    """`alarm list`."""
    etcd_cluster, member = client.administer()
    raised = sorted(etcd_cluster.alarms)
    return Result(
        "\n".join(_alarm_line(*alarm) for alarm in raised),
        document(etcd_cluster, member, alarms=[{"memberID": id, "alarm": kind} for id, kind in raised]),
    )


def _alarm_line(id: int, kind: int) -> str:
    return f"memberID:{id} alarm:{_ALARMS[kind]} "


def disarm(client: EtcdClient) -> Result:
    """`alarm disarm`: ends all alarms, and lists them."""
    etcd_cluster, _ = client.administer()
    lines = [_alarm_line(*alarm) for alarm in sorted(etcd_cluster.alarms)]
    etcd_cluster.alarms.clear()
    return Result("\n".join(lines))


def save_snapshot(client: EtcdClient, path: str) -> Result:
    """`snapshot save FILE`, which needs no quorum."""
    if len(client.options.endpoints) != 1:
        chosen = " ".join(client.options.endpoints)
        raise UsageError(f"snapshot must be requested to one selected node, not multiple [{chosen}]", 4)
    etcd_cluster, _ = client.dial(client.options.endpoints[0])
    etcd_cluster.access.require_administrator(client.user)
    client.machine.files.write(path, save(etcd_cluster), 0o600)
    return Result(f"Snapshot saved at {path}\nServer version 3.6.0")


def defragment(client: EtcdClient) -> Result:
    """`defrag`."""
    lines = []
    for endpoint in client.options.endpoints:
        _, member = client.dial(endpoint)
        member.unused = 0
        lines.append(f"Finished defragmenting etcd member[{endpoint}]. took 10.331ms")
    return Result("\n".join(lines))


def _endpoints(client: EtcdClient) -> list[str]:
    if not client.options.is_set("cluster"):
        return client.options.endpoints
    etcd_cluster, _ = client.connect()
    return [url for member in etcd_cluster.members.values() for url in member.clients]


def _number(id: str) -> int:
    try:
        return int(id, 16)
    except ValueError as error:
        text = f'bad member ID arg (strconv.ParseUint: parsing "{id}": invalid syntax), expecting ID in Hex'
        raise UsageError(text, 128) from error
