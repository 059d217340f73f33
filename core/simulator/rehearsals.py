"""Rehearsals on simulated machines. They choose and judge by the rules of the real program.

Simulated applications read no data, so each that runs starts on any archive with a file.
"""

from __future__ import annotations

import io
import tarfile
from collections.abc import Sequence

from core.agent.rehearsals import survey as rules
from core.agent.rehearsals.jobs import Job, Question, Survey
from core.agent.rehearsals.result import Rehearsal
from core.simulator.docker.store import Store
from core.simulator.machine.machine import Machine
from core.simulator.network.routes import objects_of_cluster


def survey(machine: Machine, question: Question) -> Survey:
    """Raises `OSError` on a machine that is no node."""
    if question.applications is not None:
        rows = [
            {"Id": each.id, "State": each.state, "Labels": each.labels} for each in Store(machine.files).containers()
        ]
        return rules.plan(question, rules.docker_groups(rows, question), machine.clock())
    if (objects := objects_of_cluster(machine)) is None:
        raise OSError(f"the applications of {machine.name} cannot be listed: it is no node")
    pods = [pod for pod in objects.list("pods") if pod["spec"].get("nodeName") == machine.name]
    return rules.plan(question, rules.pod_groups(pods, question), machine.clock())


def results(machine: Machine, job: Job, archives: Sequence[bytes]) -> list[Rehearsal]:
    """The results of a job, with an archive for each of its volumes."""
    if machine.world.faults.active("disk-full", machine):
        return job.ended_by("the disk has no room for a copy", machine.clock())
    try:
        saved = [data for data, archive in zip(job.volumes, archives, strict=True) if _has_file(archive)]
    except tarfile.TarError as error:
        return job.ended_by(f"a volume cannot be unpacked: {error}", machine.clock())
    live = [data for data in job.volumes if _has_data(machine, data.directory)]
    return job.without_data(saved, live, machine.clock()) or job.ended_by("", machine.clock())


def _has_file(archive: bytes) -> bool:
    with tarfile.open(fileobj=io.BytesIO(archive)) as members:
        return any(member.isfile() and member.size for member in members.getmembers())


def _has_data(machine: Machine, directory: str) -> bool:
    return any(entry.kind == "f" and entry.size for _, entry in machine.files.tree(directory))
