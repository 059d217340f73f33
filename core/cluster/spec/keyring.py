"""The encryption keys of a cluster in the home: those that its API servers get, and those that are retired.

Two keys may have the same name, because a restore lets histories diverge. An API server tries every key whose name
fits (k8s.io/apiserver, storage/value/transformer.go, `TransformFromStorage`); here keys are identified by fingerprint.
"""

from __future__ import annotations

import base64
import hashlib
import secrets
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

import yaml

from core.store.keys import read_private, write_private
from core.support.errors import Refusal

ENCRYPTION = "encryption.yaml"
"""The EncryptionConfiguration of the API servers."""

RETIRED = "encryption-retired.yaml"
"""Keys that no API server gets any more, in the same format."""


@dataclass(frozen=True, slots=True)
class Key:
    """A key of the provider secretbox; `secret` is in base64."""

    name: str
    secret: str = field(repr=False)

    @property
    def fingerprint(self) -> str:
        """Identifies the key without revealing it."""
        return hashlib.sha256(f"{self.name}:{self.secret}".encode()).hexdigest()[:32]

    @property
    def generation(self) -> int:
        """The number at the end of its name, or 0."""
        number = self.name.rpartition("-")[2]
        return int(number) if number.isdecimal() else 0


def new_key(generation: int) -> Key:
    return Key(f"key-{generation}", base64.b64encode(secrets.token_bytes(32)).decode())


def configuration(*groups: Sequence[Key]) -> bytes:
    """The EncryptionConfiguration with a provider for each group that has keys."""
    providers = [
        {"secretbox": {"keys": [{"name": key.name, "secret": key.secret} for key in group]}}
        for group in groups
        if group
    ]
    document = {
        "apiVersion": "apiserver.config.k8s.io/v1",
        "kind": "EncryptionConfiguration",
        "resources": [{"resources": ["secrets"], "providers": [*providers, {"identity": {}}]}],
    }
    return yaml.safe_dump(document, sort_keys=False).encode()


def read_keys(content: bytes | None, where: str) -> list[list[Key]]:
    """The keys of an EncryptionConfiguration by provider.

    Raises:
        Refusal: it is damaged, or has another provider than secretbox.
    """
    if not content:
        return []
    try:
        providers = [provider for part in yaml.safe_load(content)["resources"] for provider in part["providers"]]
        groups = [provider["secretbox"]["keys"] for provider in providers if "identity" not in provider]
        return [[Key(str(key["name"]), str(key["secret"])) for key in group] for group in groups]
    except (yaml.YAMLError, KeyError, TypeError):
        # Not `from error`: YAML's messages quote the line with the key.
        message = "the encryption configuration is damaged, or has another provider than secretbox"
        raise Refusal(message, where=where, fix="Secrets may need its keys: put back what Gondolier wrote") from None


def keys_below(directory: Path) -> list[Key]:
    """All keys of all clusters below a directory."""
    paths = [path for name in (ENCRYPTION, RETIRED) for path in sorted(directory.rglob(name))]
    return [key for path in paths for group in read_keys(read_private(path), str(path)) for key in group]


def keys_in(files: Mapping[str, bytes], cluster: str) -> list[Key]:
    """All keys of a cluster among the private files of an environment, as a backup has them."""
    names = (f"clusters/{cluster}/{name}" for name in (ENCRYPTION, RETIRED))
    return [key for name in names for group in read_keys(files.get(name), name) for key in group]


class Keyring:
    """The keys in a cluster's directory. No change loses a key, except `forget_unless`."""

    def __init__(self, directory: Path) -> None:
        self._directory = directory

    @property
    def active(self) -> list[Key]:
        """The key that Secrets are written with and, during a rotation, the one before or after it."""
        return next(iter(self._read(ENCRYPTION)), [])

    @property
    def borrowed(self) -> list[Key]:
        """Extra keys that the API servers decrypt with, until all Secrets are re-encrypted."""
        return [key for group in self._read(ENCRYPTION)[1:] for key in group]

    @property
    def accepted(self) -> list[Key]:
        return [*self.active, *self.borrowed]

    @property
    def retired(self) -> list[Key]:
        return [key for group in self._read(RETIRED) for key in group]

    @property
    def known(self) -> list[Key]:
        return _without([*self.accepted, *self.retired], ())

    def configure(self, active: Sequence[Key], borrowed: Iterable[Key] = ()) -> None:
        """Set the keys of the API servers; the others are retired first."""
        extra = _without(borrowed, active)
        self._retire(_without(self.accepted, [*active, *extra]))
        if (list(active), extra) != (self.active, self.borrowed):
            write_private(self._directory / ENCRYPTION, configuration(active, extra))

    def borrow(self, keys: Iterable[Key]) -> None:
        """Let the API servers read with these keys as well."""
        self.configure(self.active, [*self.borrowed, *keys])

    def remember(self, keys: Iterable[Key]) -> None:
        """Keep keys without giving them to the API servers."""
        self._retire(_without(keys, self.known))

    def forget_unless(self, needed: Collection[str]) -> None:
        """Delete the retired keys, except those with these fingerprints."""
        retained = [key for key in self.retired if key.fingerprint in needed]
        if not retained:
            (self._directory / RETIRED).unlink(missing_ok=True)
        elif retained != self.retired:
            write_private(self._directory / RETIRED, configuration(retained))

    def _retire(self, keys: Sequence[Key]) -> None:
        if new := _without(keys, self.retired):
            write_private(self._directory / RETIRED, configuration([*self.retired, *new]))

    def _read(self, name: str) -> list[list[Key]]:
        return read_keys(read_private(self._directory / name), str(self._directory / name))


def _without(keys: Iterable[Key], others: Collection[Key]) -> list[Key]:
    """The keys that are not among the others, each once."""
    return [key for key in dict.fromkeys(keys) if key not in others]
