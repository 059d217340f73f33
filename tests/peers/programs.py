"""Installs the peers into the tests' cache: `python -m tests.peers.programs`. Keycloak needs Maven and Java 17."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from tests.mirror import debian, store

KEYCLOAK, SCHEMATHESIS = "26.5.6", "4.32.5"


def _folder(name: str, fill: Callable[[Path], object]) -> Path:
    folder = store.cache() / "peers" / name
    if not folder.exists():
        with store.exclusive(), store.new_folder(folder) as fresh:
            fill(fresh)
    return folder


def keycloak() -> Path:
    def fill(folder: Path) -> None:
        artifact = f"-Dartifact=org.keycloak:keycloak-quarkus-dist:{KEYCLOAK}:tar.gz"
        subprocess.run(
            ["mvn", "-q", "dependency:copy", artifact, f"-DoutputDirectory={folder}"], cwd=folder, check=True
        )
        (archive,) = folder.glob("*.tar.gz")
        subprocess.run(["tar", "-xzf", archive, "-C", folder, "--strip-components=1"], check=True)
        archive.unlink()

    return _folder(f"keycloak-{KEYCLOAK}", fill) / "bin/kc.sh"


def alertmanager() -> Path:
    """The root of Debian's package, which is not installed because that would start its service."""

    def fill(folder: Path) -> None:
        for archive in debian.download(["prometheus-alertmanager"]):
            subprocess.run(["dpkg-deb", "-x", archive, folder], check=True)

    return _folder("alertmanager", fill)


def schemathesis() -> Path:
    """A directory for PYTHONPATH; its dependencies stay out of the project's."""
    install = [sys.executable, "-m", "pip", "install", "-q", f"schemathesis=={SCHEMATHESIS}", "--target"]
    return _folder(f"schemathesis-{SCHEMATHESIS}", lambda folder: subprocess.run([*install, folder], check=True))


@contextmanager
def running(command: Sequence[object], log: Path, **variables: str) -> Iterator[subprocess.Popen[bytes]]:
    with (
        log.open("wb") as output,
        subprocess.Popen(list(map(str, command)), stdout=output, stderr=output, env=os.environ | variables) as process,
    ):
        try:
            yield process
        finally:
            process.terminate()


if __name__ == "__main__":
    for program in (keycloak, alertmanager, schemathesis):
        print(program())
