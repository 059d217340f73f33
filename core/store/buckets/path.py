"""A path in a bucket, "s3://BUCKET/KEY", which can be used wherever a backup's `Path` can."""

from __future__ import annotations

import io
import re
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import field
from pathlib import Path, PurePosixPath
from typing import Any, BinaryIO, Literal, cast

from core.store.buckets.client import StoreLogin, request
from core.store.buckets.streams import Download, Upload
from core.store.home import expand_path
from core.store.keys import open_private_file
from core.support.errors import NotFound, Refusal, Trouble
from core.support.lazy_dataclasses import dataclass

SCHEME = "s3://"
_BUCKET = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{1,254}")
_ABANDONED_SECONDS = 86400
_UPLOAD_RIGHTS = "allow s3:ListBucketMultipartUploads on the bucket, and s3:AbortMultipartUpload in the folder"


@dataclass(frozen=True, slots=True)
class BucketPath:
    """A file, or a folder, which exists as soon as its bucket does. Its methods block, and raise as `request` does."""

    bucket: str
    key: str = ""
    login: StoreLogin | None = field(default=None, repr=False, compare=False)

    def __str__(self) -> str:
        return f"{SCHEME}{self.bucket}/{self.key}".rstrip("/")

    def __truediv__(self, name: str) -> BucketPath:
        return BucketPath(self.bucket, f"{self._prefix}{name}", self.login)

    @property
    def name(self) -> str:
        return self.key.rpartition("/")[2]

    @property
    def suffix(self) -> str:
        return PurePosixPath(self.name).suffix

    @property
    def parent(self) -> BucketPath:
        return BucketPath(self.bucket, self.key.rpartition("/")[0], self.login)

    @property
    def _prefix(self) -> str:
        return f"{self.key}/" if self.key else ""

    def _request(self, operation: str, **parameters: object) -> Any:
        return request(self, operation, login=self.login, Bucket=self.bucket, **parameters)

    def absolute(self) -> BucketPath:
        return self

    def exists(self) -> bool:
        """Whether there is a file of this name."""
        try:
            return bool(self.key and self._request("head_object", Key=self.key))
        except NotFound:
            return False

    def is_dir(self) -> bool:
        self._request("list_objects_v2", Prefix=self._prefix, MaxKeys=1)
        return True

    def size(self) -> int:
        return int(self._request("head_object", Key=self.key)["ContentLength"])

    def files(self) -> Iterator[BucketPath]:
        """The files directly in this folder."""
        keys = (entry["Key"] for page in self._pages() for entry in page.get("Contents", ()))
        return (BucketPath(self.bucket, key, self.login) for key in keys if not key.endswith("/"))

    def folders(self) -> Iterator[BucketPath]:
        """The folders directly in this folder."""
        prefixes = (entry["Prefix"] for page in self._pages() for entry in page.get("CommonPrefixes", ()))
        return (BucketPath(self.bucket, prefix.rstrip("/"), self.login) for prefix in prefixes)

    def _pages(self) -> Iterator[Any]:
        following: dict[str, str] = {}
        while True:
            page = self._request("list_objects_v2", Prefix=self._prefix, Delimiter="/", **following)
            yield page
            if not page.get("IsTruncated"):
                return
            following = {"ContinuationToken": page["NextContinuationToken"]}

    def open(self, mode: Literal["rb"]) -> io.BufferedReader:
        return io.BufferedReader(Download(str(self), self.bucket, self.key, self.login))

    def unlink(self, missing_ok: bool = True) -> None:
        self._request("delete_object", Key=self.key)

    def abort_uploads(self, is_own: Callable[[str], object]) -> str:
        """Abort the multipart uploads that killed processes left in this folder, for names that `is_own` accepts.

        Returns a warning if that fails, else "": it takes rights that no backup needs.
        """
        try:
            self._abort_uploads(is_own)
        except Trouble as trouble:
            advice = f"; {_UPLOAD_RIGHTS}" if isinstance(trouble, Refusal) else ""
            return f"unfinished uploads in {self}, which a store may charge for, stay: {trouble.what}{advice}"
        return ""

    def _abort_uploads(self, is_own: Callable[[str], object]) -> None:
        answer = self._request("list_multipart_uploads", Prefix=self._prefix)
        for upload in answer.get("Uploads", ()):
            began = upload["Initiated"].timestamp() if "Initiated" in upload else 0
            if is_own(upload["Key"].removeprefix(self._prefix)) and time.time() - began > _ABANDONED_SECONDS:
                names = {name: upload[name] for name in ("Key", "UploadId")}
                self._request("abort_multipart_upload", **names)


Location = Path | BucketPath
"""A file or a directory, on this computer or in a bucket."""


def is_bucket(text: str) -> bool:
    return text.lower().startswith(SCHEME)


def location(text: str) -> Location:
    """Parse a local path or a bucket URL.

    Raises `Refusal` for a URL without a valid bucket; the message does not repeat the URL.
    """
    if not is_bucket(text):
        return Path(text)
    bucket, *folders = text[len(SCHEME) :].split("/")
    if not _BUCKET.fullmatch(bucket):
        fix = "write s3://BUCKET/FOLDER; the endpoint goes into AWS_ENDPOINT_URL, credentials into their own variables"
        raise Refusal("the URL does not begin with the name of a bucket", fix=fix)
    return BucketPath(bucket, "/".join(filter(None, folders)))


def expand_location(text: str) -> Location:
    """Like `location`, but a local path is expanded with `expand_path`."""
    return location(text) if is_bucket(text) else expand_path(text)


def require_new_file(file: Location) -> None:
    """Raises `Refusal` unless the path is that of a new file in an existing directory."""
    if file.exists():
        raise Refusal(f"{file} exists already", fix="name a new file")
    if not file.absolute().parent.is_dir():
        raise Refusal(f"there is no directory {file.parent}", fix="create it, or correct the path")


def files_in(directory: Location) -> list[Location]:
    """The files directly in a directory, by name."""
    files = directory.files() if isinstance(directory, BucketPath) else filter(Path.is_file, directory.iterdir())
    return sorted(files, key=lambda file: file.name)


def folders_in(directory: Location) -> list[Location]:
    """The directories directly in a directory, by name."""
    folders = directory.folders() if isinstance(directory, BucketPath) else filter(Path.is_dir, directory.iterdir())
    return sorted(folders, key=lambda folder: folder.name)


def is_directory(place: Location) -> bool:
    """Whether a location is a directory. In a bucket, every key that is not a file counts as one."""
    return not (isinstance(place, BucketPath) and place.exists()) and place.is_dir()


def size_of(file: Location) -> int:
    return file.size() if isinstance(file, BucketPath) else file.stat().st_size


@contextmanager
def new_file(file: Location) -> Iterator[BinaryIO]:
    """A file to write to, which appears when the block ends without an error. Raises `Trouble` if it cannot."""
    if isinstance(file, Path):
        with open_private_file(file) as local:
            yield local
        return
    upload = Upload(str(file), file.bucket, file.key, file.login)
    try:
        yield cast("BinaryIO", upload)
        upload.finish()
    except BaseException:
        upload.abort()
        raise
