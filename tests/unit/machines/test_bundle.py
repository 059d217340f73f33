"""The file of a bundle: what is written is read, and nothing damaged is handed out."""

from __future__ import annotations

import hashlib
import random
from dataclasses import replace
from pathlib import Path
from zipfile import ZipFile

import pytest

from core.machines.artifacts import Artifacts, VersionTable
from core.machines.artifacts.table import ArtifactSource
from core.machines.bundle.archive import INDEX, Bundle, Index, program_member, write_bundle
from core.machines.bundle.repository import check_system
from core.support.errors import Refusal

PROGRAM = b"#!/bin/sh\n" + random.Random(1).randbytes(700_000)
MEMBER = program_member("publisher.invalid/1/amd64/tool")
TABLE = VersionTable({}, {"tool": ArtifactSource("https://publisher.invalid/{version}/{arch}/tool")})


@pytest.fixture
def file(tmp_path: Path) -> Path:
    (tmp_path / "tool").write_bytes(PROGRAM)
    with (tmp_path / "lab.bundle").open("wb") as stream:
        write_bundle(stream, Index("amd64", "debian 12"), {MEMBER: tmp_path / "tool"})
    return tmp_path / "lab.bundle"


def rewrite(file: Path, members: dict[str, bytes]) -> None:
    """Replace members, so that ZIP's own checksums are right."""
    with ZipFile(file) as archive:
        contents = {name: archive.read(name) for name in archive.namelist()} | members
    with ZipFile(file, "w") as archive:
        for name, content in contents.items():
            archive.writestr(name, content)


async def test_artifacts_come_from_the_bundle(file: Path, tmp_path: Path) -> None:
    artifacts = Artifacts(tmp_path / "cache", versions=TABLE, bundle=Bundle(file))
    assert (await artifacts.fetch("tool", "1", "amd64")).read_bytes() == PROGRAM
    with pytest.raises(Refusal, match=r"the bundle has no programs/publisher\.invalid/2/amd64/tool"):
        await artifacts.fetch("tool", "2", "amd64")


async def test_a_pin_of_the_settings_holds_for_a_bundle(file: Path, tmp_path: Path) -> None:
    table = replace(TABLE, pins={("tool", "1", "amd64"): hashlib.sha256(b"other").hexdigest()})
    with pytest.raises(Refusal, match="does not match its pin"):
        await Artifacts(tmp_path / "cache", versions=table, bundle=Bundle(file)).fetch("tool", "1", "amd64")


def test_a_changed_member_never_arrives_whole(file: Path) -> None:
    rewrite(file, {MEMBER: PROGRAM[:-1] + b"!"})
    arrived = bytearray()
    with pytest.raises(Refusal, match="does not match the SHA-256"):
        for piece in Bundle(file).chunks(MEMBER):
            arrived += piece
    assert len(arrived) < len(PROGRAM)


def test_a_file_that_changed_since_its_check_is_checked_again(file: Path, tmp_path: Path) -> None:
    Bundle(file).verify(tmp_path / "cache")
    rewrite(file, {MEMBER: b"short"})
    with pytest.raises(Refusal, match="damaged"):
        Bundle(file).verify(tmp_path / "cache")


@pytest.mark.parametrize("length", [0, 10, 300_000, -30])
def test_a_copy_that_was_cut_short_is_refused(file: Path, tmp_path: Path, length: int) -> None:
    file.write_bytes(file.read_bytes()[:length])
    with pytest.raises(Refusal, match="damaged, or not a bundle"):
        Bundle(file).verify(tmp_path)


def test_other_files_are_refused_with_the_cause(file: Path, tmp_path: Path) -> None:
    with pytest.raises(Refusal, match="cannot be read: No such file"):
        Bundle(tmp_path / "gone").verify(tmp_path)
    rewrite(file, {INDEX: b'{"arch": "amd64", "format": 2}'})
    with pytest.raises(Refusal, match="this Gondolier cannot read"):
        Bundle(file).verify(tmp_path)
    ZipFile(file, "w").close()
    with pytest.raises(Refusal, match="not a Gondolier bundle"):
        Bundle(file).verify(tmp_path)


def test_packages_are_for_one_system(file: Path) -> None:
    check_system(Bundle(file), "kube-1", "debian 12")
    with pytest.raises(Refusal, match=r"it has ubuntu 24\.04, and the bundle has packages of debian 12"):
        check_system(Bundle(file), "kube-1", "ubuntu 24.04")
