"""The sample document on real machines: what a person finds after `deploy`."""

from __future__ import annotations

import socket
import ssl
import subprocess
import time
from pathlib import Path
from typing import Any

import pytest

from tests.kubernetes.lab import Lab, public_url
from tests.kubernetes.probes import eventually, fetch
from tests.mirror import store
from tests.mirror.kubectl import debian_kubectl

LOOPBACK = ("127.", "[::1]")

OPEN_PORTS = {22: "sshd", 80: "the published application"}
"""What may answer a stranger: SSH, which asks for a key, and what was published."""


def test_every_condition_holds(deployed: Lab) -> None:
    status = deployed.json("status", "lab")
    assert (status["environment"], status["status"], status["provider"], status["simulated"]) == (
        "lab",
        "ready",
        "nspawn",
        False,
    )
    conditions = {
        (part["name"], condition["type"]): condition
        for part in status["components"]
        for condition in part["conditions"]
    }
    assert {condition["status"] for condition in conditions.values()} == {"True"}
    expected = {
        "Ready",
        "NodesReady",
        "EtcdHealthy",
        "NetworkReady",
        "PodsConnected",
        "DnsReady",
        "GatewaysServing",
        "CertificatesValid",
    }
    assert {kind for name, kind in conditions if name == "alpha"} == expected | {"VersionsMatch"}
    assert all({"type", "status", "reason", "message"} <= condition.keys() for condition in conditions.values())


def test_the_cluster_has_its_nodes_and_members(deployed: Lab) -> None:
    alpha = deployed.component("lab", "alpha")
    assert alpha["version"] == store.kubernetes()
    nodes = [(node["name"], node["role"], node["ready"]) for node in alpha["nodes"]]
    assert nodes == [
        ("kube-1", "control-plane", True),
        ("kube-2", "worker", True),
        ("kube-3", "worker", True),
        ("gateway-1", "gateway", True),
    ]
    members = {(member["name"], member["learner"], member["healthy"]) for member in alpha["etcd"]["members"]}
    assert members == {("kube-1", False, True), ("kube-2", False, True), ("kube-3", False, True)}


def test_a_second_plan_finds_nothing_and_a_second_deploy_restarts_nothing(deployed: Lab) -> None:
    assert _outline(deployed.plan("lab")) == []
    before = _started(deployed)
    deployed.run("deploy", "lab")
    assert _started(deployed) == before


def _outline(plan: list[dict[str, Any]]) -> list[str]:
    """One line for each step of a plan, to make a failure readable."""
    return [f"{step['id']}: {step.get('trouble')} {step.get('changes')}" for step in plan]


def _started(lab: Lab) -> dict[str, str]:
    units = "etcd containerd kubelet kube-proxy kube-apiserver calico-node haproxy gondolier-gateway"
    command = f"systemctl show -p Id -p ExecMainStartTimestamp -p NRestarts {units}"
    return {node["name"]: lab.ssh("lab", node["address"], command) for node in lab.component("lab", "alpha")["nodes"]}


def test_the_pod_answers_through_the_gateway(deployed: Lab) -> None:
    endpoints = deployed.json("endpoints", "lab")
    keys = {"component", "application", "address", "port", "scope", "port_scope", "container_port", "protocol"}
    assert all(endpoint.keys() == keys | {"simulated", "path"} for endpoint in endpoints)
    assert {endpoint["scope"] for endpoint in endpoints} == {"host", "internal", "cloud", "public"}
    assert "web-" in fetch(public_url(endpoints))


@pytest.mark.parametrize("program", ["current", "Debian's"])
def test_kubectl_sees_four_ready_nodes(deployed: Lab, kubeconfig: Path, program: str) -> None:
    chosen = "" if program == "current" else str(debian_kubectl())
    table = deployed.kubectl(kubeconfig, "get", "nodes", "--no-headers", program=chosen)
    assert [line.split()[1] for line in table.splitlines()] == ["Ready"] * 4


def test_exec_reaches_into_a_container_and_dns_answers_there(deployed: Lab, kubeconfig: Path) -> None:
    pod = _replicas(deployed)[0]
    assert deployed.kubectl(kubeconfig, "exec", pod, "--", "hostname").strip() == pod
    answer = deployed.kubectl(kubeconfig, "exec", pod, "--", "nslookup", "web-site.default.svc.cluster.local")
    internal = next(e["address"] for e in deployed.json("endpoints", "lab") if e["scope"] == "internal")
    assert internal in answer


