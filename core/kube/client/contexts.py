"""Reads kubeconfigs as kubectl does: several files, merged, with paths relative to the file that contains them.

The rules are those of k8s.io/client-go, tools/clientcmd/loader.go, `Load`; kubernetes-asyncio's loader has others.
"""

from __future__ import annotations

import base64
import hashlib
import os
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import field, replace
from pathlib import Path
from typing import Any

from core.model.parsing.encoding import EncodingError, decode_stored
from core.model.parsing.syntax_problems import UnreadableYaml
from core.support.lazy_dataclasses import dataclass

VARIABLE = "KUBECONFIG"
_DEFAULT = Path(".kube", "config")
_PARTS = ("clusters", "users", "contexts")
_FILES = ("certificate-authority", "client-certificate", "client-key", "tokenFile")
"""The fields that name files (tools/clientcmd/loader.go, `GetClusterFileReferences`, `GetAuthInfoFileReferences`)."""

_IMPERSONATION = ("as", "as-uid", "as-groups", "as-user-extra")
"""All that is left of a user without TLS: kubectl neither sends credentials there nor runs a login program
(tools/clientcmd/client_config.go, `ClientConfig`)."""

_REMOVED_PROVIDERS = {"gcp": "the plug-in gke-gcloud-auth-plugin", "azure": "the plug-in kubelogin"}
"""kubectl refuses these, too (plugin/pkg/client/auth/gcp/gcp_stub.go, azure/azure_stub.go)."""

Entry = Mapping[str, Any]
SourcedEntry = tuple[Entry, Path]
"""An entry, and the file that contains it."""


@dataclass(frozen=True, slots=True)
class KubeContext:
    """A context with its cluster and its user, whose paths are absolute; `trouble` says why it cannot be used."""

    name: str
    file: Path
    namespace: str = ""
    cluster_name: str = ""
    user_name: str = ""
    cluster: Entry = field(default_factory=dict, repr=False)
    user: Entry = field(default_factory=dict, repr=False)
    trouble: str = ""
    user_file: Path | None = None
    """The file with its user, which need not be that of the context."""

    @property
    def server(self) -> str:
        """The address of the API server."""
        return str(self.cluster.get("server") or "")

    @property
    def url(self) -> str:
        """The same without a query or fragment (tools/clientcmd/client_config.go, `ClientConfig`)."""
        return self.server.partition("#")[0].partition("?")[0]

    @property
    def authority(self) -> bytes:
        """The certificate authority of its cluster; empty if it names none, or one that cannot be read."""
        return embedded_or_file(self.cluster, "certificate-authority")

    @property
    def origin(self) -> str:
        """Identifies its cluster even if the context name is reused: the address, and a digest of the authority."""
        return f"{self.server} {hashlib.sha256(self.authority).hexdigest()[:16]}"


@dataclass(frozen=True, slots=True)
class Contexts:
    """The contexts by name, the name of the current one, and an error for each file that cannot be read."""

    by_name: Mapping[str, KubeContext] = field(default_factory=dict)
    current: str = ""
    errors: tuple[str, ...] = ()


class ContextFiles:
    """The kubeconfigs of the user; `read` parses them again only after one of them has changed."""

    def __init__(self, environ: Mapping[str, str] = os.environ) -> None:
        self._environ = environ
        self._signatures: Sequence[tuple[object, ...]] = ()
        self._contexts = Contexts()

    def read(self) -> Contexts:
        """The contexts as they are now."""
        paths = kubeconfig_paths(self._environ)
        signatures = [_signature(path) for path in paths]
        if signatures != self._signatures:
            self._signatures, self._contexts = signatures, read_contexts(paths)
        return self._contexts


def embedded_or_file(entry: Entry, name: str) -> bytes:
    """The content of a field that has a `-data` form; empty if it cannot be read, which opening the context reports."""
    try:
        if encoded := entry.get(f"{name}-data"):
            return base64.b64decode(str(encoded))
        return Path(entry[name]).read_bytes() if entry.get(name) else b""
    except (OSError, ValueError):
        return b""


def kubeconfig_paths(environ: Mapping[str, str] = os.environ) -> list[Path]:
    """The files in $KUBECONFIG, otherwise ~/.kube/config."""
    names = dict.fromkeys(name for name in environ.get(VARIABLE, "").split(os.pathsep) if name)
    return [Path(name) for name in names] or [Path(environ.get("HOME") or Path.home()) / _DEFAULT]


def read_contexts(paths: Iterable[Path]) -> Contexts:
    """Merge these files: the first one that has an entry or a current context wins, and missing files are ignored."""
    configs, errors = [], []
    for path in paths:
        try:
            configs.append((load_kubeconfig(path), path))
        except FileNotFoundError:
            continue
        except (OSError, ValueError) as error:
            errors.append(f"{path}: {getattr(error, 'strerror', None) or error}")
    return replace(merge_kubeconfigs(configs), errors=tuple(errors))


