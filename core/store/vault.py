"""Generated credentials of an environment, and marks that reveal whether a secret has changed.

The credentials and the key for the marks are files with mode 0600 among the environment's keys, never in the database.
"""

from __future__ import annotations

import hashlib
import hmac
import secrets
import string
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from core.model.schema.env_values import GeneratedValue
from core.model.schema.secret import SecretReference
from core.store.keys import read_private, write_private
from core.store.secrets import read_secret, read_secret_bytes
from core.support.redact.known import KnownSecrets

_LETTERS = string.ascii_letters + string.digits
_MARK_LENGTH = 16
_CLAIMS = "by.claim"
"""The directory of the credentials that belong to claims; no component can have this name."""

_NOTES = "of.data"
"""The directory of what is known about the passwords in databases."""

UNMARKED = "to be made"
"""The mark of all secrets before the environment's key for marks exists."""


@dataclass(frozen=True, slots=True)
class MarkedSecret:
    """A secret, whose text `repr` hides, and its `mark`, which is the same for equal texts of one environment."""

    text: str = field(repr=False)
    mark: str

    @property
    def data(self) -> bytes:
        """Its bytes; those of a file need not be UTF-8."""
        return self.text.encode(errors="surrogateescape")


def mask_secrets(text: str, values: Iterable[str | MarkedSecret]) -> str:
    """Replace the secrets among these values in a text, such as an application's output."""
    return KnownSecrets((value.data for value in values if isinstance(value, MarkedSecret)), shortest=1).hide(text)


class Vault:
    """The secrets of one environment; `directory` is created when the first one is stored.

    A plan must not create anything: `find` returns None for a credential that does not exist yet, and all marks are the
    same until `prepare` has been called.
    """

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self._key = directory / "marks.key"

    def prepare(self) -> None:
        """Create the key for marks, if it does not exist."""
        if read_private(self._key) is None:
            write_private(self._key, secrets.token_bytes(32))

    def find(self, component: str, application: str, variable: str) -> MarkedSecret | None:
        """The generated credential of a variable, or None if it does not exist yet."""
        content = self._content(self._file(component, application, variable))
        return None if content is None else self.mark_secret(content.decode())

    def get_or_generate(self, component: str, application: str, variable: str, spec: GeneratedValue) -> MarkedSecret:
        """The generated credential of a variable; it is created if it does not exist."""
        existing = self.find(component, application, variable)
        if existing is not None:
            return existing
        text = "".join(secrets.choice(_LETTERS) for _ in range(spec.length))
        write_private(self._file(component, application, variable), text.encode())
        return self.mark_secret(text)

    def adopt(self, component: str, application: str, variable: str, text: str) -> None:
        """Store a credential that another home has generated."""
        write_private(self._file(component, application, variable), text.encode())

    def find_for_claim(self, scope: str, claim: str, variable: str) -> MarkedSecret | None:
        """The credential that belongs to the data in a claim of a cluster or Docker host, if one is stored."""
        return self.find(f"{_CLAIMS}/{scope}", claim, variable)

    def save_for_claim(self, scope: str, claim: str, variable: str, secret: MarkedSecret) -> None:
        """Store the credential of a claim's data; an existing one is not overwritten."""
        if self.find_for_claim(scope, claim, variable) is None:
            write_private(self._file(f"{_CLAIMS}/{scope}", claim, variable), secret.text.encode())

    def note(self, name: str) -> bytes | None:
        return self._content(self.directory / _NOTES / name)

    def write_note(self, name: str, content: bytes) -> None:
        write_private(self.directory / _NOTES / name, content)

    def holders(self, variable: str) -> list[tuple[str, str]]:
        """The components and applications for which a variable was ever generated."""
        files = (file for file in self.directory.glob(f"*/*/{variable}") if file.is_file())
        return sorted((file.parts[-3], file.parts[-2]) for file in files if file.parts[-3] not in (_CLAIMS, _NOTES))

    def scopes_with(self, claim: str, variable: str) -> list[str]:
        """The clusters and Docker hosts that have a credential for a claim of this name."""
        return sorted(file.parts[-3] for file in self.directory.glob(f"{_CLAIMS}/*/{claim}/{variable}"))

    def read(self, reference: SecretReference) -> MarkedSecret:
        """Read one of the operator's secrets.

        Raises:
            Refusal: it is not found where the document refers to.
        """
        return self.mark_secret(read_secret(reference))

    def read_file(self, reference: SecretReference) -> MarkedSecret:
        """Read one of the operator's secrets byte for byte; raises as `read` does."""
        return self.mark_secret(read_secret_bytes(reference).decode(errors="surrogateescape"))

    def mark_secret(self, text: str) -> MarkedSecret:
        """Add a mark to a text; the mark reveals nothing about the text without the environment's key."""
        key = self._content(self._key)
        if key is None:
            return MarkedSecret(text, UNMARKED)
        data = text.encode(errors="surrogateescape")
        return MarkedSecret(text, hmac.new(key, data, hashlib.sha256).hexdigest()[:_MARK_LENGTH])

    def _file(self, component: str, application: str, variable: str) -> Path:
        return self.directory / component / application / variable

    def _content(self, file: Path) -> bytes | None:
        return read_private(file)


class SavedVault(Vault):
    """The vault in a backup's `keys`, for reading."""

    def __init__(self, keys: Mapping[str, bytes]) -> None:
        super().__init__(Path("secrets"))
        self._files = {Path(name): content for name, content in keys.items()}

    def of_claim(self, scope: str, claim: str) -> dict[str, str]:
        """The credentials that belong to the data in a claim, by variable."""
        directory = self._file(f"{_CLAIMS}/{scope}", claim, "")
        return {file.name: content.decode() for file, content in self._files.items() if file.parent == directory}

    def _content(self, file: Path) -> bytes | None:
        return self._files.get(file)


class ChangedVault(Vault):
    """A vault with replaced credentials, which reach the disk only with `write`."""

    def __init__(self, vault: Vault) -> None:
        super().__init__(vault.directory)
        self._changes: dict[Path, bytes] = {}

    def replace(self, component: str, application: str, variable: str, text: str) -> None:
        self._changes[self._file(component, application, variable)] = text.encode()

    def replace_for_claim(self, scope: str, claim: str, variable: str, text: str) -> None:
        self.replace(f"{_CLAIMS}/{scope}", claim, variable, text)

    def write(self) -> None:
        for file, content in self._changes.items():
            write_private(file, content)

    def _content(self, file: Path) -> bytes | None:
        return self._changes.get(file) or read_private(file)
