"""Encryption at rest: only a server with the key that a Secret was written with can read it.

The values themselves stay readable. Source of rules and messages: k8s.io/apiserver, storage/value/transformer.go,
storage/value/encrypt/secretbox and server/options/encryptionconfig/config.go.
"""

from __future__ import annotations

import hashlib
from collections.abc import Sequence

import msgspec
import yaml

from core.simulator.kubernetes.errors import ApiError


class EncryptionKey(msgspec.Struct, frozen=True):
    """A key's name, and the digest of its bytes; two keys may have the same name."""

    name: str
    digest: str = ""

    @property
    def prefix(self) -> str:
        """The prefix of values in etcd."""
        return f"k8s:enc:secretbox:v1:{self.name}:"


def configured_keys(configuration: bytes) -> tuple[EncryptionKey, ...]:
    """The keys of an EncryptionConfiguration; Secrets are written with the first one."""
    resources = (yaml.safe_load(configuration) or {}).get("resources", ())
    providers = [provider for resource in resources for provider in resource["providers"]]
    keys = [key for provider in providers for key in provider.get("secretbox", {}).get("keys", ())]
    return tuple(EncryptionKey(str(key["name"]), hashlib.sha256(key["secret"].encode()).hexdigest()) for key in keys)


def require_key(used_key: EncryptionKey | None, keys: Sequence[EncryptionKey]) -> None:
    """Raises ApiError 500 unless one of the keys decrypts a Secret."""
    if used_key is None or used_key in keys:
        return
    if any(key.name == used_key.name for key in keys):
        reason = "output array was not large enough for encryption"
    elif keys:
        reason = "no matching key was found for the provided Secretbox transformer"
    else:
        reason = "identity transformer tried to read encrypted data"
    raise ApiError(500, "InternalError", f"Internal error occurred: {reason}")
