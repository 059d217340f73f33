"""The file of exports and backups: every format opens, and only as it was written."""

from __future__ import annotations

import hashlib
import io
import random
import resource
import tracemalloc
from collections.abc import Callable
from pathlib import Path

import pytest

from core.environment.backups.importing import UnlockedExport
from core.store import sealed
from core.store.export_file import Label, new_archive, read_header, unlock, verify_checksum
from core.store.sealed import CHUNK, Sealer, Unsealer, read_key
from core.store.store import Store
from core.support.errors import Refusal, Trouble

SAMPLES = Path(__file__).parent / "exports"
COMPOSED, DECOMPOSED = "gr\u00fcn", "gru\u0308n"
LABEL = Label("lab", "1", 86400.0, ("alpha",), 2)
SEALED_CHUNK = CHUNK + 16


@pytest.fixture
def quickly(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sealed, "_WORK", 2)


@pytest.fixture
def file(tmp_path: Path, quickly: None) -> Path:
    with new_archive(tmp_path / "file", LABEL, "open sesame") as archive:
        archive.writestr("data", random.Random(1).randbytes(4 * CHUNK))
    return tmp_path / "file"


@pytest.mark.parametrize(
    ("sample", "passphrase"),
    [
        ("format-1", DECOMPOSED),
        ("format-1-decomposed", DECOMPOSED),
        ("format-1-decomposed", COMPOSED),
        ("format-2", COMPOSED),
    ],
)
def test_a_stored_file_opens_however_its_passphrase_is_spelled(sample: str, passphrase: str, tmp_path: Path) -> None:
    """`format-1` was sealed with the composed passphrase, the others with the decomposed one."""
    with Store(tmp_path) as store:
        UnlockedExport(verify_checksum(SAMPLES / f"{sample}.backup"), passphrase).import_into(store)
        assert [machine.name for machine in store.machines.list("lab")] == ["kube-1"]
    assert (tmp_path / "keys/lab/clusters/alpha/ca.key").read_bytes() == b"the authority's key"
    assert [path.name for path in (tmp_path / "snapshots/lab").iterdir()] == ["alpha-20260102T030405Z-77.db.gz"]


@pytest.mark.usefixtures("quickly")
@pytest.mark.parametrize("size", [0, 1, CHUNK - 1, CHUNK, CHUNK + 1, 3 * CHUNK])
def test_a_stream_of_any_size_is_read_from_any_place(size: int) -> None:
    content, stream = random.Random(size).randbytes(size), io.BytesIO()
    sealer = Sealer(stream.write, "word", b"label")
    sealer.write(content[:7])
    sealer.write(content[7:])
    sealer.finish()
    stream.seek(0)
    clear = Unsealer(stream, read_key(stream, "word", b"label"))
    assert clear.readall() == content
    clear.seek(size // 2)
    assert clear.readall() == content[size // 2 :]


def test_the_label_needs_no_passphrase_and_the_content_does(file: Path) -> None:
    assert read_header(file).label == LABEL
    assert b"data" not in file.read_bytes()
    with pytest.raises(Refusal, match="the passphrase is wrong"):
        unlock(verify_checksum(file), "open barley")


@pytest.mark.parametrize("time", [b"864e100", b"86400.:", b'"86400"'])
def test_a_label_that_makes_no_sense_is_damage(file: Path, time: bytes) -> None:
    file.write_bytes(file.read_bytes().replace(b"86400.0", time))
    with pytest.raises(Refusal, match="its label cannot be read"):
        read_header(file)


CHANGES: dict[str, Callable[[bytes, list[bytes]], list[bytes]]] = {
    "reordered": lambda head, chunks: [head, chunks[0], chunks[2], chunks[1], *chunks[3:]],
    "cut off after a chunk": lambda head, chunks: [head, *chunks[:-1]],
    "without a chunk": lambda head, chunks: [head, chunks[0], *chunks[2:]],
    "without any chunk": lambda head, chunks: [head],
    "extended": lambda head, chunks: [head, *chunks, b"more"],
    "overwritten": lambda head, chunks: [head, chunks[0], bytes(SEALED_CHUNK), *chunks[2:]],
    "labelled anew": lambda head, chunks: [head.replace(b'"lab"', b'"web"'), *chunks],
}


@pytest.mark.parametrize("change", CHANGES)
def test_a_changed_file_is_damaged_even_with_a_fitting_checksum(file: Path, change: str) -> None:
    rest = file.read_bytes().partition(b"\n")[2]
    start = rest.index(b"\n") + 1 + 32
    chunks = [rest[at : at + SEALED_CHUNK] for at in range(start, len(rest), SEALED_CHUNK)]
    changed = b"".join(CHANGES[change](rest[:start], chunks))
    file.write_bytes(f"gondolier-export 3 {len(changed)} {hashlib.sha256(changed).hexdigest()}\n".encode() + changed)
    with pytest.raises(Refusal, match="the file is damaged: chunk"):
        unlock(verify_checksum(file), "open sesame")


@pytest.mark.usefixtures("quickly")
def test_nothing_is_left_of_a_file_that_was_not_finished(tmp_path: Path) -> None:
    (tmp_path / "backups").mkdir()
    with pytest.raises(KeyboardInterrupt), new_archive(tmp_path / "backups/file", LABEL, "word"):
        raise KeyboardInterrupt
    assert list((tmp_path / "backups").iterdir()) == []


@pytest.mark.usefixtures("quickly")
def test_a_disk_that_takes_no_more_is_told_and_gets_its_space_back(tmp_path: Path) -> None:
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    (tmp_path / "backups").mkdir()
    resource.setrlimit(resource.RLIMIT_FSIZE, (2 * CHUNK, limits[1]))
    try:
        with (
            pytest.raises(Trouble, match="backups/file: the file cannot be written: File too large"),
            new_archive(tmp_path / "backups/file", LABEL, "word") as archive,
        ):
            archive.writestr("data", random.Random(1).randbytes(8 * CHUNK))
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    assert list((tmp_path / "backups").iterdir()) == []


@pytest.mark.usefixtures("quickly")
def test_memory_does_not_grow_with_the_content(tmp_path: Path) -> None:
    piece, pieces = bytes(CHUNK), 512
    tracemalloc.start()
    try:
        with new_archive(tmp_path / "file", LABEL, "word") as archive, archive.open("data", "w") as member:
            for _ in range(pieces):
                member.write(piece)
        with unlock(verify_checksum(tmp_path / "file"), "word")() as archive, archive.open("data") as member:
            assert sum(map(len, iter(lambda: member.read(CHUNK), b""))) == pieces * CHUNK
        assert tracemalloc.get_traced_memory()[1] < pieces * CHUNK / 8
    finally:
        tracemalloc.stop()
