"""A server tells of a machine's death, and repairs what it may. The tests build on each other."""

from __future__ import annotations

import asyncio
import json
import time
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import pytest

from core.simulator.client import Client
from core.store.store import Store
from tests.server.commands import answer, gondolier
from tests.server.receiver import receiving
from tests.server.serving import LAB, Server, metric, serving, until
from tests.simulator.admin_lab import AdminLab
from tests.simulator.applications.documents import CLUSTER, application, document, pod, port

pytestmark = pytest.mark.timeout(400)

WEB = pod("web", application("site", port(80)), replicas=2)
LEDGER = pod("db", application("main", volumes={"/data": {"kind": "claim", "claim": "ledger", "size": "1Gi"}}))
SERVICE = "//clusters/lab/alpha/api/v1/namespaces/default/services/web-site"


def declared(replicas: int = 2, **repair: object) -> str:
    cluster = CLUSTER | {"workers": {"count": 2, "max": 4}, "repair": {"after": 8, "pause": 0, "per_day": 9} | repair}
    return document(cluster, WEB | {"replicas": replicas}, LEDGER)


@dataclass(frozen=True, slots=True)
class Watched:
    server: Server
    events: list[Any]

    def shell(self, machine: str, command: str) -> str:
        return asyncio.run(self._shell(machine, command))

    async def _shell(self, machine: str, command: str) -> str:
        with Store(self.server.home.path) as store:
            lab = AdminLab(self.server.home.path, store, declared())
            completed = await (await lab.link(machine)).run(command)
            await lab.close()
        return completed.stdout

    def vanish(self, machine: str) -> None:
        self.inject("machine-vanished", machine)

    def inject(self, kind: str, machine: str) -> None:
        fault = {"kind": kind, "environment": "lab", "machine": machine}
        asyncio.run(Client(self.server.home.path).request("inject", dict, **fault))

    def told(self, kind: str, text: str = "") -> Any:
        return until(lambda: next((e for e in self.events if e["event"] == kind and text in e["text"]), None), 120)

    def kinds(self) -> list[str]:
        """Each kind once: with so short an `alert_after`, the stages of one death may be several incidents."""
        return [*dict.fromkeys(event["event"] for event in self.events)]

    def has_incident(self) -> bool:
        with Store(self.server.home.path) as store:
            return store.values.get("lab", "", "incident") is not None

    def workers(self) -> tuple[str, str]:
        """The one with the volume, and the other."""
        holder = answer(self.server.home, "status lab")["components"][2]["instances"][0]["node"]
        return holder, *({"kube-2", "kube-3"} - {holder})

    def address(self, machine: str) -> str:
        nodes = answer(self.server.home, "status lab")["components"][0]["nodes"]
        return next(str(node["address"]) for node in nodes if node["name"] == machine)

    def cordon(self, node: str, *, cordoned: bool) -> None:
        path, patch = f"//clusters/lab/alpha/api/v1/nodes/{node}", {"spec": {"unschedulable": cordoned}}
        self.server.admin("PATCH", path, patch, Content_Type="application/merge-patch+json")

    def deploy(self, text: str) -> None:
        self.server.admin("PUT", f"{LAB}/draft", {"text": text})
        self.server.admin.ended(self.server.admin("POST", f"{LAB}/deployments", {}))


@pytest.fixture(scope="module")
def running(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Watched]:
    events: list[Any] = []
    with receiving(events) as url:
        settings = f'[server]\nalert_after = "2s"\nwebhook = {{url = "{url}"}}\n'
        with serving(tmp_path_factory.mktemp("repairs"), declared(), settings) as server:
            yield Watched(server, events)


@pytest.fixture
def lab(running: Watched) -> Watched:
    until(lambda: metric(running.server.admin, 'environment_health{environment="lab",health="well"}'))
    until(lambda: not running.has_incident())
    until(lambda: not metric(running.server.admin, "webhook_waiting"))
    running.events.clear()
    return running


def test_a_run_is_no_incident(lab: Watched) -> None:
    gondolier(lab.server.user("ada", "operate"), "action lab/alpha reboot")
    ended = time.time()
    until(lambda: lab.server.admin("GET", f"{LAB}/status")["taken"] > ended + 5)
    assert [event["event"] for event in lab.events] == ["task"]


def test_a_machine_that_is_off_is_reported_once_and_restarted(lab: Watched) -> None:
    admin, (holder, _) = lab.server.admin, lab.workers()
    lab.shell(holder, "systemctl poweroff")
    assert lab.told("incident", ": down: db")["environment"] == "lab"
    assert metric(admin, 'application_reachable{application="main",component="db"') == 0
    assert metric(admin, 'condition{component="alpha",condition="NodesReady",environment="lab",status="False"}')
    assert [each["health"] for each in admin("GET", "/environments")] == ["down"]
    assert lab.told("task", f"{holder} is back after a restart")["task"]["owner"] == "server:upkeep"
    lab.told("recovery", "lab is well again")
    assert lab.kinds() == ["incident", "task", "recovery"]
    assert [event["health"] for event in lab.events if event.get("change") == "worse"].count("down") == 1
    assert {"incident", "repair", "recovery"} <= {entry["action"] for entry in admin("GET", "/journal")}


