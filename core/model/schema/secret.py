"""References to secrets: a document contains the location of a secret, never the secret itself."""

from __future__ import annotations

from typing import Self

from pydantic import Field, model_validator

from core.model.base import Declared, invalid_value
from core.model.schema.strings import EnvName, FilePath

ALLOWED = "a reference to the secret, `{file: PATH}` or `{env: VARIABLE}`; documents must not contain the secret itself"


class SecretReference(Declared):
    """The location of a secret: a file on the operator's computer or an environment variable."""

    file: FilePath | None = Field(None, description="the path of the file that holds the secret")
    """Reads the secret from a file; set either this or env. Example: `~/secrets/registry`."""
    env: EnvName | None = Field(None, description="the name of the environment variable that holds the secret")
    """Reads the secret from a variable; set either this or file. Example: `REGISTRY_PASSWORD`."""

    @model_validator(mode="after")
    def _one_place(self) -> Self:
        if (self.file is None) == (self.env is None):
            raise invalid_value(f"exactly one location: {ALLOWED}")
        return self


class Credentials(Declared):
    """The credentials for a registry."""

    server: str = Field(min_length=1, max_length=253, description="the registry's host, such as gcr.io")
    """The registry that this login is for."""
    username: str = Field(min_length=1, max_length=253, description="the user's name")
    """The account to log in with. Example: `deployer`."""
    password: SecretReference = Field(description=ALLOWED)
    """Where the password is read from; it is never part of the document."""
