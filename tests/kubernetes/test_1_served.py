"""The deployed lab through a server's proxy, with the real kubectl and Helm."""

from __future__ import annotations

import json
import re
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
import requests

from tests.kubernetes.lab import Lab, current_kubectl
from tests.server.serving import LAB, Server
from tests.simulator.home import Home

CHART = {
    "Chart.yaml": "apiVersion: v2\nname: note\nversion: 1.0.0\n",
    "templates/note.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n text: {{ .Values.text }}\n",
}


@pytest.fixture(scope="module")
def server(deployed: Lab, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    home = Home(deployed.home)
    home.environ = deployed.environment
    running = Server(tmp_path_factory.mktemp("server"), home)
    running.configure('[[server.grants]]\nenvironments = ["lab"]\nnspawn = true\n')
    try:
        running.start()
        yield running
    finally:
        running.close()
        deployed.configure()
    assert "Traceback" not in running.log.read_text()


@pytest.fixture(scope="module")
def kubeconfigs(server: Server) -> dict[str, Path]:
    """Of a caller with each role."""
    files = {role: server.directory / f"{role}.yaml" for role in ("view", "operate", "change")}
    for role, file in files.items():
        file.write_text(server.user(role, role).run("kubeconfig", "lab/alpha"))
        file.chmod(0o600)
    return files


def run(kubeconfig: Path, *words: str, program: str = "", stdin: str = "", status: int = 0) -> str:
    command = [program or str(current_kubectl()), "--kubeconfig", str(kubeconfig), *words]
    ended = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=180, check=False)
    assert ended.returncode == status, ended.stderr
    return ended.stdout + ended.stderr


@contextmanager
def started(kubeconfig: Path, *words: str) -> Iterator[Iterator[str]]:
    """The lines of a kubectl that keeps running."""
    command = [str(current_kubectl()), "--kubeconfig", str(kubeconfig), *words]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield iter(process.stdout or ())
        finally:
            process.kill()


def test_exec_port_forward_and_logs(kubeconfigs: dict[str, Path]) -> None:
    operator = kubeconfigs["operate"]
    pod = run(operator, "get", "pods", "-o", "name").split()[0]
    assert "42" in run(operator, "exec", "-i", pod, "--", "sh", "-c", "cat; exit 3", stdin="42", status=3)
    with started(operator, "port-forward", pod, ":80") as forward, started(operator, "logs", "-f", pod) as log:
        address = re.findall(r"127\.0\.0\.1:\d+", next(forward))[0]
        assert requests.get(f"http://{address}/?through-the-proxy", timeout=30).ok
        assert any("through-the-proxy" in line for line in log)


def test_helm_a_watch_and_the_clusters_schema(kubeconfigs: dict[str, Path], tmp_path: Path) -> None:
    for name, text in CHART.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    changer, viewer = kubeconfigs["change"], kubeconfigs["view"]
    with started(viewer, "get", "configmaps", "--watch", "-o", 'jsonpath={.data.text}{"\\n"}') as watch:
        next(watch)
        for text in ("one", "two"):
            run(
                changer,
                "upgrade",
                "--install",
                "--wait",
                "note",
                str(tmp_path),
                "--set",
                f"text={text}",
                program="helm",
            )
            assert f"{text}\n" in watch
    run(changer, "uninstall", "note", program="helm")
    assert "Number of desired pods" in run(viewer, "explain", "deployment.spec.replicas")


def test_the_cluster_knows_the_caller_and_refuses_what_the_role_lacks(
    server: Server, kubeconfigs: dict[str, Path]
) -> None:
    viewer = kubeconfigs["view"]
    identity = json.loads(run(viewer, "auth", "whoami", "-o", "json"))["status"]["userInfo"]
    assert identity == {
        "username": "gondolier:user:api:view",
        "groups": ["gondolier:role:view", "system:authenticated"],
    }
    assert "kube-2" in run(viewer, "get", "nodes")
    for words in ("get secrets", "exec deployment/web -- true", "get --raw /api/v1/nodes/kube-2/proxy/pods"):
        assert "gondolier:user:api:view" in run(viewer, *words.split(), status=1).replace("\\", "")
    assert "leave out --as" in run(viewer, "get", "secrets", "--as", "root", "--as-group", "system:masters", status=1)
    server.admin("PUT", f"{LAB}/read-only", {"on": True})
    try:
        assert "read-only" in run(kubeconfigs["change"], "exec", "deployment/web", "--", "true", status=1)
    finally:
        server.admin("PUT", f"{LAB}/read-only", {"on": False})
