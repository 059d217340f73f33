"""Garbage collection: an object is deleted with its last owner, or orphaned on request.

Rules: kubernetes/pkg/controller/garbagecollector.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from core.simulator.kubernetes.controllers.adoption import without_owner
from core.simulator.kubernetes.controllers.changes import Change, Delete, Update
from core.simulator.kubernetes.unstructured import Object, is_terminating, key_of, uid_of, with_fields

ORPHAN = "orphan"
FOREGROUND = "foregroundDeletion"


def collect(resource: str, obj: Object, owners: Sequence[Object | None]) -> Iterator[Change]:
    """Delete an object without owners. `owners` matches its owner references, with None for deleted owners.

    An owner in foreground deletion, which waits for its dependents, counts as deleted.
    """
    references = obj["metadata"].get("ownerReferences") or []
    if not references or is_terminating(obj):
        return
    dangling = [
        reference["uid"]
        for reference, owner in zip(references, owners, strict=True)
        if owner is None or _awaits_dependents(owner)
    ]
    if len(dangling) == len(references):
        finalizers = obj["metadata"].get("finalizers") or []
        # A foreground deletion is propagated (`attemptToDeleteItem`): a Deployment outlasts its ReplicaSets' pods.
        if any(owners) and resource != "pods" and FOREGROUND not in finalizers:
            yield Update(resource, with_fields(obj, {"metadata": {"finalizers": [*finalizers, FOREGROUND]}}))
        yield Delete(resource, key_of(obj), uid_of(obj))
    elif dangling:
        for uid in dangling:
            obj = without_owner(obj, uid)
        yield Update(resource, obj)


def finalize_owner(resource: str, owner: Object, dependents: Sequence[tuple[str, Object]]) -> Iterator[Change]:
    """Finalize a terminating owner: orphan its dependents, or wait for those that block its deletion.

    `dependents` are pairs of resource and object.
    """
    finalizers = owner["metadata"].get("finalizers") or []
    if not is_terminating(owner):
        return
    if ORPHAN in finalizers:
        yield from (Update(kind, without_owner(dependent, uid_of(owner))) for kind, dependent in dependents)
        yield Update(resource, _without_finalizer(owner, ORPHAN))
    elif FOREGROUND in finalizers and not any(
        _blocks_deletion(dependent, uid_of(owner)) for _, dependent in dependents
    ):
        yield Update(resource, _without_finalizer(owner, FOREGROUND))


def _awaits_dependents(owner: Object) -> bool:
    return is_terminating(owner) and FOREGROUND in (owner["metadata"].get("finalizers") or ())


def _blocks_deletion(dependent: Object, uid: str) -> bool:
    references = dependent["metadata"].get("ownerReferences") or ()
    return any(reference["uid"] == uid and reference.get("blockOwnerDeletion") for reference in references)


def _without_finalizer(owner: Object, finalizer: str) -> Object:
    remaining = [name for name in owner["metadata"]["finalizers"] if name != finalizer]
    return with_fields(owner, {"metadata": {"finalizers": remaining}})
