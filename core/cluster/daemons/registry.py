"""Access to a private registry: a pull secret for all pods in the default namespace."""

from __future__ import annotations

import base64
import json
from typing import Any

from core.model.schema.secret import Credentials
from core.store.secrets import read_secret

PULL_SECRET = "gondolier-registry"


def registry_objects(credentials: Credentials) -> list[dict[str, Any]]:
    """The pull secret, with the password from the source named in the document, and the service account that uses it.

    Raises:
        Refusal: the password is not where the document says.
    """
    return [
        {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": PULL_SECRET, "namespace": "default"},
            "type": "kubernetes.io/dockerconfigjson",
            "data": {".dockerconfigjson": _docker_configuration(credentials)},
        },
        {
            "apiVersion": "v1",
            "kind": "ServiceAccount",
            "metadata": {"name": "default", "namespace": "default"},
            "imagePullSecrets": [{"name": PULL_SECRET}],
        },
    ]


def _docker_configuration(credentials: Credentials) -> str:
    password = read_secret(credentials.password)
    login = base64.b64encode(f"{credentials.username}:{password}".encode()).decode()
    entry = {"username": credentials.username, "password": password, "auth": login}
    return base64.b64encode(json.dumps({"auths": {credentials.server: entry}}).encode()).decode()
