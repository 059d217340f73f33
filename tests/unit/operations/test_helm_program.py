"""Rolling back and uninstalling with the program `helm`: here a stand-in that records how it is called."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from core.api.live.releases import RELEASE
from core.api.objects import ClusterRef, Target
from core.api.operations import Level
from core.kube.client.api import Cluster
from core.kube.helm.table import ReleaseRow
from core.kube.rows import Metadata
from core.kube.tables.kinds import CONFIG_MAP
from core.operations.performing.handlers import HANDLERS
from core.operations.performing.operation import Operation
from core.support.errors import Refusal, Trouble
from tests.unit.kube.conftest import kubeconfig

ROW = ReleaseRow(Metadata(name="web", namespace="shop"), 3, "deployed", None, CONFIG_MAP)
WEB = Target(ClusterRef("lab", "alpha"), RELEASE, "web", "shop", row=ROW)
PROGRAM = """#!/bin/sh
if [ "$2" = --help ]; then echo 'the flags of Helm 3'; exit; fi
echo "$@" > {directory}/words
echo "$HELM_DRIVER,$HELM_KUBECONTEXT,$HELM_KUBEAPISERVER" > {directory}/variables
while [ "$1" != --kubeconfig ]; do shift; done
cat "$2" > {directory}/kubeconfig
stat -c %a "$2" > {directory}/mode
echo 'Rollback   was a success'
if [ -e {directory}/fails ]; then echo 'Error: release: not found' >&2; exit 1; fi
"""


@pytest.fixture
def helm(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The directory where the stand-in writes what it was given."""
    program = tmp_path / "bin" / "helm"
    program.parent.mkdir()
    program.write_text(PROGRAM.format(directory=tmp_path))
    program.chmod(0o755)
    monkeypatch.setenv("PATH", f"{program.parent}:/usr/bin:/bin")
    monkeypatch.setenv("HELM_KUBECONTEXT", "another")
    monkeypatch.setenv("HELM_KUBEAPISERVER", "https://another.example")
    return tmp_path


async def run(action: str, **arguments: Any) -> tuple[str, list[str]]:
    """The result and the progress of an operation."""
    said: list[str] = []

    def report(text: str, level: Level) -> None:
        said.append(text)

    cluster = Cluster(kubeconfig("https://10.0.0.1:6443"), "alpha", context="alpha")
    operation = Operation(cluster, None, WEB, arguments, report)
    return await HANDLERS[action](operation), said


async def test_helm_gets_this_cluster_whatever_its_variables_say(helm: Path) -> None:
    result, said = await run("rollback-release", revision=2)
    assert result == "Release shop/web is rolled back to revision 2"
    assert said == ["Rollback was a success"]
    words = (helm / "words").read_text().split()
    assert words[:5] == ["rollback", "web", "2", "--namespace", "shop"]
    assert words[-2:] == ["--kube-context", "alpha"]
    assert (helm / "variables").read_text() == "configmap,,\n"
    assert (helm / "mode").read_text() == "600\n"
    given = json.loads((helm / "kubeconfig").read_text())
    assert given["clusters"][0]["cluster"]["server"] == "https://10.0.0.1:6443"
    assert not Path(words[words.index("--kubeconfig") + 1]).exists(), "keys stay on the disk only while it runs"


async def test_uninstalling_may_keep_the_history(helm: Path) -> None:
    await run("uninstall", **{"keep-history": True})
    assert (helm / "words").read_text().startswith("uninstall web --keep-history ")


async def test_an_error_is_that_of_helm(helm: Path) -> None:
    (helm / "fails").touch()
    with pytest.raises(Trouble, match=r"^Release shop/web: helm: release: not found$"):
        await run("rollback-release")


async def test_without_helm_the_user_learns_what_to_install(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(Refusal, match=r"needs the program `helm`.*install it"):
        await run("uninstall")