def _replicas(lab: Lab) -> list[str]:
    return [replica["name"] for replica in lab.component("lab", "web")["instances"]]


def test_logs_follow_what_the_pods_write(deployed: Lab) -> None:
    url = public_url(deployed.json("endpoints", "lab"))
    process = deployed.start("logs", "lab/web", "-f")
    try:
        assert process.stdout is not None
        fetch(f"{url}?mark-of-this-test")
        lines: list[str] = []
        while not any("mark-of-this-test" in line for line in lines):
            line = process.stdout.readline()
            assert line, f"the log ended: {lines}"
            lines.append(line)
        assert lines[-1].startswith("web-")
    finally:
        process.terminate()
        process.wait(20)


def test_a_service_made_with_kubectl_appears_on_the_gateway(deployed: Lab, kubeconfig: Path) -> None:
    deployed.kubectl(kubeconfig, "expose", "deployment", "web", "--name=by-hand", "--port=8080", "--target-port=80")
    try:
        address = public_url(deployed.json("endpoints", "lab")).split("/")[2].split(":")[0]
        eventually(lambda: _answers(f"http://{address}:8080/"), "the service on the gateway", seconds=15)
    finally:
        deployed.kubectl(kubeconfig, "delete", "service", "by-hand")


def _answers(url: str) -> bool:
    try:
        return "web-" in fetch(url)
    except OSError:
        return False


def test_a_second_service_with_a_port_that_is_taken_leaves_the_cluster_ready(deployed: Lab, kubeconfig: Path) -> None:
    deployed.kubectl(kubeconfig, "create", "service", "clusterip", "late", "--tcp=80:80")
    warning = "service default/late is not published: 80/TCP is already published for default/web-site"
    for _ in range(60):
        conditions = {condition["type"]: condition for condition in deployed.component("lab", "alpha")["conditions"]}
        if warning in conditions["GatewaysServing"]["message"]:
            break
        time.sleep(0.5)
    assert warning in conditions["GatewaysServing"]["message"]
    assert conditions["Ready"]["status"] == "True"
    deployed.run("deploy", "lab")
    deployed.kubectl(kubeconfig, "delete", "service", "late")


def test_no_calico_process_is_in_a_restart_loop(deployed: Lab) -> None:
    for node in deployed.component("lab", "alpha")["nodes"]:
        journal = deployed.ssh("lab", node["address"], "journalctl -q --no-pager --since -20s -u calico-node")
        # Once in two minutes is the tests' own build: without cgo, Go ends what only waits (runtime, checkdead).
        assert journal.count("starting it again") <= 1, f"{node['name']}: {journal}"


def test_a_node_missing_from_calico_is_reported(deployed: Lab) -> None:
    addresses = {node["name"]: node["address"] for node in deployed.component("lab", "alpha")["nodes"]}
    # calico-node looks once a minute whether it is still known: this look begins its minute anew.
    deployed.ssh("lab", addresses["gateway-1"], "pkill -f -- -monitor-addresses")
    deployed.ssh("lab", addresses["kube-1"], "calicoctl delete node gateway-1")
    expected = ("False", "gateway-1: the other nodes have no route to it yet")
    try:
        # Felix starts anew when its node is gone, and says nothing meanwhile.
        eventually(lambda: _network(deployed) == expected, "the network misses the gateway", seconds=40)
    finally:
        deployed.ssh("lab", addresses["gateway-1"], "systemctl restart calico-node")
    # If the tunnel gets another address, the kernel drops its routes with the old one. Felix puts them back at its
    # next refresh, every 90 s (`RouteRefreshInterval` in Calico's felix/config/config_params.go).
    eventually(lambda: _network(deployed)[0] == "True", "the network knows the gateway again", seconds=150)
    url = public_url(deployed.json("endpoints", "lab"))
    eventually(lambda: _answers(url), "the pod through the gateway")


