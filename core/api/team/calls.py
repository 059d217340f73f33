"""The calls that a server only passes on to its backend. A row makes the route, and the client's method for it.

Calls with a body, a stream, a task or a check of their own are written by hand, in `core/server/routes` and
`core/remote/parts`.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Any

from core.api.home.applications import Profile
from core.api.home.backups import LastBackup
from core.api.home.runs import DeployedVersion
from core.api.jobs import JobRun
from core.api.status import DeploymentStatus, EndpointStatus, ReportLine, UsageStatus


@dataclass(frozen=True, slots=True)
class Text:
    """The answer of a call that returns a text."""

    text: str


@dataclass(frozen=True, slots=True)
class Call:
    """A GET below an environment, for callers who may perform `action`; `operation` is its id in the description.

    The method takes the environment, and then the parameters of the `path` in their order. Where the path ends in
    `?application`, its component may be "COMPONENT/APPLICATION".
    """

    operation: str
    path: str
    answer: Any
    description: str
    action: str = "view"

    @property
    def parameters(self) -> list[str]:
        return re.findall(r"{(\w+)}", self.path)

    @property
    def has_application(self) -> bool:
        return self.path.endswith("?application")


CALLS = {
    "environments.endpoints": Call(
        "list_endpoints", "endpoints", list[EndpointStatus], "The addresses of its applications."
    ),
    "backups.last_backup": Call(
        "last_backup", "last-backup", LastBackup, "When the newest backup was written, and the newest snapshot taken."
    ),
    "runs.list": Call("list_runs", "runs", list[DeploymentStatus], "The history of runs, newest first."),
    "runs.component_lines": Call(
        "list_component_lines", "components/{component}/report", list[ReportLine],
        "The newest report lines about a component from all runs, oldest first.",
    ),
    "runs.versions": Call(
        "list_versions", "components/{component}/versions", list[DeployedVersion],
        "The last versions of a pod, or of a Docker host's applications, newest first.",
    ),
    "applications.profile": Call(
        "read_profile", "components/{component}/profile?application", Profile,
        "The declared jobs, ports and data of a pod or a Docker host, its versions, and where a roll-back leads.",
    ),
    "applications.usage": Call(
        "get_usage", "components/{component}/usage?application", list[UsageStatus],
        "The resource usage of a Docker host's containers.",
    ),
    "applications.describe": Call(
        "describe_containers", "components/{component}/description?application", Text,
        "The description of a Docker host's containers, without secrets.",
    ),
    "applications.passwords": Call(
        "read_passwords", "components/{component}/passwords?application", dict[str, str],
        'The generated credentials of a pod or a Docker host, by "APPLICATION/VARIABLE".', action="deploy",
    ),
    "applications.job_runs": Call(
        "list_job_runs", "components/{component}/job-runs?application", list[JobRun],
        "The last runs of jobs and commands in a pod or on a Docker host, oldest first.",
    ),
    "applications.job_log": Call(
        "read_job_log", "components/{component}/job-runs/{job_run}/log", Text, "What a run has printed so far."
    ),
}  # fmt: skip
"""By the backend's part and method."""
