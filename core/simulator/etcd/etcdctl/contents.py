"""etcdctl's commands for keys."""

from __future__ import annotations

from collections.abc import Iterator

from core.simulator.etcd import errors
from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.etcd.errors import EtcdError
from core.simulator.etcd.etcdctl.client import EtcdClient
from core.simulator.etcd.etcdctl.options import EtcdctlOptions
from core.simulator.etcd.etcdctl.printing import Result, header, pair_document, pair_fields
from core.simulator.etcd.keys import Range
from core.simulator.etcd.secrets import SECRETS, secret_pairs

NO_SPACE = 1
"""The number of the alarm NOSPACE (etcdserverpb.AlarmType)."""


def compact(client: EtcdClient, revision: str) -> Result:
    """`compact REVISION`."""
    etcd_cluster, _ = client.administer()
    if int(revision) <= etcd_cluster.compacted:
        raise EtcdError(errors.COMPACTED)
    etcd_cluster.compacted = int(revision)
    return Result(f"compacted revision {revision}")


def get(client: EtcdClient, key: str, end: str = "") -> Result:
    """`get KEY [END] [--prefix]`."""
    key_range = _range(client.options, key, end)
    etcd_cluster, member = client.authorize(key_range, write=False)
    if since := client.options.flags.get("min-create-rev"):
        # Kubernetes objects are stored apart from the other keys; this is the only supported query for them.
        return Result("".join(f"{key}\n\n" for key in _objects_since(etcd_cluster, int(since)) if key in key_range))
    pairs = (
        [pair for pair in secret_pairs(etcd_cluster) if pair.key in key_range]
        if key.startswith(SECRETS)
        else etcd_cluster.keys.get(key_range)
    )
    lines: list[str] = []
    for pair in pairs:
        lines += [] if client.options.is_set("print-value-only") else [pair.key]
        # With --keys-only an empty line follows each key.
        lines.append("" if client.options.is_set("keys-only") else pair.value)
    response_header = header(etcd_cluster, member)
    document = {"header": response_header, "kvs": [pair_document(pair) for pair in pairs], "count": len(pairs)}
    return Result("".join(f"{line}\n" for line in lines), document, pair_fields(response_header, pairs))


def _objects_since(etcd_cluster: EtcdCluster, revision: int) -> Iterator[str]:
    """The keys of the Kubernetes objects that were created from a revision on, as the API server names them."""
    for resource, namespace, name in etcd_cluster.objects.created_since(revision):
        yield "/".join(["/registry", resource.partition(".")[0], *filter(None, (namespace, name))])


def put(client: EtcdClient, key: str, value: str) -> Result:
    """`put KEY VALUE`."""
    etcd_cluster, member = client.authorize(Range(key), write=True)
    if any(kind == NO_SPACE for _, kind in etcd_cluster.alarms):
        raise EtcdError(errors.NO_SPACE)
    etcd_cluster.keys.put(key, value)
    etcd_cluster.notify()
    return Result("OK", {"header": header(etcd_cluster, member)})


def delete(client: EtcdClient, key: str, end: str = "") -> Result:
    """`del KEY [END] [--prefix]`."""
    key_range = _range(client.options, key, end)
    etcd_cluster, member = client.authorize(key_range, write=True)
    deleted = etcd_cluster.keys.delete(key_range)
    etcd_cluster.notify()
    return Result(str(deleted), {"header": header(etcd_cluster, member), "deleted": deleted})


def _range(options: EtcdctlOptions, key: str, end: str) -> Range:
    if options.is_set("from-key"):
        return Range(key, "\0")
    return Range(key, end) if end else Range.of(key, prefix=options.is_set("prefix"))
