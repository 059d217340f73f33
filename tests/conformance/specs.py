"""Runs Kubernetes' conformance tests with ginkgo, and reads its report."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from tests.kubernetes.lab import current_kubectl
from tests.mirror import conformance

COUNT = 443
"""The number of conformance tests in the pinned version."""

CANNOT_RUN: dict[str, str] = {}
"""The cause, by the spec's name, for which one does not pass on nspawn machines. Such a spec is still tried."""

HOURS = 4
"""When ginkgo gives up and writes its report; its own default is one hour."""

_PROCESSES = 6
"""Specs mostly wait. Ginkgo runs the serial ones by themselves, after all others."""

_TAINTS = "node-role.kubernetes.io/control-plane,gondolier.io/gateway"
"""The tests wait until no node has another taint."""

Report = Mapping[str, Any]
"""Ginkgo's report of a suite (onsi/ginkgo, types/types.go)."""


@dataclass(frozen=True)
class Selection:
    """The conformance specs whose names match `pattern`; all if it is empty."""

    pattern: str
    names: frozenset[str]


def select(pattern: str) -> Selection:
    """Ask ginkgo which specs it would run."""
    listed = subprocess.check_output([conformance.programs() / "e2e.test", "--list-conformance-tests"], text=True)
    assert len(yaml.safe_load(listed)) == COUNT, "the version has other tests: change COUNT, and check the images"
    with tempfile.TemporaryDirectory() as place:
        command = _command(pattern, Path(place), Path(os.devnull), "--dry-run")
        done = subprocess.run(command, cwd=place, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
        names = frozenset(name for name, spec in _specs(read_report(Path(place))) if spec["State"] == "passed")
    assert names, f"no conformance spec matches {pattern}"
    assert pattern or len(names) == COUNT, f"ginkgo would run {len(names)} specs, not {COUNT}"
    return Selection(pattern, names)


def _command(pattern: str, folder: Path, kubeconfig: Path, *options: str) -> list[str]:
    programs = conformance.programs()
    choice = ["--label-filter=Conformance", *([f"--focus={pattern}"] if pattern else [])]
    output = ["--no-color", "--silence-skips", f"--output-dir={folder}", "--json-report=report.json"]
    cluster = [f"--kubeconfig={kubeconfig}", "--provider=skeleton", f"--non-blocking-taints={_TAINTS}"]
    ginkgo = [str(programs / "ginkgo"), "--seed=1", *choice, *output, *options]
    return [*ginkgo, str(programs / "e2e.test"), "--", *cluster, f"--kubectl-path={current_kubectl()}"]


def run(selection: Selection, kubeconfig: Path, folder: Path, say: Callable[[str], None]) -> int:
    """Run the specs, leave `ginkgo.log` and `report.json` in a folder, and return ginkgo's exit code."""
    command = _command(selection.pattern, folder, kubeconfig, "-v", f"--procs={_PROCESSES}", f"--timeout={HOURS}h")
    variables = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    variables["KUBECACHEDIR"] = str(kubeconfig.with_suffix(".cache"))
    progress = _Progress(len(selection.names), say)
    with (
        (folder / "ginkgo.log").open("wb", buffering=0) as log,
        subprocess.Popen(
            command, cwd=folder, env=variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, process_group=0
        ) as ginkgo,
    ):
        try:
            for line in ginkgo.stdout or ():
                log.write(line)
                progress.note(line.decode(errors="replace"))
        except BaseException:
            os.killpg(ginkgo.pid, signal.SIGKILL)
            raise
    return ginkgo.returncode


class _Progress:
    """Says a line for each spec that has ended."""

    def __init__(self, total: int, say: Callable[[str], None]) -> None:
        self._total, self._say = total, say
        self._started, self._ended, self._outcome = time.monotonic(), 0, ""

    def note(self, line: str) -> None:
        """Ginkgo marks the end of a spec with a bullet; the name follows, unless it was printed at its start."""
        if self._outcome:
            minutes = (time.monotonic() - self._started) / 60
            name = line.strip() if line.startswith("[sig-") else ""
            self._say(f"{minutes:5.1f} min {self._ended:3}/{self._total} {self._outcome} {name}")
            self._outcome = ""
        if line.startswith("• "):
            self._ended, self._outcome = self._ended + 1, line.removeprefix("• ").strip()


def read_report(folder: Path) -> Report:
    report: Report
    [report] = json.loads((folder / "report.json").read_bytes())
    return report


def _specs(report: Report) -> Iterator[tuple[str, Report]]:
    for spec in report["SpecReports"] or ():
        if spec["LeafNodeType"] == "It":
            yield " ".join([*(spec["ContainerHierarchyTexts"] or ()), spec["LeafNodeText"]]), spec


def problems(report: Report, names: frozenset[str], cannot_run: Mapping[str, str]) -> list[str]:
    """Each named spec that has not passed, each listed one that has, and what went wrong around the specs."""
    specs = dict(_specs(report))
    passed = {name for name, spec in specs.items() if spec["State"] == "passed"}
    others = [spec for spec in report["SpecReports"] or () if spec["LeafNodeType"] != "It"]
    return [
        *(f"{name}: {_outcome(specs.get(name))}" for name in sorted(names - passed - cannot_run.keys())),
        *(f"{name}: passed, but is listed as one that cannot run" for name in sorted(passed & cannot_run.keys())),
        *(f"{spec['LeafNodeType']}: {_outcome(spec)}" for spec in others if spec["State"] != "passed"),
        *(report.get("SpecialSuiteFailureReasons") or ()),
    ]


def _outcome(spec: Report | None) -> str:
    if spec is None:
        return "not in the report"
    return f"{spec['State']} {spec.get('Failure', {}).get('Message', '')[:500]}".strip()
