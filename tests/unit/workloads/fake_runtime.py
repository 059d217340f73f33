"""A fake of the nodes' container runtimes and kubelets."""

from __future__ import annotations

import json
import shlex
from dataclasses import dataclass
from typing import Any

from tests.unit.workloads.world import PODS, World


@dataclass
class Output:
    stdout: str


class Runtime:
    """The nodes' container runtimes, and a kubelet that restarts stopped containers immediately or later."""

    def __init__(self, world: World, waiting: dict[str, Any] | None = None) -> None:
        self.world = world
        self.waiting = waiting
        self.stopped: list[str] = []

    async def __call__(self, node: str, command: str) -> Output:
        words = shlex.split(command)
        assert words[0] == "crictl"
        assert node == "kube-2"
        if words[1] == "ps":
            return Output(json.dumps({"containers": self._running()}))
        for container_id in words[4:]:
            self._restart(container_id)
        return Output("")

    def _running(self) -> list[dict[str, Any]]:
        """All containers of the node, regardless of the filter: the product must select its own."""
        return [
            {
                "id": status["containerID"].removeprefix("containerd://"),
                "labels": {"io.kubernetes.pod.uid": uid, "io.kubernetes.container.name": status["name"]},
            }
            for pod_object in self._pods()
            for uid in [pod_object["metadata"]["uid"]]
            for status in pod_object["status"]["containerStatuses"]
        ]

    def _pods(self) -> list[dict[str, Any]]:
        return [self.world.api.objects[f"{PODS}/{name}"] for name in self.world.names(PODS)]

    def _restart(self, stopped: str) -> None:
        self.stopped.append(stopped)
        for pod_object in self._pods():
            for status in pod_object["status"]["containerStatuses"]:
                if status["containerID"] == f"containerd://{stopped}":
                    status |= {"containerID": f"containerd://{stopped}-again", "restartCount": 1}
                    if self.waiting:
                        status |= {"ready": False, "state": self.waiting}
                        pod_object["status"]["conditions"] = [{"type": "Ready", "status": "False"}]
                    self.world.api.put(f"{PODS}/{pod_object['metadata']['name']}", pod_object)
