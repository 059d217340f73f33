"""Applies a patch in any format that the API accepts, except server-side apply."""

from __future__ import annotations

from typing import Any

import msgspec

from core.simulator.kubernetes.errors import bad_request, unsupported
from core.simulator.kubernetes.kinds import Kind
from core.simulator.kubernetes.patching.merge import apply_json_patch, merge_patch
from core.simulator.kubernetes.patching.strategic import apply_strategic_patch
from core.simulator.kubernetes.unstructured import Object

JSON_PATCH = "application/json-patch+json"
MERGE_PATCH = "application/merge-patch+json"
STRATEGIC_PATCH = "application/strategic-merge-patch+json"
APPLY_PATCH = "application/apply-patch+yaml"

_ACCEPTED = (JSON_PATCH, MERGE_PATCH, STRATEGIC_PATCH, APPLY_PATCH)


def apply_patch(kind: Kind, live: Object, media: str, body: bytes) -> Object:
    """Apply a JSON, merge or strategic merge patch; custom resources do not support strategic ones.

    Raises:
        ApiError: 400, 415 or 422, the patch is invalid or cannot be applied to the object.
    """
    if media not in _ACCEPTED[:3] or (kind.custom and media == STRATEGIC_PATCH):
        raise unsupported(media, [accepted for accepted in _ACCEPTED if not kind.custom or accepted != STRATEGIC_PATCH])
    try:
        patch = msgspec.json.decode(body)
    except (msgspec.MsgspecError, RecursionError) as error:
        raise bad_request(f"error decoding patch: {error}") from None
    patched = _applied(live, media, patch)
    if not isinstance(patched, dict):
        raise bad_request(f"the patch leaves no object of kind {kind.name}")
    return patched


def _applied(live: Object, media: str, patch: Any) -> Any:
    if media == JSON_PATCH:
        return apply_json_patch(live, patch)
    if not isinstance(patch, dict):
        raise bad_request("error decoding patch: the patch is not an object")
    return merge_patch(live, patch) if media == MERGE_PATCH else apply_strategic_patch(live, patch)
