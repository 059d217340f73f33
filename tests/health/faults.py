"""The faults as data: how each is injected and cured, what visitors lose at least, and what its cause must name."""

from __future__ import annotations

import random
from collections.abc import Sequence
from dataclasses import dataclass

from tests.health.client import Harm
from tests.health.documents import FRONT, NAME, NETWORK, PODS, SHOP
from tests.health.site import OPERATOR

Command = tuple[str, str]
"""A machine or the operator, and what its shell runs."""

_NETWORKS = {
    "flannel": ("flanneld", 8472, "cni0", "FLANNEL-FWD"),
    "calico": ("calico-node", 4789, "cali+", "Policy explicitly accepted"),
}
_DAEMON, _TUNNEL, _POD_LINKS, _ACCEPTING_RULE = _NETWORKS[NETWORK]


@dataclass(frozen=True)
class Fault:
    """The cause must match each regular expression of `place`, whatever the case."""

    name: str
    harm: Harm
    place: Sequence[str]
    inject: Sequence[Command]
    cure: Sequence[Command]

    @property
    def places(self) -> set[str]:
        """Where its commands run."""
        return {place for place, _ in (*self.inject, *self.cure)}


def _on(machine: str, name: str, harm: Harm, what: str, *commands: str) -> Fault:
    """A fault of a machine, whose cause names that machine, and `what` is wrong there."""
    inject, cure = commands
    return Fault(name, harm, (machine, what), [(machine, inject)], [(machine, cure)])


def _by_operator(name: str, harm: Harm, place: Sequence[str], inject: str, cure: str) -> Fault:
    return Fault(name, harm, place, [(OPERATOR, inject)], [(OPERATOR, cure)])


def _rule(machine: str, name: str, harm: Harm, chain: str, rule: str, *, what: str = "") -> Fault:
    return _on(machine, name, harm, what or chain, f"iptables -I {chain} {rule}", f"iptables -D {chain} {rule}")


def _rejected_forwarding(name: str, machines: Sequence[str], match: str, *afterwards: Command) -> Fault:
    """A REJECT before the pod network's ACCEPT, as in Oracle's images."""
    rule = f"{match} -j REJECT --reject-with icmp-host-prohibited"
    number = f"$(iptables -S FORWARD | sed 1d | grep -n -m1 '{_ACCEPTING_RULE}' | cut -d: -f1)"
    inject = [(machine, f"iptables -I FORWARD {number} {rule}") for machine in machines]
    cure = [(machine, f"iptables -D FORWARD {rule}") for machine in machines]
    return Fault(name, Harm.OUTAGE, ("|".join(machines), r"rule \d+ of FORWARD"), [*inject, *afterwards], cure)


def _deleted(name: str, place: Sequence[str], objects: str) -> Fault:
    inject = f"kubectl get {objects} -o yaml >{name}.yaml; kubectl delete -f {name}.yaml"
    return _by_operator(name, Harm.OUTAGE, place, inject, f"kubectl create -f {name}.yaml")


def _scaled_to_zero(name: str, harm: Harm, place: Sequence[str], deployment: str) -> Fault:
    scale = f"kubectl scale {deployment} --replicas"
    inject = f"kubectl get {deployment} -o jsonpath={{.spec.replicas}} >{name}.count; {scale} 0"
    return _by_operator(name, harm, place, inject, f"{scale} $(cat {name}.count)")


def _replaced(deployment: str) -> Command:
    return OPERATOR, f"kubectl rollout restart {deployment}; kubectl rollout status {deployment}"


def _daemon(machine: str, unit: str, what: str = "", harm: Harm = Harm.NONE, whom: str = "all") -> list[Fault]:
    """The daemon stopped, and hung. `whom` spares the containers' processes, where they are in its unit."""
    signal, what = f"systemctl kill --kill-whom={whom} {unit} --signal", what or unit
    # The mask keeps the gateway agent from starting HAProxy again, and Docker's socket from starting the engine.
    stop = f"systemctl mask --runtime {unit}; systemctl stop {unit}"
    start = f"systemctl unmask --runtime {unit}; systemctl reset-failed; systemctl start {unit}"
    # calico-node requires containerd, so systemd stops it too.
    start += f" {_DAEMON}" if unit == "containerd" else ""
    return [
        _on(machine, f"{unit}_stopped", harm, what, stop, start),
        _on(machine, f"{unit}_hung", harm, what, f"{signal} STOP", f"{signal} CONT"),
    ]


