"""A volume is unpacked into a folder with its links, and nothing of it lands anywhere else."""

from __future__ import annotations

import io
import tarfile
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest

from core.environment.backups.volume_index import Volume
from core.environment.backups.volumes.extracting import extract_volume
from core.support.errors import Refusal, Trouble

Member = tuple[str, bytes, str]
"""A name, a kind, and the content of a file or the target of a link."""

VOLUME = Volume("volume", "box", "data", "box", "/var/lib/docker/volumes/data/_data")
FILE: Member = ("./f", tarfile.REGTYPE, "text")


def archive_of(*members: Member) -> bytes:
    with tarfile.open(fileobj=(stream := io.BytesIO()), mode="w") as archive:
        for name, kind, text in ((".", tarfile.DIRTYPE, ""), *members):
            member = tarfile.TarInfo(name)
            member.type, member.mode, member.uid = kind, 0o4000, 4711
            member.size, member.linkname = (len(text), "") if kind == tarfile.REGTYPE else (0, text)
            archive.addfile(member, io.BytesIO(text.encode()))
    return stream.getvalue()


def extract(content: bytes, folder: Path, size: int = 0) -> str:
    stream = SimpleNamespace(read=io.BytesIO(content).read)
    backup = SimpleNamespace(member=lambda name: nullcontext(stream), size_of=lambda name: size)
    return extract_volume(backup, VOLUME, folder)


def test_files_are_the_users_own_and_links_stay_what_they_were(tmp_path: Path) -> None:
    links = ("./hard", tarfile.LNKTYPE, "./f"), ("./soft", tarfile.SYMTYPE, "/far"), ("./b", tarfile.LNKTYPE, "./soft")
    message = extract(archive_of(FILE, *links, ("./pipe", tarfile.FIFOTYPE, "")), folder := tmp_path / "new")
    assert message == f"volume box/data is in {folder}, without 1 special file"
    assert sorted(path.name for path in folder.iterdir()) == ["b", "f", "hard", "soft"]
    assert ((folder / "hard").read_text(), {str((folder / name).readlink()) for name in ("b", "soft")}) == (
        "text",
        {"/far"},
    )
    modes = [path.stat().st_mode & 0o7777 for path in (folder, folder / "f")]
    assert (modes, (folder / "f").stat().st_uid) == ([0o700, 0o600], tmp_path.stat().st_uid)


@pytest.mark.parametrize(
    "members",
    [
        [("../../out", tarfile.REGTYPE, "x")],
        [("../../out", tarfile.SYMTYPE, "x")],
        [("up", tarfile.SYMTYPE, "../.."), ("up/out", tarfile.SYMTYPE, "x")],
        [("up", tarfile.SYMTYPE, "../.."), ("up/out", tarfile.REGTYPE, "x")],
        [("hard", tarfile.LNKTYPE, "../../beside")],
    ],
    ids=["a file above", "a link above", "a link through a link", "a file through a link", "a hard link"],
)
def test_a_path_that_leads_out_leaves_nothing(tmp_path: Path, members: list[Member]) -> None:
    (tmp_path / "beside").write_text("others'")
    with pytest.raises(Trouble, match="cannot be unpacked"):
        extract(archive_of(FILE, *members), tmp_path / "new")
    assert [path.name for path in tmp_path.iterdir()] == ["beside"]


def test_an_empty_folder_stays_empty_after_a_damaged_archive(tmp_path: Path) -> None:
    with pytest.raises(Trouble, match="cannot be unpacked"):
        extract(archive_of(FILE)[:1026], tmp_path)
    assert not any(tmp_path.iterdir())


def test_only_what_a_killed_attempt_has_left_is_replaced(tmp_path: Path) -> None:
    (tmp_path / ".gondolier-incomplete" / "half").mkdir(parents=True)
    extract(archive_of(FILE), tmp_path)
    assert [path.name for path in tmp_path.iterdir()] == ["f"]
    for folder, size, text in (
        (".", 0, "no empty"),
        ("f", 0, "no empty"),
        ("a/b", 0, "no dir"),
        ("a", 1 << 60, "free"),
    ):
        with pytest.raises(Refusal, match=text):
            extract(archive_of(FILE), tmp_path / folder, size)
