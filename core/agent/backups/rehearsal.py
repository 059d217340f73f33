"""Scheduled rehearsals: each application of this machine starts on a copy of its volumes from the newest backup."""

from __future__ import annotations

import json
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, suppress
from dataclasses import replace
from pathlib import Path
from typing import IO, Any

from core.agent.backups.parts import backup_at, backup_times
from core.agent.backups.restic import Restic
from core.agent.backups.settings import BackupSettings
from core.agent.main import PATH, command_for
from core.agent.rehearsals.jobs import (
    END_OF_ARCHIVE,
    SIGN_OF_LIFE,
    Data,
    Job,
    Obstacle,
    Question,
    Survey,
    explain,
    frame,
    job_command,
    opening,
    read_results,
)
from core.agent.rehearsals.result import Rehearsal
from core.agent.rehearsals.survey import survey

OpenArchive = Callable[[Data], AbstractContextManager[IO[bytes]]]

_CHUNK, _PAUSE = 1 << 20, 0.5


class Stage:
    """What a rehearsal does on this machine; the simulator has its own."""

    def has_directory(self, path: str) -> bool:
        return Path(path).is_dir()

    def survey(self, question: Question) -> Survey:
        return survey(question)

    def run(self, job: Job, open_archive: OpenArchive) -> list[Rehearsal]:
        """The job ends when this process does."""
        try:
            return read_results(_converse(job_command(command_for(PATH)), _input(job, open_archive)))
        except OSError as error:
            return job.ended_by(str(error), time.time())

    def log(self, text: str) -> None:
        print(text, flush=True)


def rehearse_newest(settings: BackupSettings, restic: Restic, stage: Stage | None = None) -> list[Rehearsal]:
    """A result for each application; none before the first backup. Raises `OSError` if they cannot be listed.

    The last lines of failed applications go to the journal, since more people may read a status than logs.
    """
    stage = stage or Stage()
    results = _rehearse_newest(settings, restic, stage)
    for result in results:
        stage.log(f"rehearsal of {result.application}: {result.problem or 'started'}\n{result.log}".strip())
    return [replace(result, log="") for result in results]


def _rehearse_newest(settings: BackupSettings, restic: Restic, stage: Stage) -> list[Rehearsal]:
    parts = [part for part in restic.parts() if part.identity == settings.identity]
    own = [part for part in backup_at(parts, max(backup_times(parts), default=0)) if part.machine == settings.machine]
    saved = {
        Data(volume.kind, volume.name, volume.directory, volume.size): (part, volume)
        for part in own
        for volume in part.volumes
        if stage.has_directory(volume.directory)
    }
    if not saved:
        return []
    unsaved = sorted(set(settings.host_paths.values()) - {data.directory for data in saved})
    newest = max(part.time for part in own)
    surveyed = stage.survey(Question(newest, settings.machine, tuple(saved), tuple(unsaved), settings.applications))
    jobs = (replace(job, backup=min(saved[data][0].time for data in job.volumes)) for job in surveyed.jobs)
    tried = [result for job in jobs for result in stage.run(job, lambda data: restic.open_archive(*saved[data]))]
    return [*tried, *surveyed.results]


def _input(job: Job, open_archive: OpenArchive) -> Iterator[bytes]:
    yield opening(job)
    for data in job.volumes:
        with open_archive(data) as archive:
            while chunk := archive.read(_CHUNK):
                yield frame(chunk)
        yield END_OF_ARCHIVE
    while True:
        yield SIGN_OF_LIFE
        time.sleep(_PAUSE)


def _converse(command: str, chunks: Iterable[bytes]) -> Any:
    """Feed a command until it ends, and return its JSON."""
    with tempfile.TemporaryFile() as output, tempfile.TemporaryFile() as errors:
        pipe = subprocess.PIPE
        with subprocess.Popen(["sh", "-c", command], stdin=pipe, stdout=output, stderr=errors, bufsize=0) as process:
            assert process.stdin is not None
            # The command ends when it has its results, also before it has read all.
            with suppress(BrokenPipeError):
                process.stdin.writelines(chunks)
        output.seek(0)
        errors.seek(0)
        if process.returncode:
            raise Obstacle(explain(process.returncode, errors.read().decode(errors="replace")))
        return json.load(output)
