"""JSON merge patch (RFC 7386) and JSON patch (RFC 6902)."""

from __future__ import annotations

from typing import Any

from core.simulator.kubernetes.errors import ApiError, bad_request
from core.simulator.kubernetes.unstructured import Object

# The limit protects the server from excessive work (k8s.io/apiserver: maxJSONPatchOperations).
_MAX_OPERATIONS = 10_000


def merge_patch(target: Any, patch: Any) -> Any:
    """Apply a merge patch: null removes a field, lists and plain values are replaced."""
    if not isinstance(patch, dict):
        return patch
    merged = dict(target) if isinstance(target, dict) else {}
    for key, value in patch.items():
        if value is None:
            merged.pop(key, None)
        else:
            merged[key] = merge_patch(merged.get(key), value)
    return merged


def apply_json_patch(target: Object, operations: Any) -> Any:
    """Apply all operations of a JSON patch, or none.

    Raises:
        ApiError: 400 for an invalid JSON patch, 422 for one that cannot be applied to the target.
    """
    import jsonpatch
    import jsonpointer

    if not isinstance(operations, list) or not all(isinstance(operation, dict) for operation in operations):
        raise bad_request("error decoding patch: a JSON patch is a list of operations")
    if len(operations) > _MAX_OPERATIONS:
        raise ApiError(
            413, "RequestEntityTooLarge", f"the allowed maximum operations in a JSON patch is {_MAX_OPERATIONS}"
        )
    try:
        return jsonpatch.JsonPatch(operations).apply(target)
    except jsonpatch.InvalidJsonPatch as error:
        raise bad_request(f"error decoding patch: {error}") from None
    except (jsonpatch.JsonPatchException, jsonpointer.JsonPointerException, TypeError, KeyError, ValueError) as error:
        text = "the server rejected our request due to an error in our request"
        raise ApiError(422, "Invalid", f"{text}: {error}") from None
