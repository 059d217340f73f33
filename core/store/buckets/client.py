"""Requests to an S3 store. Endpoint, authority and credentials are botocore's: `AWS_*` variables and `~/.aws`."""

from __future__ import annotations

import os
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import lru_cache, partial
from typing import Any

from core.support.errors import NotFound, Refusal, Trouble

_CLIENT_SECONDS = 300
"""The seconds after which a long-running process reads the configuration again."""
_CREDENTIALS = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or a profile in ~/.aws/credentials"
_ENDPOINT = "check AWS_ENDPOINT_URL, or `endpoint_url` in ~/.aws/config"
_DENIALS = ("403", "AccessDenied", "InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken")


def request(where: object, operation: str, **parameters: object) -> Any:
    """The answer to one of botocore's operations on the place `where`.

    Raises:
        NotFound: there is no such file.
        Refusal: the bucket or the credentials are wrong.
        Trouble: the store fails, or does not answer.
    """
    settings = tuple(sorted((name, value) for name, value in os.environ.items() if name.startswith("AWS_")))
    with translating(where):
        return getattr(_client(settings, int(time.time() / _CLIENT_SECONDS)), operation)(**parameters)


@lru_cache(maxsize=1)
def _client(settings: tuple[tuple[str, str], ...], period: int) -> Any:
    import botocore.session

    from core.support.proxies import is_in_no_proxy_network

    session = botocore.session.get_session()
    if dict(settings).get("AWS_EC2_METADATA_DISABLED", "").lower() != "false":
        # Outside EC2, the address of the instance metadata service belongs to another cloud, or to nobody.
        session.get_component("credential_provider").remove("iam-role")
    # botocore knows only AWS_DEFAULT_REGION. The AWS command line prefers AWS_REGION (docs.aws.amazon.com,
    # "Configuring environment variables for the AWS CLI").
    region = dict(settings).get("AWS_REGION") or session.get_config_variable("region") or "us-east-1"
    create = partial(session.create_client, "s3", region)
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
def translating(where: object) -> Iterator[None]:
    """Turn botocore's errors into ours."""
    from botocore import exceptions as errors

    place = str(where)
    try:
        yield
    except errors.ClientError as error:
        raise _of_answer(error.response.get("Error", {}), place) from error
    except (errors.NoCredentialsError, errors.PartialCredentialsError) as error:
        raise Refusal("there are no credentials for the store", where=place, fix=_CREDENTIALS) from error
    except errors.SSLError as error:
        fix = "name the store's certificate authority in AWS_CA_BUNDLE"
        raise Trouble(f"the store is not trusted: {error.kwargs.get('error')}", where=place, fix=fix) from error
    except errors.ProxyConnectionError as error:
        fix = "correct HTTPS_PROXY, or list the store in NO_PROXY"
        raise Trouble("the proxy does not lead to the store", where=place, fix=fix) from error
    except (errors.ConnectionError, errors.HTTPClientError, errors.IncompleteReadError) as error:
        raise Trouble(f"the store does not answer: {error}", where=place, fix=_ENDPOINT) from error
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
