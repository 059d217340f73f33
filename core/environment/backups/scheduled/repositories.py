"""The restic repository of each cluster and Docker host, and its generated password."""

from __future__ import annotations

import secrets
from pathlib import Path

from core.agent.backups.settings import Repository
from core.cluster.spec.trusted_authorities import read_authorities
from core.model.schema.declaration import Declaration
from core.model.schema.duties import Backups
from core.store.keys import read_private, write_private
from core.store.secrets import read_secret
from core.support.errors import NotFound, Refusal


def password_file(keys_directory: Path, component: str) -> Path:
    """It outlives its component, whose backups stay in the bucket."""
    return keys_directory / "backups" / f"{component}.password"


def generate_password(keys_directory: Path, component: str) -> None:
    """Give a component's repository a password, unless it has one."""
    if not (file := password_file(keys_directory, component)).exists():
        write_private(file, secrets.token_urlsafe(32).encode())


def backups_of(declaration: Declaration) -> Backups:
    """The document's field. Raises `Refusal` if it has none."""
    if declaration.backups is None:
        fix = "add `backups` to its document, and deploy it"
        raise Refusal("it has no scheduled backups", where=declaration.name, fix=fix)
    return declaration.backups


def repository_folder(declaration: Declaration, component: str) -> str:
    """The repository's place, as "s3://BUCKET/FOLDER/ENVIRONMENT.restic/COMPONENT"."""
    return f"{backups_of(declaration).bucket}/{declaration.name}.restic/{component}"


def repository_of(declaration: Declaration, component: str, keys_directory: Path) -> Repository:
    """What restic needs to use a component's repository.

    Raises:
        NotFound: no deployment has generated its password yet.
        Refusal: the document has no `backups`, or a file or variable that it names cannot be read.
    """
    backups, file = backups_of(declaration), password_file(keys_directory, component)
    if (password := read_private(file)) is None:
        fix = f"`gondolier deploy {declaration.name}` sets them up"
        raise NotFound("it has no scheduled backups yet", where=component, fix=fix)
    url = f"s3:{backups.store_url}/{repository_folder(declaration, component).removeprefix('s3://')}"
    authority = read_authorities(backups.ca, "the store").decode() if backups.ca else ""
    return Repository(url, password.decode(), store_variables(backups), authority)


def store_variables(backups: Backups) -> dict[str, str]:
    """The credentials and the region, by their names in restic's manual ("Preparing a new repository")."""
    return {
        "AWS_ACCESS_KEY_ID": read_secret(backups.access_key_id).strip(),
        "AWS_SECRET_ACCESS_KEY": read_secret(backups.secret_access_key).strip(),
        **({"AWS_DEFAULT_REGION": backups.region} if backups.region else {}),
    }
