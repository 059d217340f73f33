"""Credential plug-ins (`exec`), by the rules of k8s.io/client-go, plugin/pkg/client/auth/exec/exec.go."""

from __future__ import annotations

import base64
import json
import math
import os
import time
from collections.abc import Callable, Mapping
from datetime import datetime
from typing import Any

import msgspec

from core.api.live.contexts import LoginEvent
from core.kube.client.contexts import Entry, KubeContext
from core.kube.client.credentials import Clock, ClusterLogin, Credential
from core.kube.client.plugin_process import PluginProcess, PluginTerminal
from core.support.decodable import decodable
from core.support.errors import Refusal, Trouble
from core.support.programs import is_missing

Listener = Callable[[LoginEvent], None]

_EXTENSION = "client.authentication.k8s.io/exec"
"""The extension of a cluster that holds settings for its plug-in (tools/clientcmd/client_config.go)."""

_CLUSTER_INFO = ("tls-server-name", "insecure-skip-tls-verify", "proxy-url", "disable-compression")


class _Status(msgspec.Struct, frozen=True, rename="camel"):
    token: str | None = None
    client_certificate_data: str | None = None
    client_key_data: str | None = None
    expiration_timestamp: str | None = None


class _ExecCredential(msgspec.Struct, frozen=True, rename="camel"):
    api_version: str
    kind: str
    status: _Status | None = None


class PluginLogin(ClusterLogin):
    """A plug-in; `listener` returns who is told about its runs, None if they may use this program's terminal."""

    def __init__(
        self, context: KubeContext, clock: Clock = time.time, listener: Callable[[], Listener | None] = lambda: None
    ) -> None:
        super().__init__(clock)
        self.context = context
        self._config: Entry = context.user["exec"]
        self._program: str = self._config["command"]
        self._listener = listener
        self._process: PluginProcess | None = None
        self._unproven = False
        """Whether the credential replaces a rejected one, and has not been accepted yet."""
        self._futile = False
        """Whether the server rejected that one, too."""

    @property
    def message(self) -> str:
        return self._process.message if self._process is not None and self._attempt is not None else ""

    def accept(self, credential: Credential) -> None:
        if self._cached is credential:
            self._unproven = False

    def reject(self, credential: Credential) -> bool:
        """A login whose fresh credential is rejected is not repeated; the credential may still serve other requests."""
        with self._lock:
            if self._cached is not credential:
                return True
            if not (self._unproven or self._futile):
                self._cached, self._unproven = None, True
                return True
            reported, self._futile = self._futile, True
        if not reported:
            self._tell(LoginEvent(self.context.name, "failed", f"the server rejects the login of {self._program}"))
        return False

    def retry(self) -> None:
        super().retry()
        with self._lock:
            if self._futile:
                self._cached, self._unproven, self._futile = None, True, False

    def stop(self) -> None:
        """End the plug-in if it runs."""
        if self._process is not None:
            self._process.stop()

    def _obtain(self, ahead: float) -> Credential:
        self._failures.check()
        process = self._process = PluginProcess() if self._listener() is None else PluginTerminal(self._report)
        try:
            credential = self._read(self._output(process))
        except Trouble as trouble:
            # Who was asked and has not answered rightly does not want to be asked again.
            self._failures.record(trouble, final=process.asked)
            self._tell(LoginEvent(self.context.name, "failed", str(trouble)))
            raise
        self._failures.forget()
        self._futile = False
        self._tell(LoginEvent(self.context.name, "succeeded"))
        return credential

    def _output(self, process: PluginProcess) -> bytes:
        mode = self._config.get("interactiveMode")
        if mode == "Always" and not process.has_terminal:
            fix = "run the command at a terminal, with nothing piped into it"
            raise Refusal(f"the login program {self._program} needs a terminal", fix=fix)
        interactive = mode != "Never" and process.has_terminal
        command = self._program, *self._config.get("args", ())
        variables = self._environment(interactive)
        try:
            output = process.run(command, variables, interactive=interactive)
        except (OSError, ValueError) as error:
            cause = "was not found" if is_missing(self._program, error, variables) else f"cannot be started: {error}"
            hint = self._config.get("installHint", "").strip() or "install it, or correct the kubeconfig"
            raise Trouble(f"the login program {self._program} {cause}", fix=hint) from None
        if process.status:
            raise Trouble(_describe_failure(self._program, process))
        return output

    def _environment(self, interactive: bool) -> Mapping[str, str]:
        configured = {entry["name"]: entry.get("value", "") for entry in self._config.get("env", ())}
        spec: dict[str, Any] = {"interactive": interactive}
        if self._config.get("provideClusterInfo"):
            spec["cluster"] = cluster_info(self.context)
        info = {"apiVersion": self._config.get("apiVersion"), "kind": "ExecCredential", "spec": spec}
        return {**os.environ, **configured, "KUBERNETES_EXEC_INFO": json.dumps(info)}

    def _read(self, output: bytes) -> Credential:
        try:
            answer = msgspec.json.decode(output, type=decodable(_ExecCredential))
            status = answer.status or _Status()
            expires = _seconds(status.expiration_timestamp)
        except (msgspec.MsgspecError, ValueError) as error:
            raise Trouble(f"{self._program} did not print credentials: {error}") from None
        if answer.api_version != (version := self._config.get("apiVersion")):
            raise Trouble(f"{self._program} answers with {answer.api_version}, the kubeconfig has {version}")
        if not (status.token or status.client_certificate_data):
            raise Trouble(f"{self._program} printed neither a token nor a certificate")
        if bool(status.client_certificate_data) != bool(status.client_key_data):
            raise Trouble(f"{self._program} printed only one of certificate and key")
        return Credential(
            status.token or "", status.client_certificate_data or "", status.client_key_data or "", expires
        )

    def _report(self, process: PluginTerminal) -> None:
        if process.asked:
            self._tell(LoginEvent(self.context.name, "asks", self._program, process))
        else:
            self._tell(LoginEvent(self.context.name, "waits", process.message))

    def _tell(self, event: LoginEvent) -> None:
        if (listener := self._listener()) is not None:
            listener(event)


def cluster_info(context: KubeContext) -> Entry:
    """The cluster as a plug-in gets it (k8s.io/client-go, rest/exec.go, `ConfigToExecCluster`)."""
    cluster = context.cluster
    info = {"server": context.url} | {name: cluster[name] for name in _CLUSTER_INFO if cluster.get(name)}
    if authority := context.authority:
        info["certificate-authority-data"] = base64.b64encode(authority).decode()
    extensions = {entry.get("name"): entry.get("extension") for entry in cluster.get("extensions", ())}
    return info | {"config": extensions.get(_EXTENSION)}


def _describe_failure(program: str, process: PluginProcess) -> str:
    if process.stopped or (process.status or 0) < 0:
        return f"the login with {program} was cancelled"
    reason = f": {process.message}" if process.message else ""
    return f"the login failed: {program} exited with {process.status}{reason}"


def _seconds(timestamp: str | None) -> float:
    """The time in seconds since the epoch; without one, the credential is valid until the server rejects it."""
    expires = None if timestamp is None else datetime.fromisoformat(timestamp)
    # Plug-ins in Go print the year 1 for a time that is not set.
    return math.inf if expires is None or expires.year == 1 else expires.timestamp()
