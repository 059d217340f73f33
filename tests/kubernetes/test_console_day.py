"""The console beside a real scheduler, kubelet and gateway: faults, variables, undo and versions."""

from __future__ import annotations

import json
import re
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from core.api.objects import ClusterRef, Target
from core.backend import Backend
from core.backend.worker import Worker
from core.kube.tables.kinds import POD
from core.store.store import Store
from tests.kubernetes.lab import Lab, public_url
from tests.kubernetes.steady_requests import Requests
from tests.outliving import raw
from tests.simulator.applications.undeclared import BROKEN, SOUND, Object, bare, key
from tests.simulator.console import after, console_of
from tests.simulator.home import Home
from tests.simulator.live.sample_objects import WITH_VARIABLES
from tests.simulator.tour import Guide
from tests.tui.snapshots import screen_text

pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]

WEB = ("lab", "alpha", "web")


@pytest.fixture(autouse=True)
def _as_its_user(deployed: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in deployed.environment.items():
        monkeypatch.setenv(name, value)


@pytest.fixture
async def guide(deployed: Lab) -> AsyncIterator[Guide]:
    async with console_of(Home(deployed.home)) as guide:
        yield guide


def manifests(folder: Path, namespace: str, *objects: Object) -> str:
    placed = [each | {"metadata": each["metadata"] | {"namespace": namespace}} for each in objects]
    (file := folder / "objects.yaml").write_text(
        "\n---\n".join(map(json.dumps, [raw("Namespace", namespace), *placed]))
    )
    return str(file)


def running_image(lab: Lab, kubeconfig: Path) -> str:
    lab.kubectl(kubeconfig, "rollout", "status", "deployment/web")
    image = lab.kubectl(kubeconfig, "get", "deployment/web", "-o", "jsonpath={.spec.template.spec.containers[0].image}")
    return image.partition("@")[0]


async def test_variables_are_what_the_kubelet_gives(deployed: Lab, kubeconfig: Path, tmp_path: Path) -> None:
    known = [each for each in WITH_VARIABLES["env"] if each["name"] not in ("LOST", "CORES")]
    pod = raw("Pod", "web", spec={"containers": [WITH_VARIABLES | {"env": known}]})
    pod["metadata"]["labels"] = {"a.example/tier": "web"}
    settings = raw("ConfigMap", "settings", data={"HOST": "db", "MODE": "shared"})
    file = manifests(tmp_path, "own", settings, raw("Secret", "keys", stringData={"PW": "sesame"}), pod)
    deployed.kubectl(kubeconfig, "create", "namespace", "own")
    deployed.kubectl(kubeconfig, "-n", "own", "wait", "--for=create", "serviceaccount/default")
    deployed.kubectl(kubeconfig, "apply", "-f", file)
    deployed.kubectl(kubeconfig, "-n", "own", "wait", "--for=condition=Ready", "pod/web", "--timeout=150s")
    with Store(deployed.home) as store:
        backend = Backend(store, worker=Worker())
        text = await backend.live.variables(Target(ClusterRef("lab", "alpha"), POD, "web", "own"), reveal=True)
        await backend.close()
    shown = set(re.findall(r"^ *(\w+=\S+)", text, re.MULTILINE))
    assert len(shown) == 8, text
    assert shown <= set(deployed.kubectl(kubeconfig, "-n", "own", "exec", "web", "--", "env").splitlines())


async def test_applied_faults_are_red_until_they_are_undone(
    deployed: Lab, kubeconfig: Path, guide: Guide, tmp_path: Path
) -> None:
    broken = [*BROKEN, bare("no-key", env=[key("ABSENT")])]
    await guide.select("lab", "alpha")
    await guide.press(*f":apply {manifests(tmp_path, 'team', *SOUND, *broken)}", "enter")
    await after(guide, "Creates Namespace team", "y")
    await guide.select("lab", "alpha", "other workloads")
    await guide.see("the faults", f"{len(broken)} faults", "no node fits huge", "leads to port 8080", "ABSENT")
    await guide.press("ctrl+u")
    await after(guide, "Deletes Deployment team/cart", "y")
    await guide.until(lambda: "faults" not in screen_text(guide.app), "a sound cluster")
    assert deployed.kubectl(kubeconfig, "-n", "team", "get", "services,ingresses", "-o", "name") == ""


async def test_a_version_is_shipped_and_taken_back_without_a_failed_request(
    deployed: Lab, kubeconfig: Path, guide: Guide
) -> None:
    requests = Requests(public_url(deployed.json("endpoints", "lab")))
    requests.start()
    await guide.select(*WEB)
    await guide.see("the page", "version 1", "nginx:1.30", "for everybody", "accepts connections")
    await guide.act("ship", "i")
    await after(guide, "Ship a version of lab/web", "end", "backspace", "backspace", *"29", "enter")
    await after(guide, "nothing has been changed", "D")
    await guide.see("the run", "Deployment 2 ", "● succeeded", "Visitors", "■■■")
    assert "nginx:1.29" in running_image(deployed, kubeconfig)
    await guide.press("1", "escape")
    await guide.select(*WEB)
    await guide.see("both versions", "version 2", "Go back")
    await guide.act("rollback", "U")
    await after(guide, "Back to version 1", "y")
    await guide.see("the roll-back", "Deployment 3 ", "● succeeded")
    requests.finish()
    assert "nginx:1.30" in running_image(deployed, kubeconfig)
    assert requests.count and not requests.failures
