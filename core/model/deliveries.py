"""Lists the secrets that merely planning a document sends, and their recipients.

A plan pulls no image, and neither the key of an SSH login nor its passphrase leaves the computer.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field

from core.model.base import Path
from core.model.schema.declaration import Declaration
from core.model.schema.release import OCI, HelmRelease
from core.model.schema.secret import SecretReference


@dataclass(frozen=True, slots=True)
class Delivery:
    """A secret, "file:PATH" or "env:VARIABLE", and its recipient; `field` is where the document refers to it."""

    secret: str
    recipient: str
    field: Path = field(compare=False)


def deliveries(document: Declaration) -> Iterator[Delivery]:
    """The deliveries of a plan: the passwords for `sudo` and for the sources of charts, and a store's credentials."""
    if backups := document.backups:
        for name in ("access_key_id", "secret_access_key"):
            yield Delivery(_name(getattr(backups, name)), backups.store_url, ("backups", name))
    for path, login in document.provider.logins.items():
        if login.sudo_secret:
            # An address may change: only the machine with this key can answer there.
            yield Delivery(_name(login.sudo_secret), f"{login.user} {login.host_key}", (*path, "sudo_password"))
    for index, release in enumerate(document.components):
        if isinstance(release, HelmRelease) and release.login:
            source = release.repository or OCI + release.chart.removeprefix(OCI).partition("/")[0]
            yield Delivery(_name(release.login.password), source, ("components", index, "login", "password"))


def _name(reference: SecretReference) -> str:
    return f"file:{reference.file}" if reference.env is None else f"env:{reference.env}"
