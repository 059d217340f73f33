"""Runs a command in a process that is forked from one with the product imported, and so starts within milliseconds."""

from __future__ import annotations

import multiprocessing
import os
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

PATIENCE = 180.0
"""The timeout of a command in seconds."""

PROCESSES = multiprocessing.get_context("forkserver")
PROCESSES.set_forkserver_preload(["tests.simulator.preloaded"])


def run_forked(
    words: Sequence[str],
    environ: Mapping[str, str],
    stdout: Path,
    stderr: Path,
    prepare: Callable[[], None] | None = None,
) -> int:
    """Run a command without a terminal, after `prepare` in its process; the two files may be the same."""
    process = PROCESSES.Process(target=_command, args=(list(words), dict(environ), (stdout, stderr), prepare))
    for file in (stdout, stderr):
        file.write_bytes(b"")
    process.start()
    try:
        process.join(PATIENCE)
        assert process.exitcode is not None, (
            f"{' '.join(words)} does not end:\n{stdout.read_text()}{stderr.read_text()}"
        )
        return process.exitcode
    finally:
        process.kill()


def _command(
    words: list[str], environ: dict[str, str], outputs: Sequence[Path], prepare: Callable[[], None] | None
) -> None:
    from core.cli.main import main

    os.environ.clear()
    os.environ.update(environ)
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    for number, path in enumerate(outputs, start=1):
        os.dup2(os.open(path, os.O_WRONLY | os.O_APPEND), number)
    if prepare is not None:
        prepare()
    main(words, prog_name="gondolier")
