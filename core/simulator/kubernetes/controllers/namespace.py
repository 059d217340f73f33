"""Namespaces: their default objects, and their deletion once they are empty.

Rules: kubernetes/pkg/controller/namespace/deletion, serviceaccount, and certificates/rootcacertpublisher.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from core.simulator.kubernetes.controllers.changes import Change, Create, Delete
from core.simulator.kubernetes.unstructured import Key, Object, is_terminating, new_object

ACCOUNT = "default"
ROOT_CA = "kube-root-ca.crt"

_DESCRIPTION = {"kubernetes.io/description": "Contains a CA bundle that can be used to verify the kube-apiserver."}


def create_defaults(namespace: Object, *, account: bool, authority: bool, certificate: str) -> Iterator[Change]:
    """Create the missing default objects: `account` and `authority` say whether the service account and CA exist."""
    name = namespace["metadata"]["name"]
    if is_terminating(namespace):
        return
    if not account:
        yield Create("serviceaccounts", new_object("serviceaccounts", {"name": ACCOUNT, "namespace": name}))
    if not authority:
        metadata = {"name": ROOT_CA, "namespace": name, "annotations": _DESCRIPTION}
        yield Create("configmaps", new_object("configmaps", metadata, data={"ca.crt": certificate}))


def finalize(namespace: Object, remaining: Sequence[tuple[str, Key]], *, has_content: bool) -> Iterator[Change]:
    """Delete the content of a terminating namespace, then the namespace itself once nothing is left."""
    if not is_terminating(namespace):
        return
    yield from (Delete(resource, key) for resource, key in remaining)
    if not has_content:
        yield Delete("namespaces", ("", namespace["metadata"]["name"]), now=True)
