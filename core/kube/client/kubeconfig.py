"""Creates API clients from kubeconfigs."""

from __future__ import annotations

import base64
import binascii
import os
from collections.abc import Mapping
from copy import deepcopy
from ipaddress import IPv4Network, IPv6Network, ip_address, ip_network
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any
from urllib.parse import urlsplit

from core.kube.client.library import ensure_library
from core.support.errors import Trouble

if TYPE_CHECKING:
    from kubernetes_asyncio.client import ApiClient

Kubeconfig = Path | Mapping[str, Any]

_USER_AGENT = "gondolier"

_KEPT_SECONDS = 75.0
"""How long an idle connection is kept: longer than the interval between two reads of the metrics, each of which would
otherwise need a TLS handshake, and shorter than the 90 s after which the API server closes it
(k8s.io/apiserver, `IdleTimeout` in pkg/server/secure_serving.go)."""


async def open_client(
    kubeconfig: Kubeconfig, name: str, context: str | None = None, *, file: Path | None = None
) -> ApiClient:
    """Create an API client from a kubeconfig, and load its certificates.

    Keys embedded in the kubeconfig are on disk (0600, in a directory with mode 0700) only while the TLS library reads
    them. Relative paths start at the directory of the kubeconfig. `file` is that of one of the user's own contexts.

    Raises:
        Trouble: the kubeconfig cannot be read or is incomplete, or its certificates do not match.
    """
    await ensure_library()
    from kubernetes_asyncio.client import ApiClient, Configuration
    from kubernetes_asyncio.config import ConfigException
    from kubernetes_asyncio.config.kube_config import KubeConfigLoader

    config, base = _read(kubeconfig, name)
    with TemporaryDirectory(prefix="gondolier-") as directory:
        try:
            _spill(config, Path(directory))
            settings: Any = Configuration()
            # Every watch and every followed log occupies a connection: with a limit, the next one would block.
            settings.connection_pool_maxsize = 0
            # Python 3.13 rejects the authorities of many clusters, which lack an extension that Go does not require.
            settings.disable_strict_ssl_verification = file is not None
            loader: Any = KubeConfigLoader(config, active_context=context, config_base_path=str(base))
            await loader.load_and_set(settings)
            client: Any = ApiClient(settings)
            # Neither the library nor an existing aiohttp connector has a public setting for this.
            client.rest_client.pool_manager.connector._keepalive_timeout = _KEPT_SECONDS
            if not settings.proxy and _is_exempt(settings.host):
                client.rest_client.pool_manager._trust_env = False
            if str(settings.proxy or "").startswith("socks"):
                await _use_socks(client.rest_client, settings.proxy)
        except (ConfigException, OSError, ValueError, KeyError, TypeError, AssertionError) as error:
            raise _unusable(name, error, file) from None
    client.user_agent = _USER_AGENT
    opened: ApiClient = client
    return opened


def client_certificate(kubeconfig: Kubeconfig, name: str, context: str | None = None) -> bytes:
    """The client certificate in a kubeconfig, empty if it has none.

    Raises:
        Trouble: the kubeconfig cannot be read. OSError, ValueError: the certificate cannot be read.
    """
    config, base = _read(kubeconfig, name)
    wanted = context or config.get("current-context")
    chosen = next(
        (entry["context"].get("user") for entry in config.get("contexts") or () if entry["name"] == wanted), None
    )
    user = next((entry.get("user") or {} for entry in config.get("users") or () if entry["name"] == chosen), {})
    if data := user.get("client-certificate-data"):
        return base64.b64decode(data)
    return (base / user["client-certificate"]).read_bytes() if "client-certificate" in user else b""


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


def _spill(config: dict[str, Any], directory: Path) -> None:
    """Write embedded data (`…-data`) to files, because the TLS library only reads files."""
    entries = [entry.get("cluster") for entry in config.get("clusters") or ()]
    entries += [entry.get("user") for entry in config.get("users") or ()]
    for number, entry in enumerate(entry for entry in entries if entry):
        for key in ("certificate-authority", "client-certificate", "client-key"):
            if data := entry.pop(f"{key}-data", None):
                entry[key] = str(_secret_file(directory / f"{number}-{key}", data, key))


def _secret_file(path: Path, data: str, key: str) -> Path:
    try:
        content = base64.b64decode(data, validate=False)
    except (binascii.Error, ValueError):
        raise ValueError(f"{key}-data is not base64") from None
    path.touch(mode=0o600)
    path.write_bytes(content)
    return path


def _is_exempt(server: str) -> bool:
    """Whether $NO_PROXY names a network with the server, such as 10.0.0.0/8, which Python ignores.

    kubectl honours it (golang.org/x/net/http/httpproxy, `FromEnvironment`).
    """
    named = os.environ.get("no_proxy") or os.environ.get("NO_PROXY") or ""
    try:
        address = ip_address(urlsplit(server).hostname or "")
    except ValueError:
        return False
    return any(address in network for network in map(_network, named.split(",")) if network is not None)


def _network(text: str) -> IPv4Network | IPv6Network | None:
    try:
        return ip_network(text.strip(), strict=False) if "/" in text else None
    except ValueError:
        return None


async def _use_socks(client: Any, proxy: str) -> None:
    """Replace the pool by one that connects through a SOCKS proxy, which also looks up the server's name as in Go."""
    from aiohttp import ClientSession
    from aiohttp_socks import ProxyConnector

    before = client.pool_manager
    connector = ProxyConnector.from_url(
        proxy, rdns=True, ssl=before.connector._ssl, limit=0, keepalive_timeout=_KEPT_SECONDS
    )
    client.pool_manager = ClientSession(connector=connector, read_bufsize=before._read_bufsize)
    client.proxy = None
    await before.close()


def _unusable(name: str, error: Exception, file: Path | None = None) -> Trouble:
    fix = f"correct {file}" if file is not None else "write a new one with `gondolier kubeconfig`"
    return Trouble(f"the kubeconfig cannot be used: {error}", where=name, fix=fix)
