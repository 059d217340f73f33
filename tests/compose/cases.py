"""The Compose files of `cases`, and what their `x-` keys tell the tests; README.md lists those."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass
from fnmatch import fnmatch
from functools import cached_property
from pathlib import Path
from typing import Any

import yaml

Data = dict[str, Any]

PHASES = ("up", "restart", "change", "ship", "reboot")
TARGETS = ("cluster", "host")


@dataclass(frozen=True)
class Case:
    """One behaviour. Its services, volumes and ports have names and numbers that no other case has."""

    name: str
    text: str

    @cached_property
    def data(self) -> Data:
        data: Data = yaml.safe_load(self.text)
        return data

    @property
    def services(self) -> dict[str, Data]:
        return dict(self.data["services"])

    @property
    def looks(self) -> dict[str, str]:
        """The script of each service that answers the witness."""
        return {name: spec["x-look"] for name, spec in self.services.items() if "x-look" in spec}

    @property
    def one_offs(self) -> list[str]:
        return [name for name, spec in self.services.items() if spec.get("x-once")]

    @property
    def ports(self) -> set[int]:
        """The ports that count as this case's whatever answers there."""
        return {*map(int, re.findall(r"\b81\d\d\b", self.text)), *self.data.get("x-ports", ())}

    @property
    def domain(self) -> str:
        return str(self.data.get("x-domain", ""))

    def write(self, folder: Path) -> None:
        """Write the project as a user has it, without the tests' keys."""
        project = folder / self.name
        plain = _plain(self.data) | {"services": {name: _plain(spec) for name, spec in self.services.items()}}
        for path, text in {"compose.yaml": yaml.safe_dump(plain), **self.data.get("x-files", {})}.items():
            (project / path).parent.mkdir(parents=True, exist_ok=True)
            (project / path).write_text(text)
        subprocess.run(["sh", "-ec", self.data.get("x-prepare", "")], cwd=project, check=True, capture_output=True)

    def excuses(self, target: str, phase: str, aspect: str, value: object, report: str) -> bool:
        """Whether the case states this difference, and the conversion's report has told of it."""
        return any(
            target in stated.get("targets", TARGETS)
            and phase in stated.get("phases", PHASES)
            and fnmatch(aspect, stated["aspect"])
            and value == stated.get("value", value)
            and re.search(stated["report"], report, re.MULTILINE)
            for stated in self.data.get("x-differs", ())
        )


def _plain(fields: Mapping[str, Any]) -> Data:
    return {key: value for key, value in fields.items() if not key.startswith("x-")}


def changed(text: str) -> str:
    """A Compose file or a document with the other value of COLOUR."""
    return re.sub(r"\bcrimson\b", "indigo", text)


def shipped(text: str) -> str:
    """A Compose file or a document with the next version of each image that has one."""
    return re.sub(r"\bpostgres:17\b", "postgres:17.9", re.sub(r"\b(judged/\w+):1\b", r"\1:2", text))


CASES = [Case(file.stem, file.read_text()) for file in sorted(Path(__file__).with_name("cases").glob("*.yaml"))]
