"""Saves a cluster as JSON and restores it, without its processes and Kubernetes objects."""

from __future__ import annotations

import json
from dataclasses import asdict
from typing import Any

from core.simulator.etcd.access import EtcdAccess, Permission
from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.etcd.keys import KeyValue, Range
from core.simulator.etcd.member import Member


def dump(etcd_cluster: EtcdCluster) -> bytes:
    """The replicated state as JSON."""
    members = [
        {
            "id": member.id,
            "peers": member.peers,
            "name": member.name,
            "clients": member.clients,
            "learner": member.learner,
        }
        for member in etcd_cluster.members.values()
    ]
    access = etcd_cluster.access
    document = {
        "token": etcd_cluster.token,
        "id": etcd_cluster.id,
        "term": etcd_cluster.term,
        "members": members,
        "removed": sorted(etcd_cluster.removed),
        "revision": etcd_cluster.keys.revision,
        "pairs": [asdict(pair) for pair in etcd_cluster.keys.get(Range("", "\0"))],
        "access": {
            "enabled": access.enabled,
            "revision": access.revision,
            "users": {name: sorted(roles) for name, roles in access.users.items()},
            "roles": {name: [asdict(permission) for permission in granted] for name, granted in access.roles.items()},
        },
    }
    return json.dumps(document).encode()


def load(content: bytes) -> EtcdCluster:
    """Restore a cluster from `dump`; none of its members runs."""
    document: dict[str, Any] = json.loads(content)
    members = [
        Member(member["id"], tuple(member["peers"]), member["name"], tuple(member["clients"]), member["learner"])
        for member in document["members"]
    ]
    etcd_cluster = EtcdCluster(document["token"], members, id=document["id"])
    etcd_cluster.term, etcd_cluster.removed = document["term"], set(document["removed"])
    etcd_cluster.keys.restore(document["revision"], [KeyValue(**pair) for pair in document["pairs"]])
    etcd_cluster.access = _access(document["access"])
    return etcd_cluster


def _access(document: dict[str, Any]) -> EtcdAccess:
    roles = {
        name: [Permission(permission["kind"], Range(**permission["keys"])) for permission in granted]
        for name, granted in document["roles"].items()
    }
    users = {name: set(granted) for name, granted in document["users"].items()}
    return EtcdAccess(document["enabled"], document["revision"], users, roles)
