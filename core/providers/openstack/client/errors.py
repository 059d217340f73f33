"""Translates the cloud's errors into ours, transient or permanent.

Sources: OpenStack's API guidelines (HTTP status codes), and the exceptions of keystoneauth and openstacksdk.
"""

from __future__ import annotations

import re
import traceback
from collections.abc import Collection, Mapping

import requests
from keystoneauth1 import exceptions as auth
from openstack import exceptions as sdk

from core.support.errors import Refusal, Transient, Trouble, Unreachable

TRANSIENT_STATUSES = frozenset({408, 429, 500, 502, 503, 504})
"""HTTP statuses worth a retry; 500 among them, as concurrent deletions can cause it."""

LOGIN_FIX = "check the cloud's entry in clouds.yaml, or the OS_* variables, with `openstack token issue`"
_ENCODED = re.compile(r"[A-Za-z0-9+/=_-]{200,}")
"""Base64 of user data; names, ids and addresses are shorter."""

_QUOTA = re.compile(r"quota exceeded|is over a limit|exceeded for quota|exceeds allowed .*quota", re.IGNORECASE)
"""Nova and Neutron; Nova with limits kept in Keystone (oslo.limit's `ProjectOverLimit`); Cinder, twice."""

_LIBRARIES = ("openstack", "keystoneauth1")


class NotFound(Trouble):
    """The object does not exist (404)."""


class Conflict(Trouble):
    """The object already exists or is in use (409)."""


class Forbidden(Refusal):
    """The user lacks the permission (403)."""


class ServiceMissing(Refusal):
    """The cloud lacks the service."""


class Busy(Transient):
    """The cloud is busy; `after` is the number of seconds to wait, 0 if it gave none."""

    def __init__(self, message: str, *, where: str = "", after: float = 0.0) -> None:
        super().__init__(message, where=where, fix="wait; it will be retried")
        self.after = after


def translate_error(error: Exception, cloud: str) -> Exception:
    """The error as one of ours; errors that do not come from the cloud are returned unchanged."""
    if isinstance(error, Trouble):
        return error
    where = f"cloud {cloud}"
    if isinstance(error, sdk.HttpException):
        return _translate_response(error, where)
    if isinstance(error, _NO_SERVICE):
        fix = "check `region` in the document, `region_name` and `interface` in clouds.yaml"
        return ServiceMissing(f"service not available: {_text(error)}", where=where, fix=fix)
    if isinstance(error, sdk.ConfigException):
        return Refusal(_text(error), where=where, fix="correct clouds.yaml, or `region` in the document")
    if isinstance(error, auth.HttpError):
        return _translate_login_error(error, where)
    if isinstance(error, auth.SSLError):
        message = f"untrusted certificate: {_text(error)}"
        return Refusal(message, where=where, fix="set `cacert` in clouds.yaml")
    if isinstance(error, auth.ConnectionError):
        # The nested messages of the HTTP library follow after the address.
        text = _text(error).partition(": HTTP")[0]
        return Unreachable(f"no answer: {text}", where=where, fix="check whether its API can be reached")
    if isinstance(error, auth.ClientException | sdk.SDKException):
        return _translate_client_error(error, where)
    return _translate_other_error(error, where) if _raised_within(error, _LIBRARIES) else error


_NO_SERVICE = (auth.EndpointNotFound, sdk.EndpointNotFound, sdk.ServiceDisabledException)
"""openstacksdk reports a service that is missing in the catalogue as disabled."""


def _raised_within(error: Exception, packages: Collection[str]) -> bool:
    """Whether an error was raised in these packages or in code that they called."""
    frames = traceback.walk_tb(error.__traceback__)
    return any(str(frame.f_globals.get("__name__")).partition(".")[0] in packages for frame, _ in frames)


_ARGUMENT = re.compile(r"(unexpected|missing) .*argument.*?'(\w+)'")
"""Python's message when an authentication plug-in gets an unknown field or lacks a required one."""


