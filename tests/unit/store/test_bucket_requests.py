"""What stores other than the tests' own demand of our requests."""

from __future__ import annotations

import io
from typing import Any

import pytest

from core.store.buckets import client, streams
from core.store.buckets.path import BucketPath, new_file
from core.support.errors import Trouble

FILE = BucketPath("vault", "file")
SMALL_PART = 16


@pytest.fixture
def requests(monkeypatch: pytest.MonkeyPatch) -> list[tuple[str, int, bytes]]:
    """The operation, part number and body of each request of an upload with small parts."""
    made = []

    def request(where: object, operation: str, **parameters: Any) -> dict[str, str]:
        made.append((operation, parameters.get("PartNumber", 0), parameters.get("Body", io.BytesIO()).read()))
        return {"UploadId": "1", "ETag": "1"}

    monkeypatch.setattr(streams, "request", request)
    monkeypatch.setattr(streams, "PART", SMALL_PART)
    return made


def test_all_parts_but_the_last_have_one_size(requests: list[tuple[str, int, bytes]]) -> None:
    pieces = [str(number).encode() * (number % 13) for number in range(6000)]
    with new_file(FILE) as writing:
        writing.writelines(pieces)
    parts = [body for operation, _, body in sorted(requests) if operation == "upload_part"]
    assert len(parts) > 8000 and {len(part) for part in parts[:-1]} == {SMALL_PART}
    assert b"".join(parts) == b"".join(pieces)


def test_the_parts_of_a_store_hold_hundreds_of_gigabytes() -> None:
    assert streams.PART * 10_000 > 600e9


def test_a_file_with_too_many_parts_is_given_up(requests: list[tuple[str, int, bytes]]) -> None:
    with new_file(FILE) as writing:
        writing.write(bytes(10_000 * SMALL_PART))
    with pytest.raises(Trouble, match="cannot be larger than"), new_file(FILE) as writing:
        writing.write(bytes(10_000 * SMALL_PART + 1))
    assert max(number for _, number, _ in requests) == 10_000 and requests[-1][0] == "abort_multipart_upload"


@pytest.mark.parametrize(
    ("variables", "region"),
    [
        ({"AWS_DEFAULT_REGION": "nbg1"}, "nbg1"),
        ({"AWS_REGION": "fsn1"}, "fsn1"),
        ({"AWS_REGION": "fsn1", "AWS_DEFAULT_REGION": "nbg1"}, "fsn1"),
    ],
)
def test_requests_are_signed_for_the_region_of_the_aws_command_line(
    variables: dict[str, str], region: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("AWS_REGION", "AWS_DEFAULT_REGION", "AWS_PROFILE"):
        monkeypatch.delenv(name, raising=False)
    login = {"AWS_ACCESS_KEY_ID": "keeper", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_CONFIG_FILE": "/dev/null"}
    for name, value in (login | variables).items():
        monkeypatch.setenv(name, value)
    # Signing a URL sends nothing.
    signed = client.request(FILE, "generate_presigned_post", Bucket=FILE.bucket, Key=FILE.key)
    assert f"/{region}/s3/" in signed["fields"]["x-amz-credential"]
