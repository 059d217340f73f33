"""The SSH keys of an environment: a login key, and a host key for each machine."""

from __future__ import annotations

from pathlib import Path

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from core.store.keys import read_private, write_private


def login_key(keys: Path) -> str:
    """The public login key in OpenSSH's one-line form; created if missing."""
    return _public(keys / "login")


def host_key(keys: Path, machine: str) -> str:
    """The public host key of a machine; created if missing."""
    return _public(keys / "hosts" / machine)


def _public(path: Path) -> str:
    content = read_private(path)
    if content is None:
        content = Ed25519PrivateKey.generate().private_bytes(
            serialization.Encoding.PEM, serialization.PrivateFormat.OpenSSH, serialization.NoEncryption()
        )
        write_private(path, content)
    key = serialization.load_ssh_private_key(content, None)
    public = key.public_key().public_bytes(serialization.Encoding.OpenSSH, serialization.PublicFormat.OpenSSH)
    return public.decode()
