"""The objects of one cluster, with versions as in etcd."""

from __future__ import annotations

import itertools
import random
import uuid
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from typing import TypeVar

import msgspec

from core.simulator.kubernetes import errors
from core.simulator.kubernetes.defaults import with_defaults
from core.simulator.kubernetes.encryption import EncryptionKey
from core.simulator.kubernetes.errors import ApiError
from core.simulator.kubernetes.history import Event, EventType, History, Subscription
from core.simulator.kubernetes.kind_registry import KindRegistry
from core.simulator.kubernetes.kinds import Kind
from core.simulator.kubernetes.pod_defaults import with_tolerations
from core.simulator.kubernetes.unstructured import Object

__all__ = ["ApiError", "Event", "Objects", "Subscription", "now"]

Key = tuple[str, str]
Journal = Callable[[str, bytes | None], None]
T = TypeVar("T")

DEFINITIONS = "customresourcedefinitions.apiextensions.k8s.io"
ENCRYPTION_KEYS = "#seals"
"""The pseudo-resource under which each Secret's encryption key is stored with the objects."""
# Suffixes for `generateName`: no vowels or digits that could form words (k8s.io/apimachinery/pkg/util/rand).
_LETTERS = "bcdfghjklmnpqrstvwxz2456789"
# An upper bound for deletions since the newest object was written; watches from before a restart must start again.
_RESTART_GAP = 1_000_000


