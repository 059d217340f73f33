"""The checks of a cluster: its API, nodes, workloads, published ports, disks, certificates and backups."""

from __future__ import annotations

import http.client
import json
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from itertools import takewhile

from core.agent.alerts.alerts import WatchedMachine
from core.agent.alerts.backups import backup_faults
from core.agent.alerts.disks import disk_faults
from core.agent.alerts.ledger import Ledger, decode, newest
from core.agent.alerts.ports import port_faults
from core.agent.alerts.settings import CONFIG_MAP, AlertSettings, Targets
from core.agent.alerts.window import Fault
from core.agent.backups.settings import ANNOTATION
from core.agent.backups.status import decode_status
from core.agent.certificates import settings as acme
from core.agent.certificates.election import Election
from core.agent.certificates.schedule import problem_of, statuses_in
from core.agent.common.disk_space import Disk
from core.agent.common.kubernetes import Api
from core.agent.common.records import JSON

MANAGED_BY, MANAGER = "app.kubernetes.io/managed-by", "gondolier"

_CONTROLLERS = (
    *(f"/apis/apps/v1/{kind}" for kind in ("deployments", "statefulsets", "daemonsets")),
    "/api/v1/replicationcontrollers",
)
_PODS = f"/api/v1/pods?labelSelector={MANAGED_BY}%3D{MANAGER}"
_DNS = "kube-system/coredns"
_ENDINGS = {
    "OrderFailed": "could not be ordered",
    "RenewalFailed": "could not be renewed",
    "EndingSoon": "expires soon",
    "Expired": "has expired",
}
_FAILURES = (OSError, ValueError, http.client.HTTPException)
_DISK_SECONDS = 30


class Cluster:
    """Implements `Site`. `kubelet` leads to the kubelet at an address; `account` is empty without `acme`."""

    def __init__(
        self,
        settings: AlertSettings,
        machine: WatchedMachine,
        election: Election,
        kubelet: Callable[[str], Api],
        account: str,
    ) -> None:
        self._settings, self._machine, self._election, self._api = settings, machine, election, election.api
        self._kubelet, self._account = kubelet, account
        self._disks: dict[str, list[Disk]] = {}
        self._measured = 0.0

    def is_mine(self) -> bool:
        """While no lease can be held, the first control plane that is alive stands in."""
        if not self._election.failure:
            return self._election.is_won
        planes = self._settings.control_planes
        earlier = takewhile(lambda name: name != self._settings.node, planes)
        return not any(self._machine.is_alive(planes[name]) for name in earlier)

    def share(self, ledger: Ledger) -> Ledger:
        if self._election.failure:
            return ledger
        live = self._api.get(CONFIG_MAP)
        theirs = decode((live.get("data") or {}).get("ledger", ""))
        if newest(ledger, theirs) != theirs:
            self._api.patch(CONFIG_MAP, {"data": {"ledger": ledger.encode()}}, over=live)
        return theirs

    def faults(self, targets: Targets) -> list[Fault]:
        faults = [*self._api_faults(targets), *port_faults(self._machine, targets)]
        disks = self._disks | {self._settings.node: self._machine.disks(targets.paths)}
        return faults + [fault for node, own in disks.items() for fault in disk_faults(node, own, targets)]

    def _api_faults(self, targets: Targets) -> list[Fault]:
        if not (failure := self._election.failure):
            try:
                nodes = self._list("/api/v1/nodes")
                self._measure(nodes)
                of_nodes = (*_node_faults(nodes), *self._backup_faults(nodes, targets))
                return [*self._workload_faults(targets), *of_nodes, *self._certificate_faults()]
            except _FAILURES as error:
                failure = str(error)
        return [Fault("api", "degraded", f"no API server works for {self._settings.node}: {failure}", hides="object ")]

    def _list(self, path: str) -> list[JSON]:
        """From the API server's cache, which costs etcd nothing."""
        return list(self._api.get(f"{path}{'&' if '?' in path else '?'}resourceVersion=0").get("items") or ())

    def _workload_faults(self, targets: Targets) -> Iterator[Fault]:
        bare_pods = [pod for pod in self._list(_PODS) if not pod["metadata"].get("ownerReferences")]
        controllers = [item for path in _CONTROLLERS for item in self._list(path)]
        workloads = [item for item in (*controllers, *bare_pods) if _is_declared(item["metadata"], targets)]
        if targets.dns and not any(_name(item) == _DNS and _has_ready_replica(item) for item in controllers):
            yield Fault(f"object {_DNS}", "down", "the cluster's DNS has no ready replica")
        for name in (_name(item) for item in workloads if _is_out(item) and _name(item) != _DNS):
            health = "degraded" if name.startswith("kube-system/") else "down"
            yield Fault(f"object {name}", health, f"{name} has no ready replica")
        existing = {item["metadata"].get("labels", {}).get("id") for item in workloads}
        for name in (name for name in targets.applications if name not in existing):
            yield Fault(f"object {name}", "down", f"{name} does not exist")

    def _backup_faults(self, nodes: list[JSON], targets: Targets) -> Iterator[Fault]:
        for metadata in (node["metadata"] for node in nodes if node["metadata"]["name"] in targets.savers):
            status = decode_status(metadata.get("annotations", {}).get(ANNOTATION, ""))
            yield from backup_faults(metadata["name"], status, self._machine.now())

    def _certificate_faults(self) -> Iterator[Fault]:
        data = (self._api.find(acme.CONFIG_MAP) or {}).get("data", {}) if self._account else {}
        hosts = json.loads(data.get("hosts", "[]"))
        for host, status in statuses_in(data, self._account).items():
            if host in hosts and (problem := problem_of(status, self._machine.now())) in _ENDINGS:
                cause = f"the certificate of {host} {_ENDINGS[problem]}: {status.error}".removesuffix(": ")
                yield Fault(f"object certificate {host}", "down" if problem == "Expired" else "degraded", cause)

    def _measure(self, nodes: list[JSON]) -> None:
        """Ask the other nodes' kubelets for their disks; one that does not answer keeps its last figures."""
        if abs(self._machine.now() - self._measured) >= _DISK_SECONDS:
            others = [node for node in nodes if node["metadata"]["name"] != self._settings.node]
            with ThreadPoolExecutor(16) as pool:
                self._disks = dict(pool.map(self._disks_of, others))
            self._measured = self._machine.now()

    def _disks_of(self, node: JSON) -> tuple[str, list[Disk]]:
        """The fields are those of `NodeStats` in kubernetes/kubelet, pkg/apis/stats/v1alpha1."""
        name = node["metadata"]["name"]
        try:
            addresses = {entry["type"]: entry["address"] for entry in node["status"]["addresses"]}
            stats = self._kubelet(addresses["InternalIP"]).get("/stats/summary")["node"]
            systems = {"/var/lib/kubelet": stats["fs"], "/var/lib/containerd": stats.get("runtime", {}).get("imageFs")}
            return name, [_disk(path, system) for path, system in systems.items() if system]
        except (*_FAILURES, KeyError):
            return name, self._disks.get(name, [])


