"""What a machine adds to a diagnosis, with the lines of real journals."""

from __future__ import annotations

from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass, field

import pytest

from core.api.live.diagnosis import Diagnosis, Finding
from core.api.objects import ClusterRef, Target
from core.backend.machines.service import inspect_unit
from core.kube.tables.kinds import NODE, POD
from core.operations.diagnosis.machine_evidence import add_machine_evidence
from core.operations.home import UnitReport
from core.support.errors import Unreachable

ALPHA = ClusterRef("lab", "alpha")
NODE_2 = Target(ALPHA, NODE, "kube-2")
SILENT = Finding("node-silent", "node kube-2 has not answered for 2 min", "bad", node="kube-2")
CRASH = (
    '1798136683.2 kube-2 kubelet[71]: E1224 18:24:43.28 71 run.go:72] "command failed" err="failed to load the config"'
)


@dataclass
class Answer:
    stdout: str


@dataclass
class Machine:
    """A machine with these states and journals; also the access to it."""

    states: dict[str, str] = field(default_factory=dict)
    journals: dict[str, list[str]] = field(default_factory=dict)
    away: bool = False
    name: str = "kube-2"

    async def inspect_units(self, ref: ClusterRef, name: str, units: Sequence[str]) -> list[UnitReport]:
        if self.away:
            raise Unreachable("port 22 refuses connections", where=name)
        return [await inspect_unit(self, ref, unit) for unit in units]

    async def run(self, command: str) -> Answer:
        return Answer(self.states.get(command.split()[2], "active") + "\n")

    async def stream(self, command: str) -> AsyncIterator[str]:
        unit = command.partition("--unit=")[2].split()[0]
        for line in self.journals.get(unit, ()):
            yield line


async def asked(machine: Machine, *findings: Finding, target: Target = NODE_2) -> Diagnosis:
    reason = findings[0].text if findings else "node kube-2 is healthy"
    health = "bad" if findings else "good"
    return await add_machine_evidence(machine, Diagnosis(target, health, reason, findings))


async def test_a_crashing_kubelet_is_told_with_its_error_once() -> None:
    journal = [CRASH, "1798136683.3 kube-2 systemd[1]: kubelet.service: Failed with result 'exit-code'.", CRASH]
    diagnosis = await asked(Machine({"kubelet": "activating"}, {"kubelet": journal}), SILENT)
    assert diagnosis.reason == "node kube-2 has not answered for 2 min – its kubelet does not stay running"
    (line,) = diagnosis.findings[0].evidence
    assert (line.text, line.count) == ('kubelet: "command failed" err="failed to load the config"', 2)


async def test_the_runtime_is_the_cause_if_both_are_down() -> None:
    diagnosis = await asked(Machine({"kubelet": "inactive", "containerd": "failed"}), SILENT)
    assert diagnosis.reason.endswith("its containerd has failed")


async def test_a_machine_that_is_off_is_told_and_a_deployment_starts_it() -> None:
    diagnosis = await asked(Machine(away=True), SILENT)
    assert diagnosis.reason.endswith("– its machine does not answer either")
    assert [way.action for way in diagnosis.findings[0].remedies] == ["deploy"]


async def test_a_healthy_node_stays_healthy_if_its_machine_cannot_be_asked() -> None:
    assert (await asked(Machine(away=True))).health == "good"
    assert (await asked(Machine())).health == "good"


@pytest.mark.parametrize(
    ("finding", "wanted"),
    [
        (Finding("node-disk", "node kube-2 has little disk space left", "bad", node="kube-2"), "must evict"),
        (Finding("mount", "web-1 cannot start: its volume data cannot be mounted", "bad", node="kube-2"), "web-1"),
    ],
)
async def test_only_lines_that_concern_the_finding_are_shown(finding: Finding, wanted: str) -> None:
    journal = [
        '1.0 kube-2 kubelet[7]: I1224 18:24:43.28 7 eviction_manager.go:387] "Eviction manager: must evict pod(s)"',
        "2.0 kube-2 kubelet[7]: E1224 18:24:43.28 7 nestedpendingoperations.go:1] cannot mount for pod shop/web-1",
        "3.0 kube-2 kubelet[7]: I1224 18:24:43.28 7 kubelet.go:1] SyncLoop ADD",
    ]
    target = Target(ALPHA, POD, "web-1", "shop") if finding.cause == "mount" else NODE_2
    diagnosis = await asked(Machine(journals={"kubelet": journal}), finding, target=target)
    assert diagnosis.reason == finding.text
    (line,) = diagnosis.findings[0].evidence
    assert wanted in line.text
