"""Request bodies."""

from __future__ import annotations

from typing import Any

import msgspec
import yaml
from aiohttp import web

from core.simulator.kubernetes.errors import ApiError, bad_request, unsupported
from core.simulator.kubernetes.kinds import Kind
from core.simulator.kubernetes.unstructured import Object
from core.simulator.kubernetes.web import protobuf
from core.simulator.kubernetes.web.target import Target

MAX_BODY_BYTES = 3 * 1024 * 1024
_JSON, _YAML = "application/json", "application/yaml"


async def content(request: web.Request) -> bytes:
    """The body as bytes. ApiError 413 if it is too large."""
    try:
        return await request.read()
    except web.HTTPRequestEntityTooLarge:
        raise ApiError(413, "RequestEntityTooLarge", f"Request entity too large: limit is {MAX_BODY_BYTES}") from None


async def body_of(request: web.Request) -> Object:
    """The object in a JSON, YAML or protobuf body; empty for an empty body.

    Raises:
        ApiError: 415 for an unsupported format, 400 for an invalid body.
    """
    body = await content(request)
    media = request.content_type if "Content-Type" in request.headers else _JSON
    if media == protobuf.MEDIA:
        return protobuf.decode(body) if body else {}
    if media not in (_JSON, _YAML):
        raise unsupported(media, (_JSON, _YAML, protobuf.MEDIA))
    return parse_object(body, lenient=media == _YAML) if body.strip() else {}


def parse_object(body: bytes, *, lenient: bool) -> Object:
    """Parse an object in JSON or, if `lenient`, in YAML. ApiError 400 if it is invalid."""
    try:
        value = _from_yaml(body) if lenient else msgspec.json.decode(body)
    except (msgspec.MsgspecError, yaml.YAMLError, RecursionError, TypeError, UnicodeError, OverflowError) as error:
        raise bad_request(f"couldn't get version/kind; parse error: {error}") from None
    if not isinstance(value, dict):
        raise bad_request("couldn't get version/kind; parse error: the body is not an object")
    return value


def _from_yaml(body: bytes) -> Any:
    """Parse YAML into JSON values: YAML also has timestamps and binary values, which JSON lacks."""
    try:
        return msgspec.json.decode(body)
    except msgspec.DecodeError:
        return msgspec.json.decode(msgspec.json.encode(yaml.safe_load(body)))


def check_identity(kind: Kind, target: Target, obj: Object) -> None:
    """Raise ApiError 400 unless the object's kind, version and namespace match the path or are absent."""
    declared = (obj.get("apiVersion") or kind.api_version, obj.get("kind") or kind.name)
    if declared != (kind.api_version, kind.name):
        text = (
            f"the object provided is unrecognized (must be of type {kind.name}): it is {declared[1]} in {declared[0]}"
        )
        raise bad_request(text)
    metadata = obj.setdefault("metadata", {})
    if not isinstance(metadata, dict):
        raise bad_request(f"{kind.name} cannot be handled: metadata is not an object")
    if not kind.namespaced:
        # k8s.io/apiserver, pkg/registry/rest/meta.go, `EnsureObjectNamespaceMatchesRequestNamespace`
        metadata.pop("namespace", None)
    if kind.namespaced and (metadata.get("namespace") or target.namespace) != target.namespace:
        text = "the namespace of the provided object does not match the namespace sent on the request"
        raise bad_request(text)
