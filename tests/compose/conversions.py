"""What `gondolier compose` makes of the cases."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import yaml

from tests.compose.cases import Case, Data
from tests.kubernetes.lab import Lab

_COMMANDS = Path(__file__).with_name("files") / "commands.py"


@dataclass(frozen=True)
class Conversion:
    """A printed document, and its report with a line `SUBJECT: TEXT` for each finding; or only a `refusal`."""

    document: str = ""
    report: str = ""
    refusal: str = ""

    @property
    def components(self) -> list[Data]:
        return list(yaml.safe_load(self.document)["components"]) if self.document else []

    @property
    def applications(self) -> list[Data]:
        return [application for component in self.components for application in component.get("applications", ())]


def convert_all(lab: Lab, cases: Sequence[Case], target: str) -> dict[str, Conversion]:
    """The lab's commands run in the folder of the projects. Only a cluster serves a domain."""
    command, pipe = [*lab.enter, sys.executable, str(_COMMANDS)], subprocess.PIPE
    with subprocess.Popen(command, env=lab.environment, stdin=pipe, stdout=pipe, text=True) as process:

        def convert(case: Case) -> Conversion:
            options = ["--docker"] if target == "host" else ["--domain", case.domain] if case.domain else []
            assert process.stdin and process.stdout
            print(
                json.dumps(["compose", f"{case.name}/compose.yaml", *options, "--json"]), file=process.stdin, flush=True
            )
            status, output, errors = json.loads(process.stdout.readline())
            if status:
                return Conversion(refusal=errors)
            printed = json.loads(output)
            report = "\n".join(f"{finding['subject']}: {finding['text']}" for finding in printed["findings"])
            return Conversion(printed["document"], report)

        return {case.name: convert(case) for case in cases}
