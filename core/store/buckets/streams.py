"""Reads and writes a file of a bucket piece by piece, in bounded memory and without a copy on disk."""

from __future__ import annotations

import base64
import hashlib
import io
import os
from contextlib import suppress
from typing import Any

from core.agent.common.quantities import size_text
from core.store.buckets.client import StoreLogin, request, translating
from core.store.sealed import RandomAccess
from core.support.errors import Trouble

PART = 64 << 20
"""The size of every part of an upload but the last; two of them are in memory.

R2 demands equal parts (developers.cloudflare.com, "Multipart upload"), and a backup's size is not known in advance.
"""
_MOST_PARTS = 10_000
"""See docs.aws.amazon.com, "Amazon S3 multipart upload limits"."""
_LARGEST_RANGE = 8 << 20
_FIRST_RANGE = 1 << 17
_READ_ATTEMPTS = 3


class Download(RandomAccess):
    """A file that is read in any order; while that is sequential, each request fetches twice as much as the last."""

    def __init__(self, url: str, bucket: str, key: str, login: StoreLogin | None = None) -> None:
        head = request(url, "head_object", login=login, Bucket=bucket, Key=key)
        self._url = url
        self._object: dict[str, Any] = {"login": login, "Bucket": bucket, "Key": key, "IfMatch": head["ETag"]}
        self._size: int = head["ContentLength"]
        self._position, self._start, self._range = 0, 0, b""

    def readinto(self, buffer: Any) -> int:
        if self._position >= self._size:
            return 0
        if not 0 <= self._position - self._start < len(self._range):
            is_sequential = self._position == self._start + len(self._range)
            length = min(max(2 * len(self._range) * is_sequential, _FIRST_RANGE), _LARGEST_RANGE)
            self._start, self._range = self._position, self._fetch(min(length, self._size - self._position))
        piece = memoryview(self._range)[self._position - self._start :][: len(buffer)]
        buffer[: len(piece)] = piece
        self._position += len(piece)
        return len(piece)

    def _fetch(self, length: int, attempts: int = _READ_ATTEMPTS) -> bytes:
        """Read bytes from the current position, with retries.

        botocore retries a request, but not the reading of its body.
        """
        answer = request(
            self._url, "get_object", Range=f"bytes={self._position}-{self._position + length - 1}", **self._object
        )
        try:
            with translating(self._url):
                return bytes(answer["Body"].read())
        except Trouble:
            if attempts == 1:
                raise
        return self._fetch(length, attempts - 1)


class Upload(io.RawIOBase):
    """A new file, which appears with `finish`. Its first part is sent last, so its beginning can be written again."""

    def __init__(self, url: str, bucket: str, key: str, login: StoreLogin | None = None) -> None:
        self._url = url
        self._object: dict[str, Any] = {"login": login, "Bucket": bucket, "Key": key}
        self._first, self._pending = io.BytesIO(), io.BytesIO()
        self._position, self._size = 0, 0
        self._tags: dict[int, str] = {}

    def writable(self) -> bool:
        return True

    def seek(self, offset: int, whence: int = os.SEEK_SET) -> int:
        self._position = offset + (0, self._position, self._size)[whence]
        return self._position

    def write(self, content: Any) -> int:
        view, start = memoryview(content), self._position
        early, late = view[: max(0, PART - start)], view[max(0, PART - start) :]
        assert not late or start == self._size, "only the first part can be written again"
        if early:
            self._first.seek(start)
            self._first.write(early)
        self._append(late)
        self._position += len(view)
        self._size = max(self._size, self._position)
        return len(view)

    def _append(self, content: memoryview) -> None:
        while content:
            content = content[self._pending.write(content[: PART - self._pending.tell()]) :]
            if self._pending.tell() == PART:
                self._send(len(self._tags) + 2, self._pending)
                self._pending = io.BytesIO()

    def finish(self) -> None:
        if self._size <= PART:
            request(self._url, "put_object", **self._object, **_body(self._first))
            return
        if self._pending.tell():
            self._send(len(self._tags) + 2, self._pending)
        self._send(1, self._first)
        parts = [{"PartNumber": number, "ETag": tag} for number, tag in sorted(self._tags.items())]
        request(self._url, "complete_multipart_upload", **self._object, MultipartUpload={"Parts": parts})

    def abort(self) -> None:
        """Abort the multipart upload, whose parts are billed until then.

        A failure is ignored, because the error that caused the abort says more.
        """
        if "UploadId" in self._object:
            with suppress(Trouble):
                request(self._url, "abort_multipart_upload", **self._object)

    def _send(self, number: int, content: io.BytesIO) -> None:
        if number > _MOST_PARTS:
            message = f"a file in a bucket cannot be larger than {size_text(_MOST_PARTS * PART)}"
            raise Trouble(message, where=self._url, fix="write it to a directory")
        if "UploadId" not in self._object:
            self._object["UploadId"] = request(self._url, "create_multipart_upload", **self._object)["UploadId"]
        answer = request(self._url, "upload_part", **self._object, PartNumber=number, **_body(content))
        self._tags[number] = answer["ETag"]


def _body(content: io.BytesIO) -> dict[str, Any]:
    """The request arguments for this content, without a copy of it, and with its MD5, which every store checks."""
    with content.getbuffer() as view:
        digest = hashlib.md5(view, usedforsecurity=False).digest()
    content.seek(0)
    return {"Body": content, "ContentMD5": base64.b64encode(digest).decode()}