def merge_kubeconfigs(configs: Sequence[SourcedEntry]) -> Contexts:
    """The contexts of these kubeconfigs, each of which is given with its file."""
    entries: dict[str, dict[str, SourcedEntry]] = {part: {} for part in _PARTS}
    for config, path in configs:
        directory = path.absolute().parent
        for part, by_name in entries.items():
            for entry in config.get(part, ()):
                by_name.setdefault(
                    entry.get("name", ""), (_with_absolute_paths(entry.get(part[:-1], {}), directory), path)
                )
    contexts = {name: _context(name, *entry, entries) for name, entry in entries["contexts"].items() if name}
    return Contexts(contexts, next((name for config, _ in configs if (name := config.get("current-context"))), ""))


def load_kubeconfig(path: Path) -> dict[str, Any]:
    """The fields of one file.

    Raises:
        OSError: it cannot be read. ValueError: it is not a kubeconfig, with the line and the reason.
    """
    content = path.read_bytes()
    config = _parse(content) if content else {}
    if config.get("kind", "Config") != "Config":
        raise ValueError(f"this file is not a kubeconfig, but a {config['kind']}")
    for part in _PARTS:
        names = Counter(entry.get("name", "") for entry in config.get(part, ()))
        if repeated := [name for name, count in names.items() if count > 1]:
            raise ValueError(f"two {part} have the name {repeated[0]!r}")
    return config


def _parse(content: bytes) -> dict[str, Any]:
    from core.kube.client.kubeconfig_yaml import KubeconfigText

    try:
        return KubeconfigText(decode_stored(content)).config()
    except EncodingError as error:
        raise ValueError(f"the kubeconfig cannot be read: {error}") from None
    except UnreadableYaml as error:
        mistake = error.mistake
        raise ValueError(f"line {mistake.line}: found {mistake.found}; allowed: {mistake.allowed}") from None


def _signature(path: Path) -> tuple[object, ...]:
    try:
        status = path.stat()
    except OSError:
        return (path, None)
    return path, status.st_mtime_ns, status.st_size, status.st_ino


def _with_absolute_paths(entry: Entry, directory: Path) -> Entry:
    """The entry with absolute paths; a plug-in without a slash is looked up in $PATH."""
    paths: dict[str, Any] = {name: _absolute(entry[name], directory) for name in _FILES if name in entry}
    if os.sep in (command := entry.get("exec", {}).get("command", "")):
        paths["exec"] = entry["exec"] | {"command": _absolute(command, directory)}
    return {**entry, **paths}


def _absolute(name: str, directory: Path) -> str:
    """Like Go's `filepath.Join`, it resolves `..` without following links."""
    return name if name.startswith(os.sep) else os.path.normpath(directory / name)


def _context(name: str, names: Entry, path: Path, entries: Mapping[str, Mapping[str, SourcedEntry]]) -> KubeContext:
    cluster_name, user_name = names.get("cluster", ""), names.get("user", "")
    cluster, _ = entries["clusters"].get(cluster_name, ({}, path))
    user, user_file = entries["users"].get(user_name, ({}, path))
    if "://" not in cluster.get("server", "://"):
        # k8s.io/client-go, rest/url_utils.go, `DefaultServerURL`
        cluster = {**cluster, "server": f"http://{cluster['server']}"}
    if not cluster.get("server", "").lower().startswith("https://"):
        user = {key: value for key, value in user.items() if key in _IMPERSONATION}
    if "server" not in cluster:
        trouble = f"the cluster {cluster_name!r}, which has no server"
    elif user_name and user_name not in entries["users"]:
        trouble = f"the user {user_name!r}, who does not exist"
    else:
        trouble = f"the user {user_name!r}, who has {fault}" if (fault := _fault_of(user)) else ""
    trouble = trouble and f"context {name} in {path} names {trouble}"
    return KubeContext(
        name, path, names.get("namespace", ""), cluster_name, user_name, cluster, user, trouble, user_file
    )


def _fault_of(user: Entry) -> str:
    """Why it is unclear as whom a user logs in (tools/clientcmd/validation.go, `validateAuthInfo`), or ""."""
    if user.keys() & {"token", "tokenFile"} and user.keys() & {"username", "password"}:
        return "both a token and a password"
    if "as" not in user and (extra := [name for name in _IMPERSONATION if user.get(name)]):
        return f"`{extra[0]}` without `as`"
    if "exec" in user:
        return "both `exec` and `auth-provider`" if "auth-provider" in user else _fault_of_plugin(user["exec"])
    if "auth-provider" in user and (provider := user["auth-provider"].get("name", "")) != "oidc":
        successor = _REMOVED_PROVIDERS.get(provider)
        return f"the `auth-provider` {provider!r}, " + (f"now replaced by {successor}" if successor else "not 'oidc'")
    return ""


def _fault_of_plugin(plugin: Entry) -> str:
    if missing := [name for name in ("command", "apiVersion") if name not in plugin]:
        return f"`exec` without `{missing[0]}`"
    if any("name" not in variable for variable in plugin.get("env", ())):
        return "a variable without a name in `exec`"
    if plugin.get("interactiveMode", "Never") not in ("Never", "IfAvailable", "Always"):
        return "an `interactiveMode` other than Never, IfAvailable and Always"
    return ""
