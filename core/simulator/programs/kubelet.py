"""kubelet: makes its machine a node of the cluster in its kubeconfig."""

from __future__ import annotations

import dataclasses
import re
from collections.abc import Sequence
from typing import Any

import yaml

from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.kubernetes.kubelet.addresses import PodNetwork
from core.simulator.kubernetes.kubelet.fleet import Fleet
from core.simulator.kubernetes.kubelet.hooks import KubeletHooks
from core.simulator.kubernetes.kubelet.kubelet import Kubelet, NodeFaults, RunningContainer
from core.simulator.kubernetes.kubelet.node import KUBERNETES, NodeFacts
from core.simulator.kubernetes.kubelet.pace import Pace
from core.simulator.machine.program import Context, ProgramFailed, program
from core.simulator.machine.runtime import Container
from core.simulator.machine.tags import Tags
from core.simulator.network.calico import access, block_of
from core.simulator.network.custom import MARK, start_custom_network
from core.simulator.network.store import NetworkStore, StoreErrors
from core.simulator.programs.component import Component
from core.simulator.programs.daemons import CONTAINERD, CRI_DOCKERD, runtime_problem
from core.simulator.programs.docker import engine_of
from core.simulator.programs.flanneld import SUBNET_FILE
from core.simulator.programs.kube_apiserver import kubelets_key

_PROXY = "/etc/kubernetes/kube-proxy.yaml"
_CALICO = "/etc/kubernetes/network/calico.env"
_CONFIGURATIONS = "/etc/cni/net.d"
_VERSION = re.compile(rb"kubelet (\d+\.\d+\.\d+) ")
_POD_CIDR = "10.244.0.0/16"
_NO_RUNTIME = "container runtime is down"
_NO_NETWORK = (
    "container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady "
    "message:Network plugin returns error: cni plugin not initialized"
)


@program("kubelet")
class KubeletProgram(Component):
    """Registers the machine and runs the pods bound to it while the API responds."""

    files = ("kubeconfig", "config")
    _kubelet: Kubelet

    def __init__(self, context: Context) -> None:
        super().__init__(context)
        self._configuration: dict[str, Any] = {}
        self._listening = False
        self._block = ""

    async def start(self) -> None:
        """Read the configuration and start to wait for the API."""
        self.context.require_files(self.context.option("config"))
        self._configuration = _document(self.context, self.context.option("config"))
        await super().start()

    async def join(self, etcd_cluster: EtcdCluster) -> None:
        context, fleet = self.context, self._fleet(etcd_cluster)
        faults = NodeFaults(
            self._crash, self._slowness, self._not_ready_reason, lambda: self.api.etcd_cluster() is etcd_cluster
        )
        ended = former.kubelet.ended if isinstance(former := context.machine.runtime, _Runtime) else set()
        self._kubelet = Kubelet(fleet, self._facts(), faults, context.log, context.machine.files, ended)
        self._kubelet.is_loaded = self._is_loaded
        self._kubelet.held_digest, self._kubelet.pull_digest = (tags := Tags(context.machine)).held, tags.pull
        await self._kubelet.start()
        context.machine.runtime = _Runtime(self._kubelet)
        if not self._listening:
            self._listening = True
            context.world.faults.listen(self._faults_changed)
        context.log("Started kubelet")

    async def leave(self) -> None:
        await self._kubelet.stop()
        shared = self.context.world.shared
        for key, hooks in list(shared.items()):
            # With the last kubelet of a cluster, its fleet is removed, to free the memory of a destroyed cluster.
            if isinstance(hooks, KubeletHooks) and not hooks.fleet.kubelets:
                del shared[key]

    def _is_loaded(self, image: str) -> bool:
        if self._endpoint == CRI_DOCKERD:
            return any(
                image in each.tags for each in engine_of(self.context.machine).images.all.values() if each.layers
            )
        return image in self.context.machine.record.loaded

    def _faults_changed(self) -> None:
        if self._joined is not None:
            self._kubelet.apply_faults()

    @property
    def _name(self) -> str:
        return self.context.option("hostname-override", self.context.machine.name)

    @property
    def _endpoint(self) -> str:
        return str(self._configuration.get("containerRuntimeEndpoint", CONTAINERD))

    def _fleet(self, etcd_cluster: EtcdCluster) -> Fleet:
        """The fleet of the cluster. The first kubelet creates it; the API server finds it through its hooks."""
        shared, key = self.context.world.shared, kubelets_key(etcd_cluster)
        hooks: KubeletHooks | None = shared.get(key)
        if hooks is None or hooks.fleet.objects is not etcd_cluster.objects:
            network = PodNetwork(_pod_cidr(self.context))
            if block := _block(self.context):
                network.assign_block(self._name, block)
            pace = _scaled_pace(self.context.world.pace)
            fleet = Fleet(etcd_cluster.objects, network, pace=pace)
            hooks = shared[key] = KubeletHooks(fleet)
        return hooks.fleet

    def _facts(self) -> NodeFacts:
        machine, spec = self.context.machine, self.context.machine.record.spec
        facts = NodeFacts(
            name=self._name,
            address=self.context.option("node-ip", machine.address),
            version=_version(self.context),
            labels=dict(pair.split("=", 1) for pair in self.context.option("node-labels").split(",") if pair),
            taints=self._taints(),
            cores=spec.processors,
            memory=spec.memory,
            disk=spec.disk,
            pods=int(self._configuration.get("maxPods", 110)),
            boot_id=machine.boot_id,
            machine_id=machine.record.machine_id,
        )
        if self._endpoint != CRI_DOCKERD:
            return facts
        return dataclasses.replace(
            facts, runtime=f"docker://{machine.packages.installed['docker.io'].partition('-')[0]}"
        )

    def _taints(self) -> Sequence[dict[str, str]]:
        """The taints for the registration; an argument takes precedence over the configuration, even if it is empty."""
        argument = self.context.option("register-with-taints", "-")
        if argument == "-":
            return self._configuration.get("registerWithTaints") or ()
        entries = [text.rpartition(":") for text in argument.split(",") if text]
        pairs = [(text.partition("="), effect) for text, _, effect in entries]
        return [{"key": key, "value": value, "effect": effect} for (key, _, value), effect in pairs]

    # ── Problems of the node ──

    def _crash(self, pod: str) -> int | None:
        fault = self.context.world.faults.consume("pod-crash-loop", self.context.machine, pod)
        return int(fault.number("status")) if fault is not None else None

    def _slowness(self) -> float:
        fault = self.context.world.faults.active("slow-machine", self.context.machine)
        return fault.number("factor") if fault is not None else 1.0

    def _not_ready_reason(self) -> str:
        machine = self.context.machine
        if runtime_problem(machine, self._endpoint):
            return _NO_RUNTIME
        block = self._block or self._discover_block()
        configured = any(name.endswith((".conflist", ".conf")) for name in machine.files.listing(_CONFIGURATIONS))
        return "" if configured and block else _NO_NETWORK

    def _discover_block(self) -> str:
        """The node's block of addresses, from the network's daemon; once found, it is kept."""
        machine = self.context.machine
        self._block = (
            start_custom_network(machine, self._kubelet) if machine.files.exists(MARK) else _block(self.context)
        )
        if self._block and self._joined is not None:
            self._kubelet.fleet.network.assign_block(self._name, self._block)
        return self._block


