"""What nodes with `runtime: docker` get, and what is refused for them."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

from core.cluster.daemons.container_runtime import runtime_state
from core.cluster.daemons.cri_dockerd import kubelet_drop_in
from core.cluster.daemons.docker_engine import DAEMON
from core.cluster.daemons.system import system_state
from core.cluster.downloads import needed_artifacts
from core.cluster.immutable_options import OPTIONS, forbidden_changes, immutable_options
from core.cluster.spec.blueprint import Quirks
from core.cluster.spec.versions import node_versions, version_lags
from core.cluster.templates import TEMPLATES
from core.environment.steps.docker_images import is_pulled_by_name, mirror_lacks
from core.machines.artifacts import version_table
from core.machines.state import DesiredState
from core.model.document import DocumentError, parse
from core.model.schema.registry import Registry
from tests.unit.cluster.blueprints import blueprint
from tests.unit.cluster.conftest import worker

LOGIN = {"username": "ada", "password": {"env": "PASSWORD"}}


def texts(state: DesiredState) -> dict[str, str]:
    return {file.path: file.content.decode(errors="replace") for file in state.files}


def files(quirks: Quirks | None = None, **fields: object) -> dict[str, str]:
    return texts(runtime_state(blueprint(quirks, runtime="docker", **fields), worker(2)))


def test_the_engine_leaves_the_network_alone_from_its_first_start() -> None:
    system = system_state(blueprint(runtime="docker"), worker(2))
    settings = json.loads(texts(system)[DAEMON])
    assert (settings["bridge"], settings["iptables"], settings["live-restore"]) == ("none", False, True)
    assert "docker.io" not in system.packages
    assert system.preserved == {DAEMON}, "later changes belong to the runtime's step, which takes its turn"
    assert texts(system)[DAEMON] == files()[DAEMON]


@pytest.mark.parametrize("driver", ["systemd", "cgroupfs"])
def test_the_engine_has_the_machines_cgroup_driver(driver: str) -> None:
    assert json.loads(files(Quirks(cgroup_driver=driver))[DAEMON])["exec-opts"] == [f"native.cgroupdriver={driver}"]


def test_streams_are_served_on_loopback_and_pods_have_the_tables_pause_image() -> None:
    unit = files()["/etc/systemd/system/cri-dockerd.service"]
    assert "--streaming-bind-addr=127.0.0.1 " in unit
    assert f"--pod-infra-container-image={blueprint().image('pause')} " in unit


@pytest.mark.parametrize(("minor", "is_off"), [("1.35", False), ("1.36", True), ("1.37", True)])
def test_a_kubelet_that_has_the_gate_leaves_websockets_to_the_api_server(minor: str, is_off: bool) -> None:
    gates = yaml.safe_load(kubelet_drop_in(blueprint(version=minor)).content).get("featureGates")
    assert gates == ({"ExtendWebSocketsToKubelet": False} if is_off else None)
    known = json.loads((TEMPLATES.parents[1] / f"model/checks/daemon_options/{minor}.json").read_text())
    assert ("ExtendWebSocketsToKubelet" in known["feature_gates"]) == is_off


def test_the_engine_rotates_logs_as_the_document_asks_and_before_the_kubelet() -> None:
    daemons = {"kubelet": {"containerLogMaxSize": "50M", "containerLogMaxFiles": 2}}
    assert json.loads(files(daemons=daemons)[DAEMON])["log-opts"] == {"max-size": "50000000", "max-file": "2"}
    assert yaml.safe_load(kubelet_drop_in(blueprint(daemons=daemons)).content)["containerLogMaxSize"] == "100000000"


def test_crictl_waits_longer_for_docker_only() -> None:
    assert yaml.safe_load(files()["/etc/crictl.yaml"])["timeout"] == 30
    assert "timeout" not in texts(runtime_state(blueprint(), worker(2)))["/etc/crictl.yaml"]


def test_both_programs_that_pull_have_the_proxy() -> None:
    written = files(http_proxy="http://proxy.test:3128", no_proxy=[".example.org"])
    for path in ("/etc/systemd/system/docker.service.d/gondolier-proxy.conf", "/usr/local/bin/ctr"):
        assert "HTTPS_PROXY=http://proxy.test:3128\n" in written[path]
        assert ".svc,.example.org\n" in written[path]


def test_a_restricted_machine_starts_containers_without_a_negative_oom_score(tmp_path: Path) -> None:
    assert "default-runtime" not in files()[DAEMON]
    assert json.loads(files(Quirks(restrict_oom_score_adj=True))[DAEMON])["default-runtime"] == "restricted"
    (tmp_path / "runc").write_text('#!/bin/sh\necho "$@"\n')
    (tmp_path / "runc").chmod(0o755)
    process: dict[str, Any] = {"env": ['TEXT="oomScoreAdj":-5'], "oomScoreAdj": -998}
    (tmp_path / "config.json").write_text(json.dumps(process, separators=(",", ":")))
    arguments = ["create", "--bundle", str(tmp_path), "pod"]
    environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    passed = subprocess.check_output(["sh", TEMPLATES / "runc-restricted.sh", *arguments], env=environment, text=True)
    assert passed.split() == arguments
    own = int(Path("/proc/self/oom_score_adj").read_text())
    assert json.loads((tmp_path / "config.json").read_text()) == process | {"oomScoreAdj": own}


@pytest.mark.parametrize(("runtime", "needed"), [("containerd", {"containerd", "runc"}), ("docker", {"cri-dockerd"})])
def test_only_the_runtimes_own_programs_are_downloaded(runtime: str, needed: set[str]) -> None:
    downloaded = {name for name, _ in needed_artifacts(blueprint(runtime=runtime), version_table())}
    installed = {binary.artifact for binary in runtime_state(blueprint(runtime=runtime), worker(2)).binaries}
    assert downloaded & {"containerd", "runc", "cri-dockerd"} == installed - {"crictl", "cni-plugins"} == needed


@pytest.mark.parametrize(("before", "after"), [("containerd", "docker"), ("docker", "containerd")])
def test_a_deployed_cluster_keeps_its_runtime(before: str, after: str) -> None:
    stored = {OPTIONS: immutable_options(blueprint(runtime=before).cluster)}
    assert forbidden_changes(blueprint(runtime=before).cluster, stored) == []
    assert forbidden_changes(blueprint(runtime=after).cluster, {}) == []
    (message,) = forbidden_changes(blueprint(runtime=after).cluster, stored)
    assert message.startswith(f"runtime cannot be changed from {before} to {after}")


def test_different_engines_are_no_unfinished_upgrade() -> None:
    nodes = [
        {
            "metadata": {"name": engine},
            "status": {"nodeInfo": {"kubeletVersion": "v1.36.4", "containerRuntimeVersion": f"docker://{engine}"}},
        }
        for engine in ("20.10.24+dfsg1", "26.1.5+dfsg1")
    ]
    assert version_lags(node_versions(nodes), "1.36.4") == []


@pytest.mark.parametrize(
    ("field", "message"),
    [
        ("daemons: {feature_gates: {ExtendWebSocketsToKubelet: true}}", "`kubectl exec` fails"),
        ("registry: {mirror: 'https://mirror.test/cache'}", "/v2/PROJECT"),
        ("daemons: {kubelet: {containerLogMaxSize: 1.5Gi}}", "a whole number with a unit"),
    ],
)
def test_what_docker_cannot_do_is_refused_only_for_docker(field: str, message: str) -> None:
    cluster = f"kind: KubernetesCluster, name: a, version: '1.36', {field}, runtime: RUNTIME"
    text = f"environment: lab\nprovider: {{kind: simulated}}\ncomponents: [{{{cluster}}}]"
    parse(text.replace("RUNTIME", "containerd"))
    with pytest.raises(DocumentError, match=message):
        parse(text.replace("RUNTIME", "docker"))


@pytest.mark.parametrize(
    ("image", "settings", "by_name"),
    [
        ("registry.k8s.io/pause:3.10", {}, True),
        ("registry.k8s.io/pause:3.10", {"mirror": None}, False),
        ("docker.io/library/nginx:1", {}, False),
        ("docker.io/library/nginx:1", {"mirror_login": LOGIN}, True),
        ("docker.io/library/nginx:1", {"mirror": "https://mirror.test/v2/hub"}, True),
        (f"quay.io/team/web@sha256:{'a' * 64}", {}, False),
        ("own.test/web:1", {"host": "own.test"}, False),
    ],
)
def test_images_that_docker_would_not_ask_the_mirror_for(image: str, settings: dict[str, Any], by_name: bool) -> None:
    assert is_pulled_by_name(image, Registry.model_validate({"mirror": "https://mirror.test"} | settings)) == by_name


def test_a_wrong_login_or_a_silent_mirror_is_not_taken_for_a_missing_image() -> None:
    anonymous, with_login = Registry(), Registry.model_validate({"mirror_login": LOGIN})
    assert mirror_lacks("manifest for pause:3 not found: manifest unknown", with_login)
    assert mirror_lacks("pull access denied for pause", anonymous)
    assert not mirror_lacks("pull access denied for pause", with_login)
    assert not mirror_lacks("dial tcp 192.0.2.1:443: connect: connection refused", anonymous)