def _disk(path: str, stats: JSON) -> Disk:
    return Disk((path,), stats["capacityBytes"], stats["availableBytes"], stats["inodes"], stats["inodesFree"])


def _name(workload: JSON) -> str:
    return f"{workload['metadata']['namespace']}/{workload['metadata']['name']}".removeprefix("default/")


def _is_declared(metadata: JSON, targets: Targets) -> bool:
    """Whether a workload is the document's or an add-on; what others have started raises no alarm."""
    notes = metadata.get("annotations", {})
    release = f"{notes.get('meta.helm.sh/release-namespace')}/{notes.get('meta.helm.sh/release-name')}"
    return metadata.get("labels", {}).get(MANAGED_BY) == MANAGER or release in targets.releases


def _is_out(workload: JSON) -> bool:
    """Whether a controller or a bare pod should have a ready replica, and has none."""
    spec, status = workload["spec"], workload.get("status", {})
    if "containers" in spec:
        return status.get("phase") != "Succeeded" and not _is_ready(workload)
    wanted = spec.get("replicas", status.get("desiredNumberScheduled"))
    return bool(wanted) and not _has_ready_replica(workload)


def _has_ready_replica(controller: JSON) -> bool:
    status = controller.get("status", {})
    return bool(status.get("readyReplicas") or status.get("numberReady"))


def _is_ready(item: JSON) -> bool:
    conditions = item.get("status", {}).get("conditions", ())
    return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions)


def _node_faults(nodes: list[JSON]) -> Iterator[Fault]:
    for name in (node["metadata"]["name"] for node in nodes if not _is_ready(node)):
        yield Fault(f"object node {name}", "degraded", f"{name} is not ready")
