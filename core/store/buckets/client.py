"""Requests to an S3 store, with a `StoreLogin` or else with botocore's settings: `AWS_*` variables and `~/.aws`."""

from __future__ import annotations

import os
import tempfile
import time
import weakref
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import field
from functools import lru_cache, partial
from pathlib import Path
from typing import Any

from core.support.errors import NotFound, Refusal, Trouble
from core.support.lazy_dataclasses import dataclass
from core.support.scratch import scratch_directory

_CLIENT_SECONDS = 300
"""The seconds after which a long-running process reads the configuration again."""
_FALLBACK = "us-east-1"
_CREDENTIALS = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or a profile in ~/.aws/credentials"
_ENDPOINT = "check AWS_ENDPOINT_URL, or `endpoint_url` in ~/.aws/config"
_DENIALS = ("403", "AccessDenied", "InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken")


@dataclass(frozen=True, slots=True)
class StoreLogin:
    """All that a request needs. `ca` is PEM; without it, the usual authorities are trusted."""

    endpoint: str
    region: str
    ca: str = field(repr=False)
    access_key_id: str = field(repr=False)
    secret_access_key: str = field(repr=False)
    token: str = field(default="", repr=False)


def request(where: object, operation: str, login: StoreLogin | None = None, **parameters: object) -> Any:
    """The answer to one of botocore's operations on the place `where`.

    Raises:
        NotFound: there is no such file.
        Refusal: the bucket or the credentials are wrong.
        Trouble: the store fails, or does not answer.
    """
    with translating(where, login):
        return getattr(_client_of(login) if login else _configured()[1], operation)(**parameters)


def configured_login(where: object) -> StoreLogin:
    """The login that botocore's settings amount to, for another program. Raises as `request` does."""
    from botocore.exceptions import NoCredentialsError

    with translating(where):
        session, client = _configured()
        if (credentials := session.get_credentials()) is None:
            raise NoCredentialsError
        key, bundle = credentials.get_frozen_credentials(), session.get_config_variable("ca_bundle")
    try:
        authority = Path(bundle).read_text(encoding="utf-8", errors="replace") if bundle else ""
    except OSError as error:
        raise Refusal(f"the store's authority cannot be read: {error.strerror}", where=bundle) from error
    store = client.meta
    return StoreLogin(store.endpoint_url, store.region_name, authority, key.access_key, key.secret_key, key.token or "")


@lru_cache(maxsize=8)
def demanded_region(bucket: str, prefix: str, login: StoreLogin) -> str:
    """The region that the store names when it rejects the login's; "" if it does not. Raises as `request` does.

    botocore would correct the region unnoticed (`S3RegionRedirectorv2`), and restic corrects none that it was given
    (minio-go, api.go). Some stores name a region of their own in every answer, so only a rejection counts.
    """

    def stop_at_rejection(response: Any, **_: object) -> None:
        if response and response[0].status_code in (301, 400):
            answer, parsed = response
            region = answer.headers.get("x-amz-bucket-region") or parsed.get("Error", {}).get("Region")
            if region and region != (login.region or _FALLBACK):
                raise _OtherRegion(region)

    with translating(f"s3://{bucket}", login):
        client = _client_of.__wrapped__(login)
        client.meta.events.register_first("needs-retry.s3", stop_at_rejection)
        try:
            client.list_objects_v2(Bucket=bucket, Prefix=prefix, MaxKeys=1)
        except _OtherRegion as other:
            return str(other)
    return ""


class _OtherRegion(Exception):
    """Ends a request before botocore repeats it in the region that is its text."""


def _configured() -> tuple[Any, Any]:
    settings = tuple(sorted((name, value) for name, value in os.environ.items() if name.startswith("AWS_")))
    return _session_and_client(settings, int(time.time() / _CLIENT_SECONDS))


@lru_cache(maxsize=1)
def _session_and_client(settings: tuple[tuple[str, str], ...], period: int) -> tuple[Any, Any]:
    import botocore.session

    session = botocore.session.get_session()
    if dict(settings).get("AWS_EC2_METADATA_DISABLED", "").lower() != "false":
        # Outside EC2, the address of the instance metadata service belongs to another cloud, or to nobody.
        session.get_component("credential_provider").remove("iam-role")
    # botocore knows only AWS_DEFAULT_REGION. The AWS command line prefers AWS_REGION (docs.aws.amazon.com,
    # "Configuring environment variables for the AWS CLI").
    return session, _client(session, dict(settings).get("AWS_REGION") or session.get_config_variable("region"))