class _Runtime:
    """The kubelet's containers for crictl; implements `Runtime`."""

    def __init__(self, kubelet: Kubelet) -> None:
        self.kubelet = kubelet

    def containers(self) -> Sequence[Container]:
        running = self.kubelet.containers()
        return [Container(each.id, _labels(each), *self.kubelet.mounted_by(each), each.image) for each in running]

    def stop(self, identity: str) -> bool:
        return self.kubelet.restart_container(identity)


def _labels(container: RunningContainer) -> dict[str, str]:
    namespace, pod = container.pod
    labels = {"container.name": container.name, "pod.name": pod, "pod.namespace": namespace, "pod.uid": container.uid}
    return {f"io.kubernetes.{name}": value for name, value in labels.items()}


def _document(context: Context, path: str) -> dict[str, Any]:
    try:
        document = yaml.safe_load(context.machine.files.read(path) or b"")
    except yaml.YAMLError as error:
        raise ProgramFailed(f"failed to load kubelet config file, path: {path}, error: {error}") from error
    return document if isinstance(document, dict) else {}


def _version(context: Context) -> str:
    """The version in the program's file on the machine."""
    version = _VERSION.search(context.machine.files.read(context.argv[0]) or b"")
    return version[1].decode() if version else KUBERNETES


def _pod_cidr(context: Context) -> str:
    proxy = _document(context, _PROXY) if context.machine.files.exists(_PROXY) else {}
    return str(proxy.get("clusterCIDR") or context.machine.files.text(MARK).strip() or _POD_CIDR)


def _block(context: Context) -> str:
    """The block of addresses that the network's daemon has for this machine, empty if none."""
    files = context.machine.files
    if files.exists(_CALICO):
        environ = dict(line.split("=", 1) for line in files.text(_CALICO).splitlines() if "=" in line)
        try:
            store = NetworkStore.open(context.world, context.machine, access(environ))
            return block_of(store, environ.get("NODENAME", context.machine.name)) or ""
        except StoreErrors:
            return ""
    subnet = dict(line.split("=", 1) for line in files.text(SUBNET_FILE).splitlines() if "=" in line)
    return subnet.get("FLANNEL_SUBNET", "")


def _scaled_pace(factor: float) -> Pace:
    """The kubelet's durations, multiplied by the world's pace."""
    return Pace(**{duration.name: getattr(Pace(), duration.name) * factor for duration in dataclasses.fields(Pace)})
