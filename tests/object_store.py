"""A real S3 store on loopback: SeaweedFS, with TLS from an authority of its own, and one user."""

from __future__ import annotations

import json
import shutil
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import botocore.session
import pytest
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

from tests.ports import free_port

needs_store = pytest.mark.skipif(shutil.which("weed") is None, reason="SeaweedFS is not installed: .ci/setup")

BUCKET, USER, SECRET = "vault", "keeper", "the-keepers-secret"
_PORTS = ("master.port", "volume.port", "filer.port", "s3.port")
_PATIENCE = 90


@dataclass(frozen=True, slots=True)
class ObjectStore:
    """`variables` are what a user sets; `client` looks at the store without the product."""

    variables: dict[str, str]
    client: Any

    def keys(self, folder: str) -> list[str]:
        listed = self.client.list_objects_v2(Bucket=BUCKET, Prefix=f"{folder}/")
        return sorted(entry["Key"] for entry in listed.get("Contents", ()))

    def read(self, key: str) -> bytes:
        return bytes(self.client.get_object(Bucket=BUCKET, Key=key)["Body"].read())

    def write(self, key: str, content: bytes) -> None:
        self.client.put_object(Bucket=BUCKET, Key=key, Body=content)

    def uploads(self) -> list[str]:
        """The keys of those that are neither complete nor aborted."""
        return [upload["Key"] for upload in self.client.list_multipart_uploads(Bucket=BUCKET).get("Uploads", ())]


@pytest.fixture(scope="module")
def store(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ObjectStore]:
    """Its variables are set for the tests, and for the programs that they start."""
    with store_running(tmp_path_factory.mktemp("store")) as running, pytest.MonkeyPatch.context() as patch:
        for name, value in running.variables.items():
            patch.setenv(name, value)
        yield running


@contextmanager
def store_running(directory: Path, address: str = "127.0.0.1", namespace: str = "") -> Iterator[ObjectStore]:
    """A store with an empty `BUCKET`; for real machines, at an address of a network namespace."""
    enter = ["ip", "netns", "exec", namespace] if namespace else []
    port = free_port()
    variables = {
        "AWS_ENDPOINT_URL": f"https://{address}:{port}",
        "AWS_CA_BUNDLE": str(directory / "store.crt"),
        "AWS_ACCESS_KEY_ID": USER,
        "AWS_SECRET_ACCESS_KEY": SECRET,
    }
    _configure(directory, address)
    with (
        (directory / "log").open("wb") as log,
        subprocess.Popen([*enter, *_command(address, port)], cwd=directory, stdout=log, stderr=log) as process,
    ):
        try:
            yield _with_bucket(ObjectStore(variables, _client(variables)), directory / "log")
        finally:
            process.kill()
    shutil.rmtree(directory / "data")


def _configure(directory: Path, address: str) -> None:
    (directory / "data").mkdir(parents=True)
    user = {"name": USER, "credentials": [{"accessKey": USER, "secretKey": SECRET}], "actions": ["Admin"]}
    (directory / "users.json").write_text(json.dumps({"identities": [user]}))
    request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=store"
    files = f"-addext subjectAltName=IP:{address} -keyout store.key -out store.crt"
    subprocess.run(["openssl", *request.split(), *files.split()], cwd=directory, capture_output=True, check=True)


def _command(address: str, port: int) -> list[str]:
    ports = [f"-{name}{kind}={free_port()}" for name in _PORTS for kind in ("", ".grpc")]
    store = ["-dir=data", "-volume.max=200", "-master.volumeSizeLimitMB=1024", "-master.telemetry=false"]
    s3 = ["-s3", "-s3.config=users.json", "-s3.cert.file=store.crt", "-s3.key.file=store.key", "-s3.port.iceberg=0"]
    return ["weed", "server", f"-ip={address}", f"-ip.bind={address}", *ports, *store, *s3, f"-s3.port.https={port}"]


def _client(variables: dict[str, str]) -> Any:
    config = Config(retries={"total_max_attempts": 1}, request_checksum_calculation="when_required", proxies={})
    url, authority = variables["AWS_ENDPOINT_URL"], variables["AWS_CA_BUNDLE"]
    login = {"aws_access_key_id": USER, "aws_secret_access_key": SECRET}
    session = botocore.session.get_session()
    return session.create_client("s3", "us-east-1", endpoint_url=url, verify=authority, config=config, **login)


def _with_bucket(store: ObjectStore, log: Path) -> ObjectStore:
    """Its parts start one after another; it is up once it has stored a file."""
    end = time.monotonic() + _PATIENCE
    while True:
        try:
            if not store.client.list_buckets()["Buckets"]:
                store.client.create_bucket(Bucket=BUCKET)
            store.write("first", bytes(100_000))
        except (BotoCoreError, ClientError) as error:
            assert time.monotonic() < end, f"{error}\n{log.read_text()[-2000:]}"
            time.sleep(0.2)
        else:
            return store


def backups_field(store: ObjectStore, folder: str, secrets: Path, passphrase: str) -> dict[str, Any]:
    """A document's `backups`, with a schedule that no test lives to see; its files are put in `secrets`."""
    contents = {"access_key_id": USER, "secret_access_key": SECRET, "passphrase": passphrase}
    secrets.mkdir(exist_ok=True)
    for name, content in contents.items():
        (secrets / name).write_text(content)
    authority = shutil.copy(store.variables["AWS_CA_BUNDLE"], secrets)
    month = (time.gmtime().tm_mon + 5) % 12 + 1
    place = {"bucket": folder, "endpoint": store.variables["AWS_ENDPOINT_URL"], "ca": str(authority)}
    return place | {name: {"file": str(secrets / name)} for name in contents} | {"schedule": f"0 3 1 {month} *"}