class Objects:
    """All objects of one cluster; every change goes through this class. Synchronous; subscribers are notified at once.

    `resource` is "pods", "deployments.apps", …: the plural and, if there is one, the group. Objects are stored as JSON;
    callers get their own copies. `journal` is called for every change with "resource/namespace/name" and the JSON,
    None for a deleted object.

    Raises (every method): ApiError 404 if the resource or object does not exist.
    """

    def __init__(self, journal: Journal | None = None) -> None:
        self.version = 1
        self.kinds = KindRegistry()
        self.history = History()
        self._journal = journal
        self._dry_run = False
        self._collections: dict[str, dict[Key, bytes]] = {}
        self._created: dict[tuple[str, Key], int] = {}
        self.encryption_keys: dict[Key, EncryptionKey] = {}
        """The encryption key with which each Secret was last written."""
        self.tolerated_seconds: Mapping[str, int] = {}
        """The API servers' default toleration of new pods, in seconds by taint."""

    def load(self, items: Iterable[tuple[str, bytes]]) -> None:
        """Restore what `journal` received; must be called before anything else."""
        for path, raw in items:
            resource, namespace, name = path.split("/", 2)
            if resource == ENCRYPTION_KEYS:
                self.encryption_keys[namespace, name] = msgspec.json.decode(raw, type=EncryptionKey)
                continue
            self._collections.setdefault(resource, {})[namespace, name] = raw
            self.version = max(self.version, int(msgspec.json.decode(raw)["metadata"]["resourceVersion"]))
        for raw in self._collections.get(DEFINITIONS, {}).values():
            self.kinds.add(msgspec.json.decode(raw))
        if self._collections:
            self.skip_to(self.version + _RESTART_GAP)

    def skip_to(self, version: int) -> None:
        """Continue with a later version; watches from an earlier one must start again."""
        self.version = max(self.version, version)
        self.history.compact(self.version)

    def stored(self) -> Iterator[tuple[str, bytes]]:
        """The items that `load` restores."""
        for resource, collection in self._collections.items():
            yield from ((f"{resource}/{namespace}/{name}", raw) for (namespace, name), raw in collection.items())
        for (namespace, name), encryption_key in self.encryption_keys.items():
            yield f"{ENCRYPTION_KEYS}/{namespace}/{name}", msgspec.json.encode(encryption_key)

    def created_since(self, version: int) -> Iterator[tuple[str, str, str]]:
        """Resource, namespace and name of the objects that were created from a version on, since the last `load`."""
        for (resource, key), created in self._created.items():
            if created >= version:
                yield resource, *key

    # ── Reading ──

    def kind(self, resource: str) -> Kind:
        """The kind of a resource."""
        kind = self.kinds.find(resource)
        if kind is None:
            raise errors.no_such_path()
        return kind

    def get(self, resource: str, namespace: str, name: str) -> Object | None:
        """An object, None if it does not exist."""
        raw = self.raw(resource, namespace, name)
        return None if raw is None else msgspec.json.decode(raw)

    def raw(self, resource: str, namespace: str, name: str) -> bytes | None:
        """An object's JSON, None if it does not exist."""
        return self._collection(resource).get((namespace, name))

    def items(self, resource: str, namespace: str = "") -> Sequence[tuple[Key, bytes]]:
        """Keys (namespace, name) and JSON of the objects in a namespace (default: all), sorted by key."""
        collection = self._collection(resource)
        keys = sorted(key for key in collection if key[0] == namespace) if namespace else sorted(collection)
        return [(key, collection[key]) for key in keys]

    def rows(self, resource: str, row: type[T], namespace: str = "") -> Sequence[T]:
        """Like `list`, but decoded into a msgspec struct: faster for callers that read many objects often."""
        decoder = msgspec.json.Decoder(row)
        return [decoder.decode(raw) for _, raw in self.items(resource, namespace)]

    def list(self, resource: str, namespace: str = "") -> list[Object]:
        """The objects in a namespace (default: all), sorted by namespace and name."""
        return [msgspec.json.decode(raw) for _, raw in self.items(resource, namespace)]

    def subscribe(self, *resources: str, since: int | None = None) -> Subscription:
        """Subscribe to resources (default: all), from the version after `since` or from now on.

        Raises:
            ApiError: 410, the history does not reach back to `since`.
        """
        return self.history.subscribe(resources, since)

    # ── Writing ──

    @contextmanager
    def dry_run(self, enabled: bool = True) -> Iterator[None]:
        """Within this context, writes return their results but change nothing; it must not contain an `await`."""
        self._dry_run = enabled
        try:
            yield
        finally:
            self._dry_run = False

    def completed(self, kind: Kind, new: Object) -> Object:
        """A new object with its defaults."""
        return with_defaults(kind, with_tolerations(new, self.tolerated_seconds) if kind.resource == "pods" else new)

    def create(self, resource: str, obj: Object) -> Object:
        """Store a new object; `generateName` becomes a name. ApiError 409 if the name exists."""
        kind = self.kind(resource)
        metadata = self._identity(kind, obj.get("metadata") or {})
        created = self.completed(kind, _type_fields(kind) | obj | _type_fields(kind) | {"metadata": metadata})
        key = (metadata.get("namespace", ""), metadata["name"])
        if key in self._collection(resource):
            raise errors.already_exists(resource, key[1])
        return self._put("ADDED", resource, key, created)

    def update(self, resource: str, obj: Object, *, expected: str | None = None) -> Object:
        """Replace an object; the status is unchanged if it is a subresource.

        ApiError 409 if its version is not `expected` (default: the one in the object, "" for any). An update without a
        difference creates no version. Removing the last finalizer of a terminating object deletes it.
        """
        kind, metadata = self.kind(resource), obj["metadata"]
        key = (metadata.get("namespace", ""), metadata["name"])
        old = self._get_expected(resource, key, metadata.get("resourceVersion", "") if expected is None else expected)
        if metadata.get("uid", old["metadata"]["uid"]) != old["metadata"]["uid"]:
            raise errors.conflict(resource, key[1], "the UID in the object is not that of the object that is there")
        identity = {"metadata": _preserve_identity(old["metadata"], metadata)}
        status = {"status": old.get("status", {})} if kind.status else {}
        updated = with_defaults(kind, _type_fields(kind) | obj | _type_fields(kind) | identity | status)
        if kind.has_generation and _spec_fields(updated) != _spec_fields(old):
            updated["metadata"]["generation"] = old["metadata"].get("generation", 0) + 1
        return self._store_change(resource, key, old, updated)

    def update_status(self, resource: str, namespace: str, name: str, status: Object) -> Object:
        """Replace only an object's status."""
        old = self._get_expected(resource, (namespace, name), "")
        return self._store_change(resource, (namespace, name), old, old | {"status": status})

    def delete(self, resource: str, namespace: str, name: str, *, grace: int | None = None) -> Object:
        """Delete an object: at once, or, if something must happen first, by setting its deletionTimestamp.

        Finalizers keep an object until `update` removes the last one; a namespace stays until `remove`; a pod on a node
        stays until the kubelet confirms with `remove`, unless `grace` (in seconds) is 0.
        """
        key = (namespace, name)
        old = self._get_expected(resource, key, "")
        if resource == "namespaces":
            return self._store_change(resource, key, old, _mark_deleted(old, 0) | {"status": {"phase": "Terminating"}})
        seconds = _grace(old, grace) if resource == "pods" else 0
        if not seconds and not old["metadata"].get("finalizers"):
            return self._drop(resource, key, old)
        return self._store_change(resource, key, old, _mark_deleted(old, seconds))

    def remove(self, resource: str, namespace: str, name: str) -> None:
        """Delete an object at once, regardless of finalizers; it may already be gone."""
        raw = self.raw(resource, namespace, name)
        if raw is not None:
            self._drop(resource, (namespace, name), msgspec.json.decode(raw))

    def record_encryption_key(
        self, secret: Object, encryption_key: EncryptionKey, *, unchanged: bool = False
    ) -> Object:
        """Record the key that a Secret was written with; an `unchanged` one is written again if it had another."""
        key = (secret["metadata"]["namespace"], secret["metadata"]["name"])
        if self._dry_run or key not in self._collection("secrets") or self.encryption_keys.get(key) == encryption_key:
            return secret
        self.encryption_keys[key] = encryption_key
        self._store_encryption_key(key, msgspec.json.encode(encryption_key))
        return self._put("MODIFIED", "secrets", key, secret) if unchanged else secret

    # ── Helpers ──

    def _store_encryption_key(self, key: Key, raw: bytes | None) -> None:
        if self._journal is not None:
            self._journal("/".join((ENCRYPTION_KEYS, *key)), raw)

    def _collection(self, resource: str) -> dict[Key, bytes]:
        collection = self._collections.get(resource)
        if collection is None:
            self.kind(resource)
            collection = self._collections[resource] = {}
        return collection

    def _get_expected(self, resource: str, key: Key, version: str) -> Object:
        raw = self._collection(resource).get(key)
        if raw is None:
            raise errors.not_found(resource, key[1])
        old: Object = msgspec.json.decode(raw)
        if version not in ("", old["metadata"]["resourceVersion"]):
            raise errors.modified(resource, key[1])
        return old

    def _identity(self, kind: Kind, requested: Object) -> Object:
        name = requested.get("name") or self._free_name(
            kind, requested.get("generateName", ""), requested.get("namespace", "")
        )
        generated: Object = {"name": name, "uid": str(uuid.uuid4()), "creationTimestamp": now()}
        if kind.has_generation:
            generated["generation"] = 1
        metadata = requested | generated
        for key in ("deletionTimestamp", "deletionGracePeriodSeconds", *(() if kind.namespaced else ("namespace",))):
            metadata.pop(key, None)
        return metadata

    def _free_name(self, kind: Kind, prefix: str, namespace: str) -> str:
        if not prefix:
            causes = [("metadata.name", "Required value: name or generateName is required")]
            raise errors.invalid(kind.name, kind.group, "", causes)
        collection = self._collection(kind.resource)
        candidates = (prefix + "".join(random.choices(_LETTERS, k=5)) for _ in itertools.count())
        return next(name for name in candidates if (namespace, name) not in collection)

    def _store_change(self, resource: str, key: Key, old: Object, updated: Object) -> Object:
        metadata = updated["metadata"]
        metadata["resourceVersion"] = old["metadata"]["resourceVersion"]
        if "deletionTimestamp" in metadata and _is_released(resource, old, metadata):
            return self._drop(resource, key, updated)
        return old if updated == old else self._put("MODIFIED", resource, key, updated)

    def _put(self, type: EventType, resource: str, key: Key, obj: Object) -> Object:
        if self._dry_run:
            return obj
        self.version += 1
        obj["metadata"]["resourceVersion"] = str(self.version)
        collection, raw = self._collection(resource), msgspec.json.encode(obj)
        before, collection[key] = collection.get(key), raw
        if type == "ADDED":
            self._created[resource, key] = self.version
        if resource == DEFINITIONS:
            self.kinds.add(obj)
        self._publish(Event(type, resource, key, raw, self.version, before=before), raw)
        return obj

    def _drop(self, resource: str, key: Key, obj: Object) -> Object:
        if self._dry_run:
            return obj
        self.version += 1
        obj["metadata"]["resourceVersion"] = str(self.version)
        before = self._collection(resource).pop(key)
        self._created.pop((resource, key), None)
        if resource == "secrets" and self.encryption_keys.pop(key, None) is not None:
            self._store_encryption_key(key, None)
        if resource == DEFINITIONS:
            self._remove_kind(obj)
        self._publish(Event("DELETED", resource, key, msgspec.json.encode(obj), self.version, before=before), None)
        return obj

    def _remove_kind(self, definition: Object) -> None:
        """Delete a custom kind together with its objects."""
        resource: str = definition["metadata"]["name"]
        for namespace, name in list(self._collection(resource)):
            self.remove(resource, namespace, name)
        self._collections.pop(resource, None)
        self.kinds.remove(definition)

    def _publish(self, event: Event, raw: bytes | None) -> None:
        if self._journal is not None:
            self._journal(f"{event.resource}/{event.namespace}/{event.name}", raw)
        self.history.add(event)