def _translate_other_error(error: Exception, where: str) -> Trouble:
    """The translation of an exception that the libraries let through."""
    if isinstance(error, requests.JSONDecodeError):
        fix = "check what answers at its address, such as a proxy or a login page"
        return Trouble("the response is not JSON", where=where, fix=fix)
    if isinstance(error, requests.RequestException):
        address = str(error.request.url) if error.request else "it"
        return Unreachable(f"no answer from {address}", where=where, fix="check whether it can be reached")
    if isinstance(error, OSError):
        return Refusal(_text(error), where=where, fix="correct `cacert`, `cert` and `key` in clouds.yaml")
    if match := _ARGUMENT.search(str(error)):
        verb = "does not take" if match[1] == "unexpected" else "needs"
        fix = "correct `auth_type` or the fields of `auth`; a login with a password needs no `auth_type`"
        return Refusal(f"its `auth_type` {verb} `{match[2]}`", where=where, fix=fix)
    message = f"openstacksdk failed: {type(error).__name__}: {_text(error)}"
    return Refusal(message, where=where, fix="correct its entry in clouds.yaml; `auth_url` is the address of Keystone")


def _translate_response(error: sdk.HttpException, where: str) -> Trouble:
    status, text = error.status_code or 0, message_of(error)
    if status == 404:
        return NotFound(text, where=where)
    if _QUOTA.search(text):
        return Refusal(text, where=where, fix="request a higher quota or remove something, then deploy again")
    if status == 401:
        return Refusal(f"it no longer accepts the login: {text}", where=where, fix=LOGIN_FIX)
    if status == 403:
        return Forbidden(f"not allowed: {text}", where=where, fix="ask for the role `member` in the project")
    if status == 409:
        return Conflict(text, where=where)
    after = retry_after(error.response.headers if error.response is not None else {})
    # Older services report rate limits as 413 with a Retry-After header instead of 429.
    if status in TRANSIENT_STATUSES or (status == 413 and after):
        return Busy(f"it answers {status}: {text}", where=where, after=after)
    return Refusal(f"it answers {status}: {text}", where=where)


def _translate_login_error(error: auth.HttpError, where: str) -> Trouble:
    status = error.http_status
    # 404 means that the token used for the login has expired.
    if status in (401, 404):
        return Refusal(f"it does not accept the login: {_text(error)}", where=where, fix=LOGIN_FIX)
    if status in TRANSIENT_STATUSES:
        return Busy(f"keystone answers {status}: {_text(error)}", where=where)
    return Refusal(f"keystone answers {status}: {_text(error)}", where=where, fix=LOGIN_FIX)


def _translate_client_error(error: Exception, where: str) -> Trouble:
    """The translation of errors that keystoneauth and the SDK describe only in their message."""
    text = _text(error)
    if isinstance(error, auth.DiscoveryFailure) or "Could not find versioned identity endpoints" in text:
        return Unreachable(
            f"no connection to Keystone: {text}", where=where, fix="check whether its API can be reached"
        )
    if isinstance(error, auth.MissingRequiredOptions | auth.NoMatchingPlugin | auth.OptionError):
        return Refusal(f"the login is incomplete: {text}", where=where, fix=LOGIN_FIX)
    return Trouble(text, where=where)


def message_of(error: sdk.HttpException) -> str:
    """The service's own error message, without the text that the SDK adds."""
    return _readable(str(error.details or error.message or type(error).__name__))


def retry_after(headers: Mapping[str, str]) -> float:
    """The response's Retry-After in seconds, 0 if it has none or a date."""
    text = headers.get("Retry-After", "")
    return float(text) if text.isdecimal() else 0.0


def _text(error: Exception) -> str:
    return _readable(str(error)) or type(error).__name__


def _readable(text: str) -> str:
    """The text on one line, without user data quoted from the request, which contains a machine's host key."""
    return _ENCODED.sub("…", " ".join(text.split()))
