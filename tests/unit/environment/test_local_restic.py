"""The operator's computer uses its own restic if that is new enough, and else a verified download."""

from __future__ import annotations

import os
import platform
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from core.environment.backups.scheduled import local_restic as module
from core.environment.backups.scheduled.local_restic import local_restic
from core.machines.artifacts import version_table
from core.providers.simulated.mirror import publish
from core.support.errors import Refusal

# The publishers are a folder that does not exist.
TABLE = replace(
    version_table(),
    sources={
        name: replace(source, url=source.url.replace("https://", "file://missing/missing/"))
        for name, source in version_table().sources.items()
    },
)


@pytest.fixture(autouse=True)
def mirror(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(module, "version_table", lambda: TABLE)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("GONDOLIER_CACHE", str(tmp_path / "cache"))
    monkeypatch.setenv("GONDOLIER_MIRROR", (tmp_path / "mirror").as_uri())
    return tmp_path / "mirror"


def install(folder: Path, version: str) -> str:
    (program := folder / "restic").write_text(f"#!/bin/sh\necho restic {version} compiled with go\n")
    program.chmod(0o755)
    return str(program)


def release_in(mirror: Path, artifact: str) -> Path:
    release = TABLE.release(*TABLE.independent(artifact), platform.machine())
    publish(mirror, [release])
    return Path(f"{mirror}/{release.mirror_path}")


def test_a_new_one_on_the_path_is_used(tmp_path: Path) -> None:
    assert install(tmp_path, "0.19.0-dev") == local_restic()


@pytest.mark.parametrize(("system", "artifact"), [("Linux", "restic"), ("Darwin", "restic-macos")])
async def test_in_place_of_an_old_one_it_is_downloaded_once(
    system: str, artifact: str, mirror: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(platform, "system", lambda: system)
    install(tmp_path, "0.14.0")
    release_in(mirror, artifact)
    program = local_restic()
    assert f"{artifact} 0.18.1".encode() in Path(program).read_bytes()
    assert os.access(program, os.X_OK)
    shutil.rmtree(mirror)
    assert local_restic() == program


def test_a_download_with_another_checksum_is_refused(mirror: Path) -> None:
    release_in(mirror, "restic-macos" if platform.system() == "Darwin" else "restic").write_bytes(b"something else")
    with pytest.raises(Refusal, match=r"read with restic: .*sha256 mismatch.*install restic 0\.18\.0 or newer"):
        local_restic()
