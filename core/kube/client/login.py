"""Credentials that change while a client is open: those of plug-ins and of token files."""

from __future__ import annotations

import asyncio
import json
import os
import time
from asyncio.subprocess import DEVNULL, PIPE
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Protocol

import msgspec

from core.kube.client.contexts import Entry, KubeContext
from core.support.errors import Refusal, Trouble

_TOKEN_SECONDS = 60.0
"""How long the content of a token file is used (k8s.io/client-go, transport/token_source.go, `NewFileTokenSource`)."""

_EXTENSION = "client.authentication.k8s.io/exec"
"""The extension of a cluster that holds settings for its plug-in (tools/clientcmd/client_config.go)."""

_CLUSTER_INFO = ("server", "tls-server-name", "insecure-skip-tls-verify", "proxy-url", "disable-compression")
_MAX_LINES = 20


@dataclass(frozen=True, slots=True)
class Credential:
    """A token, or a certificate with its key as PEM; valid until `expires`, in seconds since the epoch."""

    token: str = field(default="", repr=False)
    certificate: str = field(default="", repr=False)
    key: str = field(default="", repr=False)
    expires: float = float("inf")


class Login(Protocol):
    """A source of credentials; `message` is a prompt for the user, such as a URL to open in a browser."""

    message: str

    async def credential(self) -> Credential:
        """The valid credential; it is cached.

        Raises:
            Trouble: there is none, with the reason.
        """
        ...

    def reject(self, credential: Credential) -> None:
        """Forget a credential that the server did not accept."""
        ...


def login_of(context: KubeContext, clock: Callable[[], float] = time.time) -> Login | None:
    """The login of a context whose credentials change, None if they are fixed or there are none."""
    user = context.user
    if isinstance(user.get("exec"), dict) and not (user.get("token") or user.get("client-certificate")):
        return PluginLogin(context, clock)
    if user.get("tokenFile"):
        return TokenFile(Path(user["tokenFile"]), clock, str(user.get("token") or ""))
    return None


class TokenFile:
    """A file whose token is replaced from time to time.

    While it cannot be read, the token that was read last is used, or else `fallback`, the user's `token`
    (k8s.io/client-go, transport/round_trippers.go, `NewBearerAuthWithRefreshRoundTripper`).
    """

    message = ""

    def __init__(self, path: Path, clock: Callable[[], float] = time.time, fallback: str = "") -> None:
        self._path = path
        self._token = fallback
        self._clock = clock
        self._cached: Credential | None = None

    async def credential(self) -> Credential:
        now = self._clock()
        if self._cached is None or now >= self._cached.expires:
            try:
                self._token = self._path.read_text(encoding="utf-8").strip() or self._token
            except (OSError, ValueError) as error:
                if not self._token:
                    raise Trouble(f"the token cannot be read: {error}", where=str(self._path)) from None
            self._cached = Credential(self._token, expires=now + _TOKEN_SECONDS)
        return self._cached

    def reject(self, credential: Credential) -> None:
        if self._cached is credential:
            self._cached = None


class _Status(msgspec.Struct, frozen=True, rename="camel"):
    token: str = ""
    client_certificate_data: str = ""
    client_key_data: str = ""
    expiration_timestamp: str | None = None


class _ExecCredential(msgspec.Struct, frozen=True, rename="camel"):
    api_version: str
    kind: str
    status: _Status | None = None