def _network(lab: Lab) -> tuple[str, str]:
    conditions = lab.component("lab", "alpha")["conditions"]
    network = next(condition for condition in conditions if condition["type"] == "NetworkReady")
    return network["status"], network["message"]


def test_secrets_are_not_in_clear_in_etcd(deployed: Lab, kubeconfig: Path) -> None:
    deployed.kubectl(kubeconfig, "create", "secret", "generic", "hidden", "--from-literal=word=abracadabra")
    raw = deployed.ssh(
        "lab",
        deployed.component("lab", "alpha")["nodes"][0]["address"],
        "etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/etcd/pki/ca.crt --cert=/etc/etcd/pki/operator.crt "
        "--key=/etc/etcd/pki/operator.key get /registry/secrets/default/hidden | cat -v",
    )
    assert "k8s:enc:secretbox" in raw
    assert "abracadabra" not in raw
    assert "abracadabra" in _decoded(
        deployed.kubectl(kubeconfig, "get", "secret", "hidden", "-o", "jsonpath={.data.word}")
    )
    deployed.kubectl(kubeconfig, "delete", "secret", "hidden")


def _decoded(text: str) -> str:
    completed = subprocess.run(["base64", "-d"], input=text, capture_output=True, text=True, check=True)
    return completed.stdout


def test_the_networks_etcd_certificate_cannot_read_the_cluster_state(deployed: Lab) -> None:
    worker = deployed.component("lab", "alpha")["nodes"][1]["address"]
    command = (
        "/usr/local/bin/etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/network/etcd-ca.crt "
        "--cert=/etc/kubernetes/network/etcd-client.crt --key=/etc/kubernetes/network/etcd-client.key "
        "get --keys-only --prefix {} 2>&1 || true"
    )
    assert "permission denied" in deployed.ssh("lab", worker, command.format("/registry/"))
    assert "/calico/" in deployed.ssh("lab", worker, command.format("/calico/resources"))


def test_every_unpublished_port_rejects_anonymous_requests(deployed: Lab) -> None:
    for node in deployed.component("lab", "alpha")["nodes"]:
        listening = deployed.ssh("lab", node["address"], "ss -Hlnt")
        ports = {_port(line) for line in listening.splitlines() if not _local(line).startswith(LOOPBACK)}
        assert ports >= {22, 10250}, f"{node['name']}: {ports}"
        for port in ports - OPEN_PORTS.keys():
            assert _turned_away(node["address"], port), f"{node['name']}:{port} answers a stranger"


def _local(line: str) -> str:
    return line.split()[3]


def _port(line: str) -> int:
    return int(_local(line).rpartition(":")[2])


PATHS = ("/", "/api", "/pods", "/metrics", "/healthz", "/version", "/configz", "/v2/keys", "/debug/pprof/")
"""What the daemons of a cluster would show to whom they trust."""


def _turned_away(address: str, port: int) -> bool:
    """Whether no path gives a stranger anything: the handshake fails, or the answer is 401, 403 or 404."""
    return all(_status(address, port, path) in (b"", b"401", b"403", b"404") for path in PATHS)


def _status(address: str, port: int, path: str) -> bytes:
    """The status of an HTTP answer over TLS without a certificate of ours, empty where there is none."""
    stranger = ssl.create_default_context()
    stranger.check_hostname = False
    stranger.verify_mode = ssl.CERT_NONE
    try:
        with (
            socket.create_connection((address, port), timeout=5) as plain,
            stranger.wrap_socket(plain, server_hostname=address) as secure,
        ):
            secure.sendall(f"GET {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n".encode())
            words = secure.recv(64).split()
    except (ssl.SSLError, ConnectionResetError):
        return b""
    # What is no HTTP at all must not pass for a refusal.
    return words[1] if len(words) > 1 else b"".join(words)


def test_private_keys_are_only_in_owner_readable_files_not_in_report_or_database(deployed: Lab) -> None:
    report = deployed.run("history", "lab", "1")
    assert "PRIVATE KEY" not in report
    stored = b"".join(path.read_bytes() for path in deployed.home.glob("gondolier.db*"))
    assert b"PRIVATE KEY" not in stored
    modes = {path.stat().st_mode & 0o077 for path in (deployed.home / "keys").rglob("*") if path.is_file()}
    assert modes == {0}