def test_a_replacement_deploys_no_draft_and_undoes_no_drift(lab: Watched) -> None:
    admin, (_, other) = lab.server.admin, lab.workers()
    admin("PUT", f"{LAB}/draft", {"text": declared(replicas=3)})
    lab.server.home.apply(declared(replicas=4))
    admin("DELETE", SERVICE)
    lab.shell("kube-1", "echo '# by hand' > /etc/crictl.yaml")
    lab.vanish(other)
    assert lab.told("task")["task"]["message"] == f"{other} was replaced"
    web = answer(lab.server.home, "status lab")["components"][1]
    assert sorted(instance["node"] for instance in web["instances"]) == ["kube-2", "kube-3"]
    admin("GET", SERVICE, status=404)
    assert lab.shell("kube-1", "cat /etc/crictl.yaml") == "# by hand\n"
    lab.deploy(declared(exempt=[other]))


def test_an_exempt_machine_is_left_to_a_person(lab: Watched) -> None:
    _, other = lab.workers()
    lab.vanish(other)
    text = lab.told("repair", "exempts")["text"]
    assert f"`gondolier action lab/alpha/{other} replace-node`" in text
    assert [event for event in lab.events if event["event"] == "task"] == []
    lab.deploy(declared())


def test_a_cordoned_machine_stays_off_until_it_is_uncordoned(lab: Watched) -> None:
    _, other = lab.workers()
    lab.cordon(other, cordoned=True)
    lab.shell(other, "systemctl poweroff")
    assert lab.told("repair", "it is cordoned")["machine"] == other
    assert lab.kinds() == ["incident", "repair"]
    lab.cordon(other, cordoned=False)
    lab.told("task", f"{other} is back after a restart")


def test_nothing_is_built_from_a_document_whose_deployment_failed(lab: Watched) -> None:
    admin, (_, other), misspelt = lab.server.admin, lab.workers(), json.loads(declared())
    misspelt["components"][0]["workers"]["packages"] = ["open-iscsy"]
    admin("PUT", f"{LAB}/draft", {"text": json.dumps(misspelt)})
    admin("POST", f"{LAB}/deployments", {})
    assert lab.told("task")["task"]["state"] == "failed"
    lab.vanish(other)
    assert "correct the document and run `gondolier deploy lab`" in lab.told("repair", "did not succeed")["text"]
    assert [event["task"]["action"] for event in lab.events if event["event"] == "task"] == ["deploy"]
    lab.deploy(declared())


def test_the_event_has_both_addresses_of_a_replaced_gateway(lab: Watched) -> None:
    """The simulated cloud gives out the lowest free address, so a worker leaves first."""
    old, smaller = lab.address("gateway-1"), json.loads(declared())
    smaller["components"][0]["workers"] |= {"count": 1, "without": [lab.workers()[1]]}
    lab.deploy(json.dumps(smaller))
    lab.vanish("gateway-1")
    text = lab.told("task", "gateway-1 was replaced")["text"]
    assert f"its public address changed from {old} to {lab.address('gateway-1')}" in text
    lab.deploy(declared())


def test_a_machine_that_may_have_a_host_path_is_left_to_a_person(lab: Watched) -> None:
    (_, other), with_files = lab.workers(), json.loads(declared())
    uploads = {"/uploads": {"kind": "host-path", "path": "/srv/uploads"}}
    with_files["components"].append(pod("files", application("main", volumes=uploads)))
    lab.deploy(json.dumps(with_files))
    lab.shell(other, "mkdir -p /srv/uploads; echo photo > /srv/uploads/f")
    assert f"▲ host path {other}:/srv/uploads" in gondolier(lab.server.home, "status lab")
    lab.shell(other, "systemctl disable --now kubelet")
    lab.inject("connection-refused", other)
    assert f"alpha/{other}:/srv/uploads" in lab.told("task", "needs a person")["task"]["message"]
    asyncio.run(Client(lab.server.home.path).request("clear", int))
    assert lab.shell(other, "cat /srv/uploads/f") == "photo\n"
    lab.deploy(declared())


def test_a_machine_with_data_is_never_replaced(lab: Watched) -> None:
    holder, _ = lab.workers()
    lab.vanish(holder)
    task = lab.told("task")["task"]
    assert task["state"] == "failed" and "needs a person" in task["message"] and "default/ledger" in task["message"]
    assert "lab  down: db" in gondolier(lab.server.home, "status lab --check", 8)
    assert "alpha/default/ledger" in json.dumps(answer(lab.server.home, "plan lab"))