def now(seconds: float = 0) -> str:
    """The current time plus some seconds, in Kubernetes' format."""
    return (datetime.now(UTC) + timedelta(seconds=seconds)).strftime("%Y-%m-%dT%H:%M:%SZ")


def _type_fields(kind: Kind) -> Object:
    return {"apiVersion": kind.api_version, "kind": kind.name}


_IMMUTABLE = (
    "name",
    "namespace",
    "uid",
    "creationTimestamp",
    "generation",
    "deletionTimestamp",
    "deletionGracePeriodSeconds",
)


def _preserve_identity(old: Object, requested: Object) -> Object:
    """The caller's metadata, with the immutable fields taken from the existing object."""
    mutable = {key: value for key, value in requested.items() if key not in _IMMUTABLE}
    immutable = {key: old[key] for key in _IMMUTABLE if key in old}
    if "generateName" in old:
        immutable["generateName"] = old["generateName"]
    return immutable | mutable


def _spec_fields(obj: Object) -> Object:
    return {key: value for key, value in obj.items() if key not in ("metadata", "status", "apiVersion", "kind")}


def _mark_deleted(old: Object, seconds: int) -> Object:
    metadata = dict(old["metadata"])
    if "deletionTimestamp" not in metadata or seconds < metadata.get("deletionGracePeriodSeconds", 0):
        metadata |= {"deletionTimestamp": now(seconds), "deletionGracePeriodSeconds": seconds}
    return old | {"metadata": metadata}


def _is_released(resource: str, old: Object, metadata: Object) -> bool:
    """Whether the last finalizer was just removed and nothing else keeps the object."""
    if metadata.get("finalizers") or not old["metadata"].get("finalizers") or resource == "namespaces":
        return False
    return not metadata.get("deletionGracePeriodSeconds")


def _grace(pod: Object, requested: int | None) -> int:
    """A pod's grace period in seconds: 0 if it is on no node or has already ended."""
    spec, phase = pod.get("spec", {}), pod.get("status", {}).get("phase", "")
    if not spec.get("nodeName") or phase in ("Succeeded", "Failed"):
        return 0
    default: int = spec.get("terminationGracePeriodSeconds", 30)
    return default if requested is None else max(0, requested)
