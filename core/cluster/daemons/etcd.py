"""The desired state of a machine's etcd, and the commands that read and change the cluster's membership."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Collection, Sequence
from typing import Any

from core.cluster.daemons.hardening import root_only
from core.cluster.spec.blueprint import Blueprint, drop_in_file, pair_files, render, unit_file
from core.cluster.spec.certificates import ETCD_MEMBER
from core.cluster.spec.layout import Node
from core.cluster.spec.membership import Member
from core.machines.ssh.connection import Connection
from core.machines.state import Binary, DesiredState, Directory, File, Unit
from core.support.errors import Transient

DATA = "/var/lib/etcd/data"
INITIAL = "/etc/etcd/initial.env"

_ETCDCTL = (
    "/usr/local/bin/etcdctl --endpoints={endpoints} --cacert=/etc/etcd/pki/ca.crt "
    "--cert=/etc/etcd/pki/operator.crt --key=/etc/etcd/pki/operator.key "
    "--dial-timeout=3s --command-timeout={seconds}s "
)
LOCAL = "https://127.0.0.1:2379"

_SHORT, _MOMENT = 3, 0.5
"""Seconds for a member's answer about itself, so that a dead one does not delay the others' for long."""

_TUNING = (
    "# A member whose data was damaged, as by a power cut, must not serve it.",
    "Environment=ETCD_FEATURE_GATES=InitialCorruptCheck=true",
    "# Lets the API server answer lists out of its cache.",
    "Environment=ETCD_WATCH_PROGRESS_NOTIFY_INTERVAL=5s",
    "# The largest database that etcd suggests, instead of 2 GiB.",
    f"Environment=ETCD_QUOTA_BACKEND_BYTES={8 * 1024**3}",
)
"""The first two are kubeadm's (kubernetes, cmd/kubeadm/app/phases/etcd/local.go); the quota is from etcd.io, "System
limits".
"""


def etcd_state(blueprint: Blueprint, node: Node) -> DesiredState:
    """A voter's etcd, without the file for its first start: see `initial_file`."""
    version = blueprint.versions["etcd"]
    server = blueprint.pair(f"etcd-{node.name}")
    files = (
        root_only(unit_file("etcd.service")),
        root_only(File("/etc/etcd/etcd.env", _settings(blueprint, node))),
        File("/etc/etcd/pki/ca.crt", blueprint.authority("etcd-ca")),
        *pair_files("/etc/etcd/pki/server", server),
        *pair_files("/etc/etcd/pki/operator", blueprint.pair("etcd-operator")),
    )
    reads = tuple(file.path for file in files if "operator" not in file.path)
    state = DesiredState(
        directories=(Directory("/etc/etcd/pki", 0o700), Directory("/var/lib/etcd", 0o700)),
        binaries=tuple(
            Binary(f"/usr/local/bin/{name}", "etcd", version, name) for name in ("etcd", "etcdctl", "etcdutl")
        ),
        files=(*files, root_only(drop_in_file("etcd", *_TUNING, *blueprint.oom_protection(node)))),
        units=(Unit("etcd.service", reads=(*reads, "/usr/local/bin/etcd")),),
    )
    return blueprint.of_machine(node).versioned(state)


def _settings(blueprint: Blueprint, node: Node) -> bytes:
    return render("etcd.env.j2", node=blueprint.with_address(node), member_name=ETCD_MEMBER)


def no_etcd_state() -> DesiredState:
    """The desired state of a machine without etcd."""
    return DesiredState(
        absent=(DATA, "/etc/etcd"),
        units=(Unit("etcd.service", enabled=False, running=False),),
    )


def initial_file(peers: dict[str, str], *, existing: bool, token: str) -> File:
    """The file that etcd reads only while its data directory is empty. `peers` maps names to peer URLs."""
    roster = ",".join(f"{name}={url}" for name, url in peers.items())
    state = "existing" if existing else "new"
    text = f"ETCD_INITIAL_CLUSTER={roster}\nETCD_INITIAL_CLUSTER_STATE={state}\nETCD_INITIAL_CLUSTER_TOKEN={token}\n"
    return File(INITIAL, text.encode())


def peer_url(blueprint: Blueprint, node: Node) -> str:
    return f"https://{blueprint.address(node)}:2380"


async def etcdctl(connection: Connection, arguments: str, *, endpoints: str = LOCAL, seconds: int = 8) -> str:
    """Run etcdctl on a voter. Raises `Transient` with etcd's error message if it fails."""
    command = _ETCDCTL.format(endpoints=endpoints, seconds=seconds) + arguments
    completed = await connection.run(command, check=False, timeout=seconds + 12)
    if completed.status:
        raise Transient(
            f"etcdctl {arguments.split(' -', maxsplit=1)[0]}: {_last_line(completed.stderr)}", where=connection.name
        )
    return completed.stdout


