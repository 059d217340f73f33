"""Files in a bucket are written whole or not at all, in bounded memory, and each mistake in the settings is named."""

from __future__ import annotations

import hashlib
import random
import tracemalloc

import pytest

from core.store.buckets import path
from core.store.buckets.path import BucketPath, files_in, is_directory, location, new_file, size_of
from core.store.buckets.streams import PART
from core.support.errors import NotFound, Refusal, Trouble
from tests.object_store import BUCKET, SECRET, ObjectStore, needs_store
from tests.ports import free_port

pytestmark = [needs_store, pytest.mark.usefixtures("store")]

ROOT = BucketPath(BUCKET)


@pytest.mark.parametrize("size", [4, PART, PART + 1, 2 * PART, 2 * PART + 5])
def test_a_file_whose_beginning_is_written_last_is_read_from_anywhere(store: ObjectStore, size: int) -> None:
    content, file = random.Random(size).randbytes(size), ROOT / "sizes" / f"größe {size}+%20"
    with new_file(file) as writing:
        writing.write(b"????" + content[4:])
        writing.seek(0)
        writing.write(content[:4])
    assert store.read(file.key) == content and size_of(file) == size
    with file.open("rb") as reading:
        for start in (size - 3, 0, size // 2):
            reading.seek(start)
            assert reading.read(PART + 7) == content[start : start + PART + 7]


def test_memory_does_not_grow_with_the_file() -> None:
    file, piece = ROOT / "large", bytes(1 << 20)
    assert not file.exists()
    tracemalloc.start()
    with new_file(file) as writing:
        for _ in range(5 * PART // len(piece)):
            writing.write(piece)
    with file.open("rb") as reading:
        hashlib.file_digest(reading, "md5")
    _, peak = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert peak < 3 * PART


def test_a_failed_write_leaves_the_former_file_and_no_parts(store: ObjectStore) -> None:
    store.write("failed/file", b"former")
    with pytest.raises(ZeroDivisionError), new_file(ROOT / "failed" / "file") as writing:
        writing.write(bytes(3 * PART))
        assert store.uploads() == ["failed/file"]
        raise ZeroDivisionError
    assert (store.read("failed/file"), store.uploads()) == (b"former", [])


def test_only_own_abandoned_uploads_are_ended(store: ObjectStore, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("ours", "theirs"):
        store.client.create_multipart_upload(Bucket=BUCKET, Key=f"killed/{name}")
    monkeypatch.setattr(path, "_ABANDONED_SECONDS", -60)
    assert not (ROOT / "killed").abort_uploads("ours".__eq__)
    assert store.uploads() == ["killed/theirs"]
    (ROOT / "killed").abort_uploads(bool)


def test_a_folder_lists_only_its_own_files_however_many(store: ObjectStore) -> None:
    names = [f"{number:04}" for number in range(1003)]
    for key in (*(f"many/{name}" for name in names), "many/below/file", "many-more/file"):
        store.write(key, b"")
    folder = location(f"S3://{BUCKET}//many/")
    assert [file.name for file in files_in(folder)] == names
    assert is_directory(folder) and is_directory(ROOT / "new") and not is_directory(folder / "0001")


def test_a_file_that_is_replaced_while_it_is_read_is_not_mixed(store: ObjectStore) -> None:
    store.write("replaced", bytes(PART))
    with (ROOT / "replaced").open("rb") as reading, pytest.raises(Trouble, match="replaced while it was read"):
        reading.read(1)
        store.write("replaced", b"1" * PART)
        reading.read()


@pytest.mark.parametrize(
    ("variables", "message"),
    [
        ({"AWS_SECRET_ACCESS_KEY": "wrong"}, "denies access"),
        ({"AWS_SECRET_ACCESS_KEY": "", "AWS_ACCESS_KEY_ID": ""}, "no credentials"),
        ({"AWS_CA_BUNDLE": "/etc/ssl/certs/ca-certificates.crt"}, "AWS_CA_BUNDLE"),
        ({"AWS_ENDPOINT_URL": f"https://127.0.0.1:{free_port()}"}, "AWS_ENDPOINT_URL"),
        ({"AWS_ENDPOINT_URL": "127.0.0.1"}, "cannot be used"),
        ({"https_proxy": f"http://127.0.0.1:{free_port()}", "no_proxy": "", "AWS_DEFAULT_REGION": "x"}, "NO_PROXY"),
        ({"AWS_PROFILE": "nobody"}, "nobody"),
    ],
)
def test_a_wrong_setting_is_named(variables: dict[str, str], message: str, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in (variables | {"AWS_MAX_ATTEMPTS": "1", "AWS_SHARED_CREDENTIALS_FILE": "/dev/null"}).items():
        monkeypatch.setenv(name, value)
    with pytest.raises(Trouble, match=message) as raised:
        files_in(ROOT)
    assert SECRET not in str(raised.value)


def test_a_network_in_no_proxy_counts(monkeypatch: pytest.MonkeyPatch) -> None:
    proxy = {"https_proxy": f"http://127.0.0.1:{free_port()}", "no_proxy": "127.0.0.0/8", "AWS_DEFAULT_REGION": "y"}
    for name, value in proxy.items():
        monkeypatch.setenv(name, value)
    assert (ROOT / "first").exists()


def test_what_is_missing_is_named() -> None:
    with pytest.raises(Refusal, match="no such bucket"):
        is_directory(location("s3://nothing/folder"))
    with pytest.raises(NotFound, match="no such file"):
        (ROOT / "nothing").open("rb")
    with pytest.raises(Refusal, match="name of a bucket") as raised:
        location(f"s3://keeper:{SECRET}@host/bucket")
    assert SECRET not in str(raised.value)
