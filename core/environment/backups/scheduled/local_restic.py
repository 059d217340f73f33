"""The restic with which the operator's computer reads scheduled backups."""

from __future__ import annotations

import asyncio
import platform
import re
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor

from core.environment.artifacts import open_artifacts
from core.machines.artifacts import version_table
from core.machines.state import Binary
from core.model.schema.versions import version_order
from core.store.settings import read_settings
from core.support.errors import Refusal, Trouble

OLDEST = "0.18.0"
_ARTIFACTS = {"Linux": "restic", "Darwin": "restic-macos"}
_INSTALL = f"install restic {OLDEST} or newer on the PATH"


def local_restic(bundle: str | None = None) -> str:
    """The path of a restic that is new enough: the one on the PATH, or else a verified download in the cache.

    It needs no environment; a document's `bundle` is tried before the mirrors and the publisher. It blocks.

    Raises:
        Refusal: there is none, and none can be downloaded.
    """
    if (installed := shutil.which("restic")) and _is_new_enough(installed):
        return installed
    if (artifact := _ARTIFACTS.get(platform.system())) is None:
        raise Refusal(f"scheduled backups are read with restic, which {platform.system()} lacks", fix=_INSTALL)
    # A thread of its own, since the caller's may have an event loop.
    with ThreadPoolExecutor(1) as pool:
        return pool.submit(asyncio.run, _obtain(artifact, bundle)).result()


def _is_new_enough(program: str) -> bool:
    try:
        answer = subprocess.run([program, "version"], capture_output=True, encoding="utf-8", timeout=30, check=False)
    except (OSError, subprocess.TimeoutExpired):
        return False
    version = re.match(r"restic (\d+\.\d+\.\d+)", answer.stdout)
    return version is not None and version_order(version[1]) >= version_order(OLDEST)


async def _obtain(artifact: str, bundle: str | None) -> str:
    try:
        return await _download(artifact, bundle)
    except Trouble as trouble:
        if bundle:
            # It is for the machines, which may have another system or processor.
            return await _obtain(artifact, None)
        fix = f"{_INSTALL}, or {trouble.fix}" if trouble.fix else _INSTALL
        raise Refusal(f"scheduled backups are read with restic: {trouble.what}", fix=fix) from trouble


async def _download(artifact: str, bundle: str | None) -> str:
    artifacts = open_artifacts(read_settings(), version_table(), bundle)
    try:
        binary = Binary("restic", *artifacts.table.independent(artifact))
        (program,) = await artifacts.programs(binary, platform.machine())
    finally:
        await artifacts.close()
    return str(program.local)
