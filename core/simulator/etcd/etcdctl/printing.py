"""Command results in etcdctl's output formats (etcdctl/ctlv3/command/printer*.go)."""

from __future__ import annotations

import base64
import json
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.etcd.keys import KeyValue
from core.simulator.etcd.member import Member

JSON = dict[str, Any]


@dataclass(frozen=True, slots=True)
class EtcdctlOutput:
    """A finished command: its output, exit status and duration in seconds."""

    stdout: str = ""
    stderr: str = ""
    status: int = 0
    took: float = 0.0


@dataclass(frozen=True, slots=True)
class Result:
    """A command's result: `text` for humans, `document` for -w json, `fields` for -w fields; `errors` go to stderr."""

    text: str = ""
    document: Any = field(default_factory=dict)
    fields: str = ""
    errors: str = ""
    took: float = 0.0

    def render(self, format: str) -> EtcdctlOutput:
        """Print the result in one of etcdctl's formats."""
        outputs = {"simple": self.text, "json": json.dumps(self.document, separators=(",", ":")), "fields": self.fields}
        if format not in outputs:
            return EtcdctlOutput(
                stderr=f"gondolier simulator: etcdctl: unsupported output format {format!r}\n", status=127
            )
        text = outputs[format]
        stdout = f"{text}\n" if text and not text.endswith("\n") else text
        return EtcdctlOutput(stdout, self.errors, 1 if self.errors else 0, self.took)


def header(etcd_cluster: EtcdCluster, member: Member) -> JSON:
    """The header of every JSON response."""
    numbers = {"cluster_id": etcd_cluster.id, "member_id": member.id}
    # Kubernetes' objects are kept apart from the other keys, and count their own versions.
    return numbers | {
        "revision": max(etcd_cluster.keys.revision, etcd_cluster.objects.version),
        "raft_term": etcd_cluster.term,
    }


def document(etcd_cluster: EtcdCluster, member: Member, **values: Any) -> JSON:
    """A JSON response without empty and false values."""
    return {"header": header(etcd_cluster, member)} | {key: value for key, value in values.items() if value}


def member_document(member: Member) -> JSON:
    """A member in JSON, without empty values."""
    fields: JSON = {"ID": member.id, "peerURLs": list(member.peers)}
    if member.name:
        fields |= {"name": member.name, "clientURLs": list(member.clients)}
    return fields | ({"isLearner": True} if member.learner else {})


def member_line(member: Member) -> str:
    """A member as a line of text."""
    state = "started" if member.started else "unstarted"
    urls = ",".join(member.peers), ",".join(member.clients)
    return f"{member.id:x}, {state}, {member.name}, {urls[0]}, {urls[1]}, {str(member.learner).lower()}"


def pair_document(pair: KeyValue) -> JSON:
    """A key-value pair in JSON."""
    return {
        "key": base64.b64encode(pair.key.encode()).decode(),
        "create_revision": pair.created,
        "mod_revision": pair.modified,
        "version": pair.version,
        "value": base64.b64encode(pair.value.encode()).decode(),
    }


def pair_fields(response_header: JSON, pairs: Sequence[KeyValue]) -> str:
    """Key-value pairs with one field per line, strings quoted as in Go."""
    lines = [
        f'"ClusterID" : {response_header["cluster_id"]}',
        f'"MemberID" : {response_header["member_id"]}',
        f'"Revision" : {response_header["revision"]}',
        f'"RaftTerm" : {response_header["raft_term"]}',
    ]
    for pair in pairs:
        lines += [
            f'"Key" : {json.dumps(pair.key)}',
            f'"CreateRevision" : {pair.created}',
            f'"ModRevision" : {pair.modified}',
            f'"Version" : {pair.version}',
            f'"Value" : {json.dumps(pair.value)}',
            '"Lease" : 0',
        ]
    return "\n".join([*lines, '"More" : false', f'"Count" : {len(pairs)}'])
