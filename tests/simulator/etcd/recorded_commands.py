"""The etcdctl commands for real members when their answers are recorded, and for simulated members in the tests.

Three members vote in the beginning: a, which leads, b and c. Commands are given on a.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Protocol

from core.cluster.daemons.etcd import _ETCDCTL
from core.support.programs import Completed

ADDRESSES = {name: f"127.9.0.{number}" for number, name in enumerate("abcde", 11)}
FOUNDERS = ("a", "b", "c")
AS_NETWORK = " ".join(
    f"--{flag}=/etc/kubernetes/network/etcd-{file}"
    for flag, file in (("cacert", "ca.crt"), ("cert", "client.crt"), ("key", "client.key"))
)
"""The pod network's certificate instead of the operator's."""

SUBNETS = "/coreos.com/network/subnets/"


class Members(Protocol):
    """etcd members on separate machines, each with its files at the product's paths."""

    async def run(self, command: str) -> Completed:
        """Run a command on a's machine."""

    async def start(self, name: str) -> None:
        """Start a member's process, and wait until it is connected to the others."""

    async def stop(self, name: str) -> None:
        """Stop a member's process."""


@dataclass(frozen=True, slots=True)
class Asked:
    """An etcdctl command; `{b}` stands for b's member id. `of` are the members whose endpoints are used."""

    command: str
    of: str = "a"


@dataclass(frozen=True, slots=True)
class Done:
    """An event of a member's process between commands."""

    what: str
    name: str


STEPS: Sequence[Asked | Done] = (
    Asked("member list"),
    Asked("member list -w json"),
    Asked("endpoint health -w json", "abc"),
    Asked("endpoint status -w json", "abc"),
    Asked("alarm list -w json"),
    Asked("""put /coreos.com/network/config '{"Network": "10.200.0.0/16"}'"""),
    Asked("get --print-value-only /coreos.com/network/config"),
    Asked("get --print-value-only /no/such"),
    Asked(f"""put {SUBNETS}10.200.1.0-24 '{{"PublicIP":"10.0.0.1"}}'"""),
    Asked(f"get --prefix {SUBNETS} -w fields"),
    Asked(f"get --keys-only {SUBNETS}10.200.1.0-24"),
    Asked(f"del '{SUBNETS}10.200.1.0-24'"),
    Asked(f"del '{SUBNETS}10.200.1.0-24'"),
    Asked(f"member add d --learner --peer-urls=https://{ADDRESSES['d']}:2380"),
    Asked(f"member add e --learner --peer-urls=https://{ADDRESSES['e']}:2380"),
    Asked("member list"),
    Asked("member list -w json"),
    Asked("member promote {d}"),
    Done("start", "d"),
    Asked(f"member add d --learner --peer-urls=https://{ADDRESSES['d']}:2380"),
    Asked("endpoint health -w json", "d"),
    Asked("endpoint status -w json", "d"),
    Asked("member list -w json", "d"),
    Asked("member promote {d}"),
    Asked("member promote {d}"),
    Asked("member remove {d}"),
    Asked("member remove {d}"),
    Done("stop", "d"),
    Asked("move-leader {b}", "c"),
    Asked("move-leader {b}"),
    Asked("move-leader {a}", "b"),
    Done("stop", "c"),
    Asked("member remove {b}"),
    Asked(f"member add e --learner --peer-urls=https://{ADDRESSES['e']}:2380"),
    Done("start", "c"),
    Asked("user list -w json"),
    Asked("role list -w json"),
    Asked("auth status -w json"),
    Asked("auth enable"),
    *(Asked(f"user add {user} --no-password") for user in ("root", "network", "network")),
    *(Asked(f"role add {role}") for role in ("root", "network", "network")),
    Asked("role grant-permission network --prefix=true readwrite /calico/"),
    Asked("role get network"),
    Asked("user grant-role root root"),
    Asked("user grant-role network network"),
    Asked("user get network -w json"),
    Asked("user get nobody -w json"),
    Asked("auth enable"),
    Asked("user list -w json"),
    Asked("role list -w json"),
    Asked("auth status -w json"),
    Asked(f"{AS_NETWORK} put /calico/x y"),
    Asked(f"{AS_NETWORK} get --print-value-only /calico/x"),
    Asked(f"{AS_NETWORK} get /registry/secrets/default/x"),
    Asked(f"{AS_NETWORK} member list -w json"),
    Asked(f"{AS_NETWORK} member remove {{c}}"),
    Done("stop", "c"),
    Done("stop", "b"),
    Asked("get /x"),
    Asked("put /x y"),
    Asked("member list -w json"),
    Asked("member remove {c}"),
    Asked("--command-timeout=2s put /x y"),
    Asked("--command-timeout=2s endpoint health -w json"),
)


