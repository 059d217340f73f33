"""Reads kubeconfigs as kubectl does: several files, merged, with paths relative to the file that contains them.

kubernetes-asyncio also merges files, but takes the current context of the last one, where kubectl takes the first
(k8s.io/client-go, tools/clientcmd/loader.go, `Load`).
"""

from __future__ import annotations

import base64
import hashlib
import os
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from core.model.parsing.encoding import EncodingError, decode_text

VARIABLE = "KUBECONFIG"
_DEFAULT = Path(".kube", "config")
_FILES = ("certificate-authority", "client-certificate", "client-key", "tokenFile")
"""The fields that name files (tools/clientcmd/loader.go, `GetClusterFileReferences`, `GetAuthInfoFileReferences`)."""

_IMPERSONATION = ("as", "as-uid", "as-groups", "as-user-extra")
"""All that is left of a user without TLS: kubectl neither sends credentials there nor runs a login program
(tools/clientcmd/client_config.go, `ClientConfig`)."""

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

    @property
    def server(self) -> str:
        """The address of the API server."""
        return str(self.cluster.get("server") or "")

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
    entries: dict[str, dict[str, SourcedEntry]] = {"clusters": {}, "users": {}, "contexts": {}}
    current, errors = "", []
    for path in paths:
        try:
            config = _load(path)
        except FileNotFoundError:
            continue
        except (OSError, ValueError) as error:
            errors.append(f"{path}: {getattr(error, 'strerror', None) or error}")
            continue
        current = current or str(config.get("current-context") or "")
        for part, by_name in entries.items():
            for name, entry in _entries_by_name(config, part):
                by_name.setdefault(name, (_with_absolute_paths(entry, path.absolute().parent), path))
    contexts = {name: _context(name, entry, path, entries) for name, (entry, path) in entries["contexts"].items()}
    return Contexts(contexts, current, tuple(errors))


def _signature(path: Path) -> tuple[object, ...]:
    try:
        status = path.stat()
    except OSError:
        return (path, None)
    return path, status.st_mtime_ns, status.st_size, status.st_ino


def _load(path: Path) -> Entry:
    import yaml

    try:
        # The pure Python parser takes seconds for some hundred contexts with certificates.
        config = yaml.load(decode_text(path.read_bytes()), Loader=getattr(yaml, "CSafeLoader", yaml.SafeLoader))
    except EncodingError as error:
        raise ValueError(f"the kubeconfig cannot be read: {error}") from None
    except yaml.YAMLError as error:
        mark = getattr(error, "problem_mark", None)
        line = f" in line {mark.line + 1}" if mark is not None else ""
        raise ValueError(f"the kubeconfig is not valid YAML{line}: {getattr(error, 'problem', '')}") from None
    if not isinstance(config, dict | None):
        raise ValueError("this file is not a kubeconfig")
    return config or {}


def _entries_by_name(config: Entry, part: str) -> Iterable[tuple[str, Entry]]:
    """The entries of a list by name; `part` is its plural."""
    for entry in config.get(part) or ():
        fields = entry.get(part[:-1]) if isinstance(entry, dict) else None
        if isinstance(fields, dict | None) and isinstance(entry, dict) and entry.get("name") is not None:
            yield str(entry["name"]), fields or {}


def _with_absolute_paths(entry: Entry, directory: Path) -> Entry:
    """The entry with absolute paths; a plug-in without a slash is looked up in $PATH."""
    paths: dict[str, Any] = {name: str(directory / str(entry[name])) for name in _FILES if entry.get(name)}
    plugin = entry.get("exec")
    if isinstance(plugin, dict) and os.sep in str(plugin.get("command")):
        paths["exec"] = plugin | {"command": str(directory / str(plugin["command"]))}
    return {**entry, **paths}


def _context(
    name: str, context_entry: Entry, path: Path, entries: Mapping[str, Mapping[str, SourcedEntry]]
) -> KubeContext:
    cluster_name, user_name = str(context_entry.get("cluster") or ""), str(context_entry.get("user") or "")
    cluster, _ = entries["clusters"].get(cluster_name, ({}, path))
    user, _ = entries["users"].get(user_name, ({}, path))
    trouble = ""
    if not cluster.get("server"):
        trouble = f"context {name} in {path} names the cluster {cluster_name!r}, which has no server"
    elif user_name and user_name not in entries["users"]:
        trouble = f"context {name} in {path} names the user {user_name!r}, who does not exist"
    if not str(cluster.get("server")).lower().startswith("https://"):
        user = {field: context_entry for field, context_entry in user.items() if field in _IMPERSONATION}
    return KubeContext(
        name, path, str(context_entry.get("namespace") or ""), cluster_name, user_name, cluster, user, trouble
    )