def _misbehaving(name: str, place: str, shell: str) -> list[Fault]:
    """An nginx whose worker hangs, and one that answers 500; `shell` enters its container."""
    worker = "$(pidof nginx | xargs -n1 | grep -vx 1)"
    commands = {
        "hung": (f"kill -STOP {worker}", f"kill -CONT {worker}"),
        "answers_500": ("touch /tmp/broken", "rm /tmp/broken"),
    }
    return [
        Fault(f"{name}_{how}", Harm.OUTAGE, [name], [(place, f"{shell} '{inject}'")], [(place, f"{shell} '{cure}'")])
        for how, (inject, cure) in commands.items()
    ]


def _silent(machine: str, harm: Harm) -> Fault:
    """Its network drops everything, as that of a machine without power."""
    nft = f"nsenter --net=nspawn/{NAME}/{machine}/network nft"
    drop = '{ type filter hook %s priority -400; %s != "lo" drop; }; '
    chains = f"chain in {drop % ('prerouting', 'iifname')} chain out {drop % ('postrouting', 'oifname')}"
    inject, cure = f"{nft} 'table inet silence {{ {chains} }}'", f"{nft} delete table inet silence"
    return _by_operator(f"{machine}_silent", harm, [machine], inject, cure)


def _full_disk(machine: str) -> Fault:
    """1.2 of its own 20 GiB stay free, and the kubelet evicts below 1."""
    inject = "test $(df -BG --output=size / | tail -1 | tr -dc 0-9) -le 20; "
    inject += "fallocate -l $(($(df -BM --output=avail / | tail -1 | tr -dc 0-9) - 1200))M /ballast"
    return _on(machine, f"{machine}_disk_nearly_full", Harm.NONE, "disk", inject, "rm -f /ballast")


def _forwarding_off(machine: str) -> Fault:
    switch = "echo {} >/proc/sys/net/ipv4/ip_forward"
    return _on(machine, f"{machine}_ip_forward_off", Harm.OUTAGE, "ip_forward", switch.format(0), switch.format(1))


def _serving(certificate: str) -> str:
    secret = f"kubectl create secret tls {SHOP} --cert {certificate} --key shop.key --dry-run=client -o yaml"
    return f"{secret} | kubectl replace -f -"


_SELECT = """kubectl patch service front -p '{"spec": {"selector": {"app": "%s"}}}'"""
_RUN_JOB = (
    "kubectl get job migrate -o yaml | grep -v controller-uid >job.yaml; "
    "kubectl delete -f job.yaml; kubectl create -f job.yaml; kubectl wait job/migrate --for condition="
)
_LARGE_PACKETS = "MTU|large|full-sized"

