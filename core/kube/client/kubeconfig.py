"""Resolves a context of a kubeconfig to the settings of a connection.

kubernetes-asyncio's `KubeConfigLoader` defines what a kubeconfig means. Importing it would delay the first table, so
contexts with nothing but a server, certificates and a fixed token are resolved here, with the same result.
"""

from __future__ import annotations

import base64
import binascii
import os
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from copy import deepcopy
from dataclasses import dataclass, field
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from core.kube.client.contexts import Entry
from core.kube.client.lazy_imports import ensure_kubernetes_asyncio
from core.support.errors import Trouble

Kubeconfig = Path | Mapping[str, Any]

_CERTIFICATE_FIELDS = ("certificate-authority", "client-certificate", "client-key")
_DYNAMIC_LOGINS = frozenset({"auth-provider", "exec", "tokenFile", "username"})
"""The fields of a user from which the loader derives credentials."""


@dataclass(frozen=True, slots=True)
class ClientSettings:
    """Where a server is, how it is verified, and how the client authenticates; `authorization` is the header."""

    host: str
    authority_file: str | None = None
    certificate_file: str | None = None
    key_file: str | None = None
    verify: bool = True
    server_name: str | None = None
    proxy: str | None = None
    authorization: str | None = field(default=None, repr=False)


@asynccontextmanager
async def client_settings(
    kubeconfig: Kubeconfig, name: str, context: str | None = None, *, file: Path | None = None
) -> AsyncIterator[ClientSettings]:
    """The settings of a context, by default the current one; `name` and the user's `file` appear in errors.

    Keys embedded in the kubeconfig are on disk (0600, in a directory with mode 0700) only inside the block. Relative
    paths start at the directory of the kubeconfig.

    Raises:
        Trouble: the kubeconfig cannot be read or is incomplete, or the block cannot use its settings.
    """
    config, base = _read(kubeconfig, name)
    with TemporaryDirectory(prefix="gondolier-") as directory:
        try:
            _extract_embedded_files(config, Path(directory))
            yield static_settings(config, context, base) or await loaded_settings(config, context, base)
        except (OSError, ValueError, KeyError, TypeError, AssertionError) as error:
            raise _unusable(name, error, file) from None


async def loaded_settings(config: Entry, context: str | None, base: Path) -> ClientSettings:
    """The settings of any context, from kubernetes-asyncio, which also logs in with an `auth-provider` or a password.

    Raises:
        ValueError: the kubeconfig is incomplete or ambiguous.
    """
    await ensure_kubernetes_asyncio()
    from kubernetes_asyncio.client import Configuration
    from kubernetes_asyncio.config import ConfigException
    from kubernetes_asyncio.config.kube_config import KubeConfigLoader

    loaded = Configuration()
    try:
        await KubeConfigLoader(config, active_context=context, config_base_path=str(base)).load_and_set(loaded)
    except ConfigException as error:
        raise ValueError(str(error)) from None
    return ClientSettings(
        host=str(loaded.host),
        authority_file=loaded.ssl_ca_cert,
        certificate_file=loaded.cert_file,
        key_file=loaded.key_file,
        verify=loaded.verify_ssl,
        server_name=loaded.tls_server_name,
        proxy=loaded.proxy,
        authorization=loaded.api_key.get("BearerToken"),
    )


def static_settings(config: Entry, context: str | None, base: Path) -> ClientSettings | None:
    """The settings of a complete context with fixed credentials and no embedded files; None for any other."""
    names = _unique_entry(config, "context", config.get("current-context") if context is None else context) or {}
    cluster, user = (_unique_entry(config, part, names.get(part)) for part in ("cluster", "user"))
    if cluster is None or user is None or _DYNAMIC_LOGINS & user.keys() or not isinstance(cluster.get("server"), str):
        return None
    host = cluster["server"].rstrip("/")
    sources = zip(_CERTIFICATE_FIELDS, (cluster, user, user), strict=True) if host.startswith("https") else ()
    files = {key: os.path.normpath(base / str(entry[key])) for key, entry in sources if key in entry}
    if not all(Path(path).is_file() for path in files.values()):
        return None
    return ClientSettings(
        host=host,
        authority_file=files.get("certificate-authority"),
        certificate_file=files.get("client-certificate"),
        key_file=files.get("client-key"),
        verify=not cluster.get("insecure-skip-tls-verify"),
        server_name=cluster.get("tls-server-name"),
        proxy=cluster.get("proxy-url"),
        authorization=f"Bearer {user['token']}" if user.get("token") else None,
    )


def client_certificate(kubeconfig: Kubeconfig, name: str, context: str | None = None) -> bytes:
    """The client certificate in a kubeconfig, empty if it has none.

    Raises:
        Trouble: the kubeconfig cannot be read. OSError, ValueError: the certificate cannot be read.
    """
    config, base = _read(kubeconfig, name)
    context = context or config.get("current-context")
    user_name = next(
        (entry["context"].get("user") for entry in config.get("contexts") or () if entry["name"] == context), None
    )
    user = next((entry.get("user") or {} for entry in config.get("users") or () if entry["name"] == user_name), {})
    if encoded := user.get("client-certificate-data"):
        return base64.b64decode(encoded)
    return (base / user["client-certificate"]).read_bytes() if "client-certificate" in user else b""


def _unique_entry(config: Entry, part: str, name: object) -> Entry | None:
    """The context, cluster or user with this name; None unless there is exactly one, and it has no null fields."""
    entries = config.get(f"{part}s")
    if not name or not isinstance(entries, list):
        return None
    if not all(isinstance(entry, dict) and "name" in entry for entry in entries):
        return None
    match [entry.get(part) for entry in entries if entry["name"] == name]:
        case [dict() as fields] if None not in fields.values():
            return fields
    return None


def _read(kubeconfig: Kubeconfig, name: str) -> tuple[dict[str, Any], Path]:
    if not isinstance(kubeconfig, Path):
        return deepcopy(dict(kubeconfig)), Path()
    import yaml

    try:
        config = yaml.safe_load(kubeconfig.read_text(encoding="utf-8"))
    except OSError as error:
        raise _unusable(name, error) from None
    except yaml.YAMLError:
        raise _unusable(name, ValueError(f"{kubeconfig} is not YAML")) from None
    if not isinstance(config, dict):
        raise _unusable(name, ValueError(f"{kubeconfig} is not a kubeconfig"))
    return config, kubeconfig.parent


def _extract_embedded_files(config: dict[str, Any], directory: Path) -> None:
    """Write embedded data (`…-data`) to files, because the TLS library only reads files."""
    entries = [entry.get("cluster") for entry in config.get("clusters") or ()]
    entries += [entry.get("user") for entry in config.get("users") or ()]
    for number, entry in enumerate(entry for entry in entries if entry):
        for key in _CERTIFICATE_FIELDS:
            if encoded := entry.pop(f"{key}-data", None):
                entry[key] = str(_write_private_file(directory / f"{number}-{key}", encoded, key))


def _write_private_file(path: Path, encoded: str, key: str) -> Path:
    try:
        content = base64.b64decode(encoded, validate=False)
    except (binascii.Error, ValueError):
        raise ValueError(f"{key}-data is not base64") from None
    path.touch(mode=0o600)
    path.write_bytes(content)
    return path


def _unusable(name: str, error: Exception, file: Path | None = None) -> Trouble:
    fix = f"correct {file}" if file is not None else "write a new one with `gondolier kubeconfig`"
    return Trouble(f"the kubeconfig cannot be used: {error}", where=name, fix=fix)
