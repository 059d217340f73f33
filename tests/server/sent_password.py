"""A document whose password is sent from a file, and the password that arrives in the cluster."""

from __future__ import annotations

import base64
from pathlib import Path

from tests.server.conftest import DOCUMENT
from tests.server.serving import Api


def encoded(secrets: dict[str, str]) -> dict[str, str]:
    return {name: base64.b64encode(text.encode()).decode() for name, text in secrets.items()}


def with_password(file: Path) -> str:
    return DOCUMENT.replace("ports:", f"env: {{PASSWORD: {{kind: secret, file: {file}}}}}, ports:")


def password_in_cluster(admin: Api) -> str:
    """The pod's Secret and its copy under a plain name have the same."""
    secrets = admin("GET", "//clusters/lab/alpha/api/v1/namespaces/default/secrets")["items"]
    (password,) = {value for secret in secrets for value in secret["data"].values()}
    return base64.b64decode(password).decode()