FAULTS = (
    # Objects
    _deleted("service_deleted", ["plain", "Service"], "service -l id=plain"),
    _deleted("service_of_chart_deleted", ["back", "Service"], "service back"),
    _deleted("ingress_deleted", ["web", "Ingress"], "ingress -l id=web"),
    _by_operator("selector_changed", Harm.OUTAGE, ["front", "Service|select"], _SELECT % "other", _SELECT % "front"),
    _scaled_to_zero("chart_scaled_to_zero", Harm.OUTAGE, ["back", "replica|pod"], "deployment/back"),
    _scaled_to_zero("no_dns_pod", Harm.PARTIAL, ["DNS"], "-n kube-system deployment/coredns"),
    _scaled_to_zero("no_ingress_pod", Harm.OUTAGE, ["ingress"], "-n kube-system deployment/gondolier-ingress"),
    _by_operator(
        "job_failed",
        Harm.NONE,
        ["Job", "migrate"],
        f"kubectl create configmap migration --from-literal status=3; {_RUN_JOB}Failed",
        f"kubectl delete configmap migration; {_RUN_JOB}Complete",
    ),
    _by_operator("certificate_expired", Harm.PARTIAL, [SHOP, "expire"], _serving("expired.crt"), _serving("valid.crt")),
    # Applications
    *_misbehaving("plain", OPERATOR, "kubectl exec deployment/plain -- sh -c"),
    *_misbehaving("blog", "box", "docker exec blog sh -c"),
    _on("box", "container_stopped", Harm.OUTAGE, "blog", "docker stop blog", "docker start blog"),
    # Each hop of the network
    _rule("gateway-1", "gateway_input_drops", Harm.OUTAGE, "INPUT", f"-i host0 -p tcp --dport {FRONT} -j DROP"),
    _rule("gateway-1", "gateway_output_rejects", Harm.OUTAGE, "OUTPUT", f"-d {PODS} -j REJECT"),
    _rule(
        "kube-3", "tunnel_closed", Harm.OUTAGE, "INPUT", f"-p udp --dport {_TUNNEL} -j DROP", what=f"INPUT|{_TUNNEL}"
    ),
    _rejected_forwarding("forward_rejects", ["kube-2"], ""),
    _rejected_forwarding(
        "forward_rejects_between_pods",
        ["kube-2", "kube-3"],
        f"-i {_POD_LINKS} -d {PODS}",
        _replaced("-n kube-system deployment/gondolier-ingress"),
    ),
    _rule("kube-2", "dns_dropped", Harm.PARTIAL, "FORWARD", "-p udp --dport 53 -j DROP", what="DNS|FORWARD"),
    _rule("box", "docker_forward_drops", Harm.OUTAGE, "DOCKER-USER", "-i host0 -j DROP", what="DOCKER-USER|FORWARD"),
    _forwarding_off("kube-3"),
    _forwarding_off("box"),
    _rule(
        "kube-3",
        "large_packets_dropped",
        Harm.PARTIAL,
        "INPUT",
        f"-p udp --dport {_TUNNEL} -m length --length 1400:65535 -j DROP",
        what=_LARGE_PACKETS,
    ),
    _on(
        "kube-3", "mtu_wrong", Harm.PARTIAL, _LARGE_PACKETS, "ip link set host0 mtu 1400", "ip link set host0 mtu 1500"
    ),
    # Daemons
    Fault(
        "agent_stopped_and_pods_replaced",
        Harm.OUTAGE,
        ["gateway-1", "agent|gondolier-gateway"],
        [("gateway-1", "systemctl stop gondolier-gateway"), _replaced("deployment/front")],
        [("gateway-1", "systemctl start gondolier-gateway")],
    ),
    *_daemon("gateway-1", "gondolier-gateway", "agent|gondolier-gateway"),
    *_daemon("gateway-1", "haproxy", harm=Harm.OUTAGE),
    *_daemon("kube-1", "kube-apiserver", "API"),
    *_daemon("kube-1", "kube-controller-manager", "controller.manager"),
    *_daemon("kube-1", "kube-scheduler", "scheduler"),
    *_daemon("kube-2", "etcd"),
    *_daemon("kube-2", "kubelet"),
    *_daemon("kube-2", "containerd", whom="main"),
    *_daemon("kube-2", "kube-proxy"),
    *_daemon("kube-3", _DAEMON, NETWORK),
    *_daemon("box", "docker", whom="main"),
    # Machines
    _full_disk("kube-3"),
    _full_disk("box"),
    _silent("kube-1", Harm.NONE),
    _silent("kube-3", Harm.OUTAGE),
    _silent("gateway-1", Harm.OUTAGE),
    _silent("box", Harm.OUTAGE),
)


def pairs(seed: str, count: int) -> list[tuple[Fault, Fault]]:
    """The second of a pair needs only SSH to a machine that the first leaves alone, so it can always be injected."""
    possible = [
        (first, second)
        for first in FAULTS
        for second in FAULTS
        if second.places.isdisjoint({OPERATOR, *first.places, *first.place})
    ]
    return random.Random(seed).sample(possible, count)
