"""The judged: all converted cases as one environment, on a cluster of one machine or on a Docker host."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace

from tests.compose.cases import Case, Data, changed, shipped
from tests.compose.conversions import Conversion, convert_all
from tests.kubernetes.lab import Lab
from tests.mirror import store

SUBNETS = {"cluster": "10.162.0.0/24", "host": "10.163.0.0/24"}
ADDRESSES = {"cluster": "10.162.0.11", "host": "10.163.0.11"}

_MOVING = "judged/moving"
_REGISTRIES = '[[registry]]\nprefix = "docker.io"\nlocation = "{}"\ninsecure = true\n'
"""For the newest image of a tag, `deploy --image` asks skopeo, which reads this (containers-registries.conf(5))."""

_PODS_AT_ONCE = 6
"""A busy machine takes longer to end all pods than the lab waits for kubectl."""


@dataclass
class Deployment:
    """Takes all cases through the phases, each of which is a method, and goes on after a command has failed.

    `failures` has the output of those commands, and `exposed` what the cluster's viewers may read.
    """

    lab: Lab
    target: str
    cases: Sequence[Case]
    conversions: dict[str, Conversion] = field(default_factory=dict)
    failures: list[str] = field(default_factory=list)
    exposed: str = ""
    _text: str = ""

    def up(self) -> None:
        self.conversions = convert_all(self.lab, self.cases, self.target)
        self._text = json.dumps(self._document(), indent=1)
        self._deploy(str)
        if self.target == "cluster":
            self.exposed = self._kubectl("get", "configmaps,deployments,jobs,pods", "--output=json")

    def restart(self) -> None:
        """An action restarts one pod and takes seconds, so Kubernetes restarts those for which it is all the same."""
        if self.target == "host":
            self._run("action", "host/box", "recreate-containers")
            return
        own = [name for case in self.cases for name, spec in case.services.items() if spec.get("x-action")]
        pods = json.loads(self._kubectl("get", "pods", "--field-selector=status.phase=Running", "--output=json"))
        others = [pod["metadata"]["name"] for pod in pods["items"] if pod["spec"]["containers"][0]["name"] not in own]
        for start in range(0, len(others), _PODS_AT_ONCE):
            self._kubectl("delete", "pods", *others[start : start + _PODS_AT_ONCE])
        for name in own:
            self._run("action", f"cluster/{name}", "recreate-pod")

    def change(self) -> None:
        self._deploy(changed)

    def ship(self) -> None:
        applications = (each for conversion in self.conversions.values() for each in conversion.applications)
        moving = (each["name"] for each in applications if each.get("image", "").startswith(_MOVING))
        self._deploy(shipped, *(f"--image={'box/' * (self.target == 'host')}{name}" for name in moving))

    def reboot(self) -> None:
        self._run("action", f"{self.target}/{'alpha' if self.target == 'cluster' else 'box'}", "reboot")

    def _document(self) -> Data:
        """The converted applications as they are, with the firewall that `init` writes."""
        conversions = [conversion for conversion in self.conversions.values() if conversion.document]
        first = conversions[0].components[0] | {"registry": {"mirror": self.lab.registry}}
        if self.target == "cluster":
            first |= {"version": store.kubernetes(), "addons": {"metrics": False}}
        else:
            first |= {"applications": [each for conversion in conversions for each in conversion.applications]}
        others = (component for conversion in conversions for component in conversion.components[1:])
        provider = {"kind": "nspawn", "subnet": SUBNETS[self.target]}
        return {"environment": self.target, "provider": provider, "firewall": {}, "components": [first, *others]}

    def _deploy(self, edit: Callable[[str], str], *options: str) -> None:
        self._text = edit(self._text)
        (file := self.lab.home / "projects" / "site.yaml").write_text(self._text)
        self.lab.run("apply", str(file))
        self._run("deploy", self.target, *options)

    def _run(self, *arguments: str) -> None:
        with self.lab.start(*arguments) as process, (self.lab.home / "commands.log").open("a", buffering=1) as log:
            lines = [line for line in process.stdout or () if log.write(line)]
        if process.returncode:
            self.failures.append(f"gondolier {' '.join(arguments)}: {process.returncode}\n{''.join(lines[-60:])}")

    def _kubectl(self, *arguments: str) -> str:
        if not (kubeconfig := self.lab.home / "kubeconfig").exists():
            kubeconfig.touch(0o600)
            kubeconfig.write_text(self.lab.run("kubeconfig", "cluster/alpha"))
        return self.lab.kubectl(kubeconfig, *arguments)


@contextmanager
def deployment_running(lab: Lab, target: str, cases: Sequence[Case]) -> Iterator[Deployment]:
    """The projects of the cases are in the folder `projects` of the lab's home, where its commands then run."""
    (settings := lab.home / ".config/containers/registries.conf").parent.mkdir(parents=True)
    settings.write_text(_REGISTRIES.format(lab.registry.removeprefix("http://")))
    variables = f"HOME={lab.home}", f"GONDOLIER_REGISTRY_MIRROR={lab.registry}"
    enter = (*lab.enter, "env", f"--chdir={lab.home / 'projects'}", *variables)
    try:
        yield Deployment(replace(lab, enter=enter), target, cases)
    finally:
        for entry in lab.json("environments"):
            lab.run("destroy", entry["environment"], "--yes")
