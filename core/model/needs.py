"""What a document needs from the computer that deploys it: files, variables, logins and networks."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any, Literal
from urllib.parse import urlsplit

from pydantic import BaseModel

from core.model.base import BaseComponent, Path, own_fields
from core.model.schema.api_server import Oidc
from core.model.schema.declaration import Declaration
from core.model.schema.duties import Acme, Backups
from core.model.schema.providers import Kubeconfig, Nspawn, OpenStack
from core.model.schema.registry import Registry
from core.model.schema.release import OCI, HelmRelease
from core.model.schema.secret import SecretReference
from core.model.schema.ssh_login import SshLogin

Kind = Literal["file", "env", "path", "host", "cloud", "context", "nspawn", "ssh_config", "agent"]
"""The content of a `file` or a variable (`env`) can be sent to another computer; a `path` has to be there."""

_Named = Iterator[tuple[Path, Kind, object]]


@dataclass(frozen=True, slots=True)
class Need:
    """Something that the document names at `field`; `name` is "" for a kind of which there is only one."""

    field: Path
    kind: Kind
    name: str

    @property
    def secret(self) -> str:
        """Its name among the secrets on a server, "file:PATH" or "env:VARIABLE"; "" if it cannot be sent."""
        return f"{self.kind}:{self.name}" if self.kind in ("file", "env") else ""


def _host(url: str | None) -> str | None:
    """A URL that has no host counts as one itself, which no grant matches."""
    try:
        return url and (urlsplit(url).hostname or url)
    except ValueError:
        return url


def _cloud(provider: OpenStack) -> str:
    return f"{provider.cloud}/{provider.project}" if provider.project else provider.cloud


FIELDS: Mapping[tuple[type[BaseModel], str], tuple[Kind, Callable[[Any], object] | None]] = {
    (Declaration, "bundle"): ("path", None),
    (SecretReference, "file"): ("file", None),
    (SecretReference, "env"): ("env", None),
    (Registry, "ca"): ("file", None),
    (Oidc, "ca"): ("file", None),
    (Acme, "ca"): ("file", None),
    (Backups, "ca"): ("file", None),
    (Backups, "endpoint"): ("host", lambda backups: _host(backups.store_url)),
    (SshLogin, "address"): ("host", None),
    (SshLogin, "key_file"): ("file", None),
    (SshLogin, "ssh_config"): ("ssh_config", None),
    (SshLogin, "agent"): ("agent", None),
    (Nspawn, "kind"): ("nspawn", lambda provider: True),
    (Nspawn, "image"): ("path", None),
    (OpenStack, "cloud"): ("cloud", _cloud),
    (Kubeconfig, "context"): ("context", None),
    (Kubeconfig, "kubeconfig"): ("path", None),
    (HelmRelease, "repository"): ("host", lambda release: _host(release.repository)),
    (HelmRelease, "chart"): ("host", lambda release: release.chart.startswith(OCI) and _host(release.chart)),
}
"""The fields that need something, and how to get its name if that is not their value."""


def needs(document: Declaration) -> list[Need]:
    """All needs, in the order of the document."""
    named = _walk(document, ())
    return [Need(field, kind, "" if name is True else str(name)) for field, kind, name in named if name]


def secret_names(document: Declaration) -> list[str]:
    """The files and variables that a client sends to a server with this document, each once."""
    return list(dict.fromkeys(need.secret for need in needs(document) if need.secret))


def _walk(part: object, path: Path) -> _Named:
    if isinstance(part, BaseComponent):
        yield from _of_references(part, path)
    if isinstance(part, BaseModel):
        for name in own_fields(part):
            yield from _of_field(part, name, (*path, name))
    elif isinstance(part, dict | list | tuple):
        for key, inner in part.items() if isinstance(part, dict) else enumerate(part):
            yield from _walk(inner, (*path, key))


def _of_field(model: BaseModel, name: str, path: Path) -> _Named:
    row = next((FIELDS[base, name] for base in type(model).__mro__ if (base, name) in FIELDS), None)
    if row is None:
        yield from _walk(getattr(model, name), path)
    else:
        kind, name_of = row
        yield path, kind, name_of(model) if name_of else getattr(model, name)


def _of_references(component: BaseComponent, path: Path) -> _Named:
    for inner, reference in component.references():
        yield (*path, *inner, "file"), "file", reference.get("file")
        yield (*path, *inner, "env"), "env", reference.get("env")