async def list_members(connection: Connection, doubted: Collection[str] = ()) -> tuple[Member, ...]:
    """The members and their health, as seen by one voter; those with `doubted` names get only a moment.

    Raises:
        Transient: etcd does not answer there, or has no quorum.
    """
    entries = await _fetch_members(connection)
    urls = _voting_urls([entry for entry in entries if entry.get("name") not in doubted])
    doubted_urls = [url for url in _voting_urls(entries) if url not in urls]
    healthy, recovered, states = await asyncio.gather(
        _healthy_endpoints(connection, urls),
        _healthy_endpoints(connection, doubted_urls, _MOMENT),
        _query_endpoints(connection, urls, "status"),
    )
    return tuple(_parse_member(entry, healthy | recovered, states) for entry in entries)


async def find_member_at(connection: Connection, peer: str) -> Member | None:
    """The member with this peer URL and its own health, or None; no other member's health is checked.

    Raises:
        Transient: etcd does not answer there, or has no quorum.
    """
    entries = [entry for entry in await _fetch_members(connection) if entry["peerURLs"][0] == peer]
    healthy = await _healthy_endpoints(connection, _voting_urls(entries))
    return next((_parse_member(entry, healthy, ()) for entry in entries), None)


async def _fetch_members(connection: Connection) -> list[dict[str, Any]]:
    entries: list[dict[str, Any]] = json.loads(await etcdctl(connection, "member list -w json"))["members"]
    return entries


def _voting_urls(entries: Sequence[dict[str, Any]]) -> list[str]:
    return [url for entry in entries for url in entry.get("clientURLs", [])[:1] if not entry.get("isLearner")]


async def _healthy_endpoints(connection: Connection, urls: Sequence[str], seconds: float = _SHORT) -> set[str]:
    answers = await _query_endpoints(connection, urls, "health", seconds)
    return {entry["endpoint"] for entry in answers if entry.get("health")}


async def _query_endpoints(
    connection: Connection, urls: Sequence[str], subcommand: str, seconds: float = _SHORT
) -> list[dict[str, Any]]:
    """The answers of `etcdctl endpoint health` or `status`; endpoints that do not answer are left out."""
    if not urls:
        return []
    command = f"{_ETCDCTL.format(endpoints=','.join(urls), seconds=seconds)}endpoint {subcommand} -w json"
    return _json_list((await connection.run(command, check=False, timeout=25)).stdout)


def _parse_member(entry: dict[str, Any], healthy: set[str], states: Sequence[dict[str, Any]]) -> Member:
    """A member as listed; `states` are the answers of `endpoint status`."""
    learner = bool(entry.get("isLearner"))
    urls = entry.get("clientURLs", [])
    versions = {state["Endpoint"]: state["Status"].get("version", "") for state in states}
    leaders = [leader for state in states if (leader := state["Status"].get("leader"))]
    return Member(
        id=f"{entry['ID']:x}",
        name=entry.get("name", ""),
        peer=entry["peerURLs"][0],
        learner=learner,
        # Learners do not serve linearizable reads; whether one is in sync shows when it is promoted.
        healthy=bool(urls) and (learner or urls[0] in healthy),
        leader=entry["ID"] in leaders[:1],
        version=next((versions[url] for url in urls if url in versions), ""),
        # A member announces its client URLs when it starts (etcd, server/etcdserver/server.go, `publishV3`).
        has_started=bool(urls),
    )


def _json_list(text: str) -> list[dict[str, Any]]:
    # If an endpoint is down, etcdctl prints the JSON on the first line and errors after it.
    for line in text.splitlines():
        if line.startswith("["):
            entries: list[dict[str, Any]] = json.loads(line)
            return entries
    return []


def find_member(members: Sequence[Member], peer: str) -> Member | None:
    """The member with exactly this peer URL, or None."""
    return next((member for member in members if member.peer == peer), None)


def leader_endpoint(members: Sequence[Member]) -> str:
    """The leader's client URL.

    With access control on, only the leader can promote: requests forwarded by another member carry no user.

    Raises:
        Transient: etcd has no leader at the moment.
    """
    leader = next((member for member in members if member.leader), None)
    if leader is None:
        raise Transient("etcd has no leader at the moment")
    return leader.peer.replace(":2380", ":2379")


async def has_data(connection: Connection) -> bool:
    """Whether the machine has an etcd data directory."""
    completed = await connection.run(f"test -d {DATA}/member", check=False)
    return completed.status == 0


def _last_line(text: str) -> str:
    lines = [line for line in text.strip().splitlines() if line.strip()]
    if not lines:
        return "no answer"
    try:
        return str(json.loads(lines[-1]).get("error", lines[-1]))
    except (ValueError, AttributeError):
        return lines[-1]