async def played(members: Members) -> list[dict[str, Any]]:
    """The answers to all commands, without values that differ between clusters."""
    answers, ids = [], await _ids(members, {})
    await members.run(_command(Asked(f"move-leader {ids['a']}", "abc")))
    for step in STEPS:
        if isinstance(step, Done):
            await getattr(members, step.what)(step.name)
            continue
        done = await members.run(_command(step, ids))
        ids = await _ids(members, ids)
        output = {"stdout": lasting(done.stdout, ids), "stderr": lasting(_last(done.stderr), ids)}
        answers.append({"asked": step.command, "of": step.of, "status": done.status, **output})
    return answers


def _command(asked: Asked, ids: Mapping[str, str] | None = None) -> str:
    endpoints = ",".join(f"https://{ADDRESSES[name]}:2379" for name in asked.of)
    command = asked.command
    for name, id in (ids or {}).items():
        command = command.replace(f"{{{name}}}", id)
    return _ETCDCTL.format(endpoints=endpoints, seconds=8) + command


async def _ids(members: Members, known: dict[str, str]) -> dict[str, str]:
    """Member ids by name, including removed members."""
    done = await members.run(_command(Asked("--command-timeout=1s member list -w json", "abc")))
    if done.status:
        return known
    names = {f"https://{address}:2380": name for name, address in ADDRESSES.items()}
    return known | {names[member["peerURLs"][0]]: f"{member['ID']:x}" for member in json.loads(done.stdout)["members"]}


_VARYING = {"raft_term", "raftTerm", "raftIndex", "raftAppliedIndex", "dbSize", "dbSizeInUse", "took", "cluster_id"}
_FIELDS = re.compile(r'^"(ClusterID|RaftTerm)" : \d+', re.MULTILINE)
_CLUSTER = re.compile(r"(cluster +)[0-9a-f]+")
_ROSTER = re.compile(r'(?<=ETCD_INITIAL_CLUSTER=")[^"]+')


def _last(errors: str) -> str:
    """etcdctl's own message, which the product reads, without the client library's log lines before it."""
    return errors.strip().rpartition("\n")[2]


def lasting(text: str, ids: Mapping[str, str]) -> Any:
    """An answer without numbers that differ between clusters; ids of members are replaced by their names."""
    for name, id in ids.items():
        # Some answers pad ids that start with zeros, which is the case for one in sixteen.
        text = text.replace(str(int(id, 16)), f'"{name}"').replace(f"{id:>16}", name).replace(id, name)
    text = _CLUSTER.sub(r"\1ID", _FIELDS.sub(r'"\1" : N', text))
    text = _ROSTER.sub(lambda match: ",".join(sorted(match[0].split(","))), text)
    if text.startswith(("{", "[")):
        return _document(json.loads(text.splitlines()[0]))
    return "\n".join(sorted(text.splitlines())) if text.count(", started, ") > 1 else text


def _document(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: "…" if key in _VARYING else _document(element) for key, element in value.items()}
    if isinstance(value, list):
        return sorted((_document(element) for element in value), key=lambda element: json.dumps(_identity(element)))
    return value


def _identity(value: Any) -> Iterator[str] | list[str]:
    """The key to sort a list's entries: etcd lists members by their ids."""
    return (
        [str(value.get(key)) for key in ("name", "endpoint", "Endpoint")] if isinstance(value, dict) else [str(value)]
    )
