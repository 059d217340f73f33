"""A declaration on a fake cluster whose controllers act immediately, and the recorded endpoints."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest

from core.engine.step import Change, Level, Report
from core.kube.client.api import Cluster
from core.model.images.facts import ImageFacts
from core.model.images.well_known import well_known_facts
from core.model.ports.endpoint import Endpoint, GatewayAddress
from core.model.schema.declaration import Declaration
from core.model.schema.pod import KubernetesPod
from core.store.vault import Vault
from core.workloads.images import Facts
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.steps import pod_steps
from core.workloads.variables import ValueSources
from tests.ordering import in_order
from tests.unit.kube.fake_api import FakeApi

Object = dict[str, Any]

PODS = "/api/v1/namespaces/default/pods"
SERVICES = "/api/v1/namespaces/default/services"
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"
CONTROLLERS = "/api/v1/namespaces/default/replicationcontrollers"


def declare(*pods: Object) -> Declaration:
    """A declaration with cluster alpha and these pods."""
    components = [{"kind": "KubernetesCluster", "name": "alpha", "version": "1.36"}]
    return Declaration.model_validate(
        {
            "environment": "lab",
            "provider": {"kind": "nspawn"},
            "components": [*components, *({"kind": "KubernetesPod", "cluster": "alpha"} | pod for pod in pods)],
        }
    )


def application(name: str = "site", **fields: Any) -> Object:
    return {"name": name, "image": "nginx:1.29", "ports": [{"port": 80, "scope": "public"}]} | fields


def web(*applications: Object, **fields: Any) -> Object:
    return {"name": "web", "replicas": 2, "applications": list(applications) or [application()]} | fields


class WellKnownImages:
    """Implements `PodImages` without a machine or a registry."""

    async def known(self, pod: KubernetesPod) -> Facts:
        return {each.name: well_known_facts(each.image) or ImageFacts() for each in pod.applications}

    async def read(self, pod: KubernetesPod, report: Report) -> Facts:
        return await self.known(pod)


class World:
    """A fake cluster with controllers, and the reported lines and recorded endpoints."""

    def __init__(self, api: FakeApi, cluster: Cluster, secrets: Path) -> None:
        self.secrets = secrets
        self.kept: dict[str, str] = {}
        self.noted: dict[str, str] = {}
        self.api = api
        self.cluster = cluster
        self.exists = True
        self.healthy = True
        self.waiting: Object = {"waiting": {"reason": "ImagePullBackOff", "message": "back-off pulling nginx:1.29"}}
        self.gateways = [GatewayAddress("10.0.0.4")]
        self.book: dict[str, list[Endpoint]] = {}
        self.lines: list[str] = []
        self._addresses: dict[str, str] = {}
        api.hooks.append(self._control)

    def site(self, declaration: Declaration) -> WorkloadContext:
        async def opened() -> Cluster:
            return self.cluster

        def record(component: str, endpoints: Sequence[Endpoint]) -> None:
            self.book[component] = list(endpoints)

        sources = ValueSources(
            declaration,
            recorded=lambda component: self.book.get(component, []),
            vault=Vault(self.secrets),
            last_address=self.kept.get,
            save_address=self.kept.__setitem__,
            last_hook_digest=self.noted.get,
            save_hook_digest=self.noted.__setitem__,
        )
        return WorkloadContext(
            sources=sources,
            name="alpha",
            cluster=opened,
            exists=lambda: self.exists,
            gateways=lambda: self.gateways,
            record=record,
            images=WellKnownImages(),
        )

    async def plan(self, declaration: Declaration) -> dict[str, list[Change]]:
        """The changes of all steps that have any."""
        steps = in_order(pod_steps(self.site(declaration)), declaration).steps
        by_step = {step.id: list(await step.probe()) for step in steps}
        return {step: changes for step, changes in by_step.items() if changes}

    async def deploy(self, declaration: Declaration, patience: float = 20) -> list[str]:
        """Apply all steps with changes, like the engine, and return their ids."""
        applied = []
        for step in in_order(pod_steps(self.site(declaration), timeout=patience), declaration).steps:
            if changes := await step.probe():
                await step.apply(changes, self.report)
                applied.append(step.id)
                assert not await step.probe(), f"{step.id} does not hold after it was applied"
        return applied

    def report(self, text: str, level: Level = "info") -> None:
        self.lines.append(text)

    def names(self, path: str) -> list[str]:
        return sorted(
            object_path.rsplit("/", 1)[1] for object_path in self.api.objects if object_path.rsplit("/", 1)[0] == path
        )

    def uids(self) -> set[str]:
        return {self.api.objects[f"{PODS}/{name}"]["metadata"]["uid"] for name in self.names(PODS)}

    def _control(self, kind: str, path: str, live_object: Object) -> None:
        collection = path.rsplit("/", 1)[0]
        if collection == SERVICES and kind != "DELETED":
            address = self._addresses.setdefault(live_object["metadata"]["uid"], f"10.96.0.{len(self._addresses) + 11}")
            live_object["spec"]["clusterIP"] = address
        elif collection == PODS and kind == "ADDED" and "status" not in live_object:
            self._start(path, live_object)
        elif collection == PODS and kind == "DELETED":
            self._replace(live_object)
        elif collection in (DEPLOYMENTS, CONTROLLERS) and "template" in live_object["spec"]:
            self._reconcile(kind, path, live_object)

    def _reconcile(self, kind: str, path: str, live_object: Object) -> None:
        if kind == "DELETED":
            for name in self._owned(live_object):
                self.api.remove(f"{PODS}/{name}")
            return
        if live_object.get("status", {}).get("observedGeneration") == live_object["metadata"]["generation"]:
            return
        if path.startswith(DEPLOYMENTS):
            for name in self._stale(live_object):
                self.api.remove(f"{PODS}/{name}")
        while len(self._owned(live_object)) > live_object["spec"]["replicas"]:
            self.api.remove(f"{PODS}/{self._owned(live_object)[-1]}")
        while len(self._owned(live_object)) < live_object["spec"]["replicas"]:
            self._make(live_object)
        self._count(path, live_object)

    def _count(self, path: str, live_object: Object) -> None:
        replicas, ready = live_object["spec"]["replicas"], live_object["spec"]["replicas"] if self.healthy else 0
        counts = {"replicas": replicas, "updatedReplicas": replicas, "readyReplicas": ready, "availableReplicas": ready}
        self.api.put(
            path, live_object | {"status": counts | {"observedGeneration": live_object["metadata"]["generation"]}}
        )

    def _make(self, owner: Object) -> None:
        number = self.api.version
        template = owner["spec"]["template"]
        reference = {"kind": owner["kind"], "name": owner["metadata"]["name"], "controller": True}
        metadata = template["metadata"] | {"ownerReferences": [reference]}
        self.api.put(f"{PODS}/{owner['metadata']['name']}-{number}", {"metadata": metadata, "spec": template["spec"]})

    def _replace(self, pod: Object) -> None:
        for collection in (DEPLOYMENTS, CONTROLLERS):
            owner = self.api.objects.get(f"{collection}/{pod['metadata']['labels'].get('id')}")
            if owner and pod["metadata"].get("ownerReferences") and len(self._owned(owner)) < owner["spec"]["replicas"]:
                self._make(owner)

    def _owned(self, owner: Object) -> list[str]:
        return [
            name
            for name in self.names(PODS)
            if self.api.objects[f"{PODS}/{name}"]["metadata"].get("ownerReferences")
            and self.api.objects[f"{PODS}/{name}"]["metadata"]["labels"]["id"] == owner["metadata"]["name"]
        ]

    def _stale(self, owner: Object) -> list[str]:
        annotations = owner["spec"]["template"]["metadata"]["annotations"]
        return [
            name
            for name in self._owned(owner)
            if self.api.objects[f"{PODS}/{name}"]["metadata"]["annotations"] != annotations
        ]

    def _start(self, path: str, live_object: Object) -> None:
        ready = "True" if self.healthy else "False"
        status = {
            "phase": "Running",
            "conditions": [{"type": "Ready", "status": ready}],
            "containerStatuses": [
                {
                    "name": container["name"],
                    "ready": self.healthy,
                    "containerID": f"containerd://{container['name']}-{self.api.version}",
                    "state": {"running": {}} if self.healthy else self.waiting,
                }
                for container in live_object["spec"]["containers"]
            ],
        }
        spec = {"nodeName": "kube-2"} | live_object["spec"]
        self.api.objects[path] |= {"spec": spec, "status": status}
        self.api.put(path, self.api.objects[path])


@pytest.fixture
async def world(api: FakeApi, cluster: Cluster, tmp_path: Path) -> World:
    return World(api, cluster, tmp_path / "secrets")