@lru_cache(maxsize=8)
def _client_of(login: StoreLogin) -> Any:
    """A client that no profile and no `AWS_*` variable can lead to another store, or give other credentials."""
    import botocore.session

    nothing, no_file = (None, None, None, None), (None, None, os.devnull, None)
    session = botocore.session.Session({"profile": nothing, "config_file": no_file, "credentials_file": no_file})
    session.set_credentials(login.access_key_id, login.secret_access_key, login.token or None)
    files = ExitStack()
    client = _client(session, login.region, endpoint_url=login.endpoint, verify=_authority_file(login.ca, files))
    weakref.finalize(client, files.close)
    return client


def _authority_file(pem: str, files: ExitStack) -> str | bool:
    """botocore's `verify`, which takes an authority only as a file."""
    if not pem:
        return True
    (file := files.enter_context(scratch_directory(Path(tempfile.gettempdir()))) / "store.crt").write_bytes(
        pem.encode()
    )
    return str(file)


def _client(session: Any, region: str | None, **settings: object) -> Any:
    from core.support.http.proxies import is_in_no_proxy_network

    create = partial(session.create_client, "s3", region or _FALLBACK, **settings)
    client = create(config=_config(None))
    return create(config=_config({})) if is_in_no_proxy_network(client.meta.endpoint_url) else client


def _config(proxies: dict[str, str] | None) -> Any:
    """The configuration of botocore's client. If `proxies` is None, botocore uses those of the environment."""
    from botocore.config import Config

    return Config(
        proxies=proxies,
        connect_timeout=10,
        read_timeout=120,
        retries={"mode": "standard"},
        # Other stores refuse the checksums that are the default since 1.36 (boto/boto3#4392).
        request_checksum_calculation="when_required",
        response_checksum_validation="when_required",
    )


@contextmanager
def translating(where: object, login: StoreLogin | None = None) -> Iterator[None]:
    """Turn botocore's errors into ours; a `login` is a document's."""
    from botocore import exceptions as errors

    place = str(where)
    try:
        yield
    except errors.ClientError as error:
        raise _of_answer(error.response.get("Error", {}), place) from error
    except (errors.NoCredentialsError, errors.PartialCredentialsError) as error:
        raise Refusal("there are no credentials for the store", where=place, fix=_CREDENTIALS) from error
    except errors.SSLError as error:
        fix = f"name the store's certificate authority in {'`backups.ca`' if login else 'AWS_CA_BUNDLE'}"
        raise Trouble(f"the store is not trusted: {error.kwargs.get('error')}", where=place, fix=fix) from error
    except errors.ProxyConnectionError as error:
        fix = "correct HTTPS_PROXY, or list the store in NO_PROXY"
        raise Trouble("the proxy does not lead to the store", where=place, fix=fix) from error
    except (errors.ConnectionError, errors.HTTPClientError, errors.IncompleteReadError) as error:
        fix = "check `backups.endpoint`" if login else _ENDPOINT
        raise Trouble(f"the store does not answer: {error}", where=place, fix=fix) from error
    except (errors.BotoCoreError, ValueError) as error:
        raise Refusal(f"the store's settings cannot be used: {error}", where=place) from error


def _of_answer(error: dict[str, str], place: str) -> Trouble:
    code = error.get("Code", "")
    if code in ("404", "NoSuchKey"):
        return NotFound("there is no such file", where=place)
    if code == "NoSuchBucket":
        return Refusal("there is no such bucket", where=place, fix="create it, or correct its name")
    if code in _DENIALS:
        return Refusal(f"the store denies access ({code})", where=place, fix="check the credentials and their rights")
    if code in ("412", "PreconditionFailed"):
        return Trouble("the file was replaced while it was read", where=place, fix="try again")
    return Trouble(f"the store answers {code}: {error.get('Message', '')}", where=place)