class PluginLogin:
    """A credential plug-in (`exec`); several requests at the same time start it once.

    The rules are those of k8s.io/client-go, plugin/pkg/client/auth/exec/exec.go. kubernetes-asyncio runs plug-ins, too,
    but does not cache their credentials, pass them the cluster, or show their prompts.
    """

    def __init__(self, context: KubeContext, clock: Callable[[], float] = time.time) -> None:
        self._context = context
        self._config: Entry = context.user["exec"]
        self._clock = clock
        self._cached: Credential | None = None
        self._running = asyncio.Lock()
        self.message = ""

    async def credential(self) -> Credential:
        async with self._running:
            if self._cached is None or self._clock() >= self._cached.expires:
                self._cached = await self._obtain()
            return self._cached

    def reject(self, credential: Credential) -> None:
        if self._cached is credential:
            self._cached = None

    async def _obtain(self) -> Credential:
        if self._config.get("interactiveMode") == "Always":
            raise Refusal(
                f"the login program {self._command[0]} needs a terminal",
                where=f"context {self._context.name}",
                fix="log in with it in a shell first, and let it keep the credentials",
            )
        output, errors, status = await self._run()
        if status:
            reason = " ".join(errors[-_MAX_LINES:]) or "no error output"
            raise self._trouble(f"the login failed: {self._command[0]} exited with {status}: {reason}")
        return self._read(output)

    @property
    def _command(self) -> Sequence[str]:
        return str(self._config.get("command") or ""), *map(str, self._config.get("args") or ())

    async def _run(self) -> tuple[bytes, list[str], int]:
        """Run the plug-in; its prompts are shown while it runs."""
        try:
            process = await asyncio.create_subprocess_exec(
                *self._command, env=self._environment(), stdin=DEVNULL, stdout=PIPE, stderr=PIPE
            )
        except (OSError, ValueError) as error:
            cause = "was not found" if isinstance(error, FileNotFoundError) else f"cannot be started: {error}"
            hint = str(self._config.get("installHint") or "").strip() or "install it, or correct the kubeconfig"
            raise self._trouble(f"the login program {self._command[0]} {cause}", hint) from None
        assert process.stdout is not None
        assert process.stderr is not None
        try:
            output, errors = await asyncio.gather(process.stdout.read(), self._read_prompts(process.stderr))
            return output, errors, await process.wait()
        finally:
            self.message = ""
            if process.returncode is None:
                process.kill()
                await process.wait()

    async def _read_prompts(self, stream: asyncio.StreamReader) -> list[str]:
        lines: list[str] = []
        async for line in stream:
            if text := line.decode(errors="replace").strip():
                lines = [*lines, text][-_MAX_LINES:]
                self.message = " ".join(lines)
        return lines

    def _environment(self) -> Mapping[str, str]:
        configured = {str(entry["name"]): str(entry.get("value") or "") for entry in self._config.get("env") or ()}
        spec: dict[str, Any] = {"interactive": False}
        if self._config.get("provideClusterInfo"):
            spec["cluster"] = _cluster_info(self._context.cluster)
        info = {"apiVersion": self._config.get("apiVersion"), "kind": "ExecCredential", "spec": spec}
        return {**os.environ, **configured, "KUBERNETES_EXEC_INFO": json.dumps(info)}

    def _read(self, output: bytes) -> Credential:
        try:
            exec_credential = msgspec.json.decode(output, type=_ExecCredential)
            expires = _seconds(exec_credential.status.expiration_timestamp) if exec_credential.status else 0.0
        except (msgspec.MsgspecError, ValueError) as error:
            raise self._trouble(f"{self._command[0]} did not print credentials: {error}") from None
        status, version = exec_credential.status, self._config.get("apiVersion")
        if exec_credential.api_version != version:
            raise self._trouble(
                f"{self._command[0]} answers with {exec_credential.api_version}, the kubeconfig has {version}"
            )
        if status is None or not (status.token or status.client_certificate_data):
            raise self._trouble(f"{self._command[0]} printed neither a token nor a certificate")
        if bool(status.client_certificate_data) != bool(status.client_key_data):
            raise self._trouble(f"{self._command[0]} printed only one of certificate and key")
        return Credential(status.token, status.client_certificate_data, status.client_key_data, expires)

    def _trouble(self, text: str, fix: str = "") -> Trouble:
        return Trouble(text, where=f"context {self._context.name}", fix=fix)


def _cluster_info(cluster: Entry) -> Entry:
    """The cluster as a plug-in gets it (k8s.io/client-go, rest/exec.go, `ConfigToExecCluster`)."""
    info = {name: cluster[name] for name in _CLUSTER_INFO if cluster.get(name)}
    if encoded := cluster.get("certificate-authority-data"):
        info["certificate-authority-data"] = encoded
    elif path := cluster.get("certificate-authority"):
        import base64

        info["certificate-authority-data"] = base64.b64encode(Path(path).read_bytes()).decode()
    extensions = {entry.get("name"): entry.get("extension") for entry in cluster.get("extensions") or ()}
    return info | ({"config": extensions[_EXTENSION]} if _EXTENSION in extensions else {})


def _seconds(timestamp: str | None) -> float:
    """The time in seconds since the epoch; without one, the credential is valid until the server rejects it."""
    from datetime import datetime

    return float("inf") if timestamp is None else datetime.fromisoformat(timestamp).timestamp()
