"""Reads the metrics of a cluster's daemons with the rights that `docs/guides/metrics.md` gives to Prometheus."""

from __future__ import annotations

import re
import ssl
import urllib.error
import urllib.request
from pathlib import Path

import yaml

from tests.kubernetes.lab import Lab, current_kubectl

DOCS = Path(__file__).parents[2] / "docs/guides/metrics.md"

AUTHENTICATED = {6443: "apiserver_request_total", 10250: "kubelet_node_name", 10257: "workqueue_adds_total",
                 10259: "scheduler_pod_scheduling_attempts"}  # fmt: skip
"""A metric of each daemon that asks the API who may read."""

_RIGHTS = ("ServiceAccount", "ClusterRoleBinding")


def guide_blocks() -> list[str]:
    """The guide's component, and its `prometheus.yaml`."""
    return re.findall(r"^```yaml\n(.*?)^```", DOCS.read_text(encoding="utf-8"), re.DOTALL | re.MULTILINE)


class Scraper:
    """The service account of the docs, with the files that are in its pods."""

    def __init__(self, lab: Lab, cluster: str) -> None:
        self._lab, self._cluster = lab, cluster
        rights = (body for body in yaml.safe_load_all(guide_blocks()[1]) if body["kind"] in _RIGHTS)
        (file := lab.home / "scraper.yaml").write_text(yaml.safe_dump_all(rights))
        self.kubectl("create", "-f", str(file))
        self.token = self.kubectl("create", "token", "prometheus", "-n", "kube-system").strip()
        self.ca = self._file("configmap", "kube-root-ca.crt", "{{index .data `ca.crt`}}")
        secret = {end: "{{index .data `%s` | base64decode}}" % end for end in ("ca.crt", "tls.crt", "tls.key")}  # noqa: UP031
        self.etcd = [self._file("secret", "etcd-metrics", template) for template in secret.values()]

    def kubectl(self, *words: str) -> str:
        return self._lab.run("exec", self._cluster, str(current_kubectl()), *words)

    def read(self, address: str, port: int, *, stranger: bool = False) -> str:
        """The metrics, or the status of a refusal; the daemon's certificate must be right."""
        headers = {} if stranger else {"Authorization": f"Bearer {self.token}"}
        context = ssl.create_default_context(cafile=self.ca)
        return _fetched(f"https://{address}:{port}/metrics", headers, context)

    def read_etcd(self, address: str) -> str:
        authority, certificate, key = self.etcd
        context = ssl.create_default_context(cafile=authority)
        context.load_cert_chain(certificate, key)
        return _fetched(f"https://{address}:2379/metrics", {}, context)

    def _file(self, kind: str, name: str, template: str) -> Path:
        text = self.kubectl("get", kind, name, "-n", "kube-system", "-o", f"go-template={template}")
        path = self._lab.home / f"{name}-{len(list(self._lab.home.glob(f'{name}-*')))}"
        path.write_text(text)
        return path


def _fetched(url: str, headers: dict[str, str], context: ssl.SSLContext | None) -> str:
    request = urllib.request.Request(url, headers=headers)
    try:
        with urllib.request.urlopen(request, timeout=20, context=context) as answer:
            return str(answer.read().decode())
    except urllib.error.HTTPError as error:
        return str(error.code)


def check_metrics(lab: Lab, cluster: str, control_plane: str) -> None:
    """Every port of the control plane's machine gives its metrics to Prometheus, and those with rights to no other."""
    scraper = Scraper(lab, cluster)
    for port, metric in AUTHENTICATED.items():
        assert metric in scraper.read(control_plane, port), port
        assert scraper.read(control_plane, port, stranger=True) in ("401", "403"), port
    assert "etcd_server_has_leader 1" in scraper.read_etcd(control_plane)
    pods = "/api/v1/namespaces/kube-system/pods"
    name = scraper.kubectl("get", "pods", "-n", "kube-system", "-l", "k8s-app=kube-dns", "-o", "name").split()[0]
    assert "coredns_build_info" in scraper.kubectl("get", "--raw", f"{pods}/{name[4:]}:9153/proxy/metrics")
    assert "kubeproxy_sync_proxy_rules" in _fetched(f"http://{control_plane}:10249/metrics", {}, None)
