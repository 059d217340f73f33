"""What the real `kubectl` and `helm` leave in a real API server shows no secret unless the user asks."""

from __future__ import annotations

import base64
import json
import shutil
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from core.api.live.releases import RELEASE, Section
from core.api.objects import Target
from core.backend.journal import Journal
from core.cli.main import main
from core.kube.client.api import Cluster
from core.kube.describe.describing import describe
from core.kube.objects.editing import read_object, read_yaml, replace_yaml
from core.kube.tables.kinds import SECRET
from core.operations.releases.revisions import Releases
from core.store.store import Store
from core.support.programs import run as run_program
from tests.apiserver.servers import REAL, guest
from tests.simulator.live.world import SingleConnection

MARK = "PLANTED"
TRACES = (MARK, base64.b64encode(MARK[:6].encode()).decode())
VARIABLES = {"MYSQL_PWD": f"{MARK}-1", "ENCRYPTION_KEY": f"{MARK};2", "BROKER": f"amqp://app:a/{MARK}@mq/"}
CHART = {
    "Chart.yaml": "{apiVersion: v2, name: vault, version: 1.0.0}",
    "values.yaml": f"auth: {{password: none, secretKey: {MARK}-default}}",
    "templates/NOTES.txt": f"Log in as admin with {{{{ .Values.auth.password }}}}, then type {MARK}-made.",
    "templates/all.yaml": (
        f"apiVersion: v1\nkind: Secret\nmetadata: {{name: vault}}\nstringData: {{pin: {MARK}-made}}\n---\n"
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: vault}\ndata: {login: 'admin {{ .Values.auth.password }}'}\n"
    ),
}


def leaks(text: str) -> list[str]:
    return [line for line in text.splitlines() if any(trace in line for trace in TRACES)]


def manifests() -> list[dict[str, Any]]:
    env = [{"name": name, "value": value} for name, value in VARIABLES.items()]
    container = {"name": "db", "image": "nginx:1.29", "env": env, "args": ["--db-password", f"{MARK}-3"]}
    template = {"metadata": {"labels": {"app": "db"}}, "spec": {"containers": [container]}}
    spec = {"serviceName": "db", "selector": {"matchLabels": {"app": "db"}}, "template": template}
    secret = {"apiVersion": "v1", "kind": "Secret", "stringData": {"dsn": f"{MARK}-4", "user": "nginx"}}
    return [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "planted"}},
        {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": spec},
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "db"}, "data": VARIABLES},
        secret | {"metadata": {"name": "db", "annotations": {"kapp.k14s.io/original": json.dumps(secret)}}},
    ]


@pytest.fixture
async def applied(cluster: Cluster, place: Path, tmp_path: Path) -> None:
    if shutil.which("kubectl") is None:
        pytest.skip("the program `kubectl` is not installed")
    file = tmp_path / "objects.json"
    file.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": manifests()}))
    await run_program("kubectl", f"--kubeconfig={place / 'kubeconfig'}", "apply", "-n", "planted", "-f", str(file))


@pytest.mark.usefixtures("applied")
def test_incidents_hide_what_kubectl_applied(config: dict[str, Any], place: Path, tmp_path: Path) -> None:
    runner = CliRunner(env={"GONDOLIER_HOME": str(tmp_path / "home"), "KUBECONFIG": str(place / "kubeconfig")})
    for name in ("", "statefulset/db", "configmap/db", "secret/db"):
        invocation = runner.invoke(main, f"incident @real/planted {name} -o -")
        assert (invocation.exit_code, leaks(invocation.output)) == (0, [])
        assert "could not be read" not in invocation.stderr
        assert "name: MYSQL_PWD" in invocation.stdout or name != "statefulset/db"
    assert [runner.invoke(main, f"{command} @real/nope").exit_code for command in ("incident", "changes")] == [5, 5]


@pytest.mark.usefixtures("applied")
def test_unreadable_secrets_are_reported_on_stderr(config: dict[str, Any], place: Path, tmp_path: Path) -> None:
    (tmp_path / "guest").write_text(json.dumps(guest(place, config)))
    runner = CliRunner(env={"GONDOLIER_HOME": str(tmp_path / "home"), "KUBECONFIG": str(tmp_path / "guest")})
    invocation = runner.invoke(main, ["incident", "@real/planted", "statefulset/db", "-o", str(tmp_path / "report.md")])
    assert invocation.exit_code == 0
    assert "The Secrets of the namespace could not be read" in invocation.stderr


@pytest.mark.usefixtures("applied")
async def test_a_secret_is_shown_and_edited_without_its_values(cluster: Cluster) -> None:
    target = Target(REAL, SECRET, "db", "planted")
    before, text = await read_object(cluster, target), await read_yaml(cluster, target)
    assert leaks(text + await describe(cluster, target)) == []
    await replace_yaml(cluster, target, text, text.replace("metadata:\n", "metadata:\n  labels: {team: shop}\n"))
    after = await read_object(cluster, target)
    assert (after["data"], after["metadata"]["annotations"]) == (before["data"], before["metadata"]["annotations"])
    assert after["metadata"]["labels"] == {"team": "shop"}


@pytest.mark.skipif(shutil.which("helm") is None, reason="the program `helm` is not installed")
async def test_a_release_shows_its_secrets_only_when_asked(cluster: Cluster, place: Path, tmp_path: Path) -> None:
    for name, text in CHART.items():
        (tmp_path / "chart" / name).parent.mkdir(exist_ok=True)
        (tmp_path / "chart" / name).write_text(text)
    helm, release = ("helm", f"--kubeconfig={place / 'kubeconfig'}"), Target(REAL, RELEASE, "vault", "default")
    for number in (1, 2):
        await run_program(
            *helm, "upgrade", "-i", "vault", str(tmp_path / "chart"), f"--set=auth.password={MARK}{number}"
        )
    sections: tuple[Section, ...] = ("values", "computed", "manifest", "notes")
    with Store(tmp_path / "home") as store:
        releases = Releases(SingleConnection(cluster), Journal(store))
        for section in sections:
            assert leaks(await releases.text(release, 2, section)) == []
            assert leaks(await releases.text(release, 2, section, reveal=True)) != []
        assert await releases.text(release, 2, "notes") == "Log in as admin with [hidden], then type [hidden]."
        before, after = await releases.compare(release, 1, 2)
        assert leaks("".join([before, after, *await releases.compare_live(release, 2)])) == []
        assert after.count("[hidden, changed]") == 2
    await run_program(*helm, "uninstall", "vault")
