"""Requests to Kubernetes' API."""

from __future__ import annotations

import base64
import http.client
import json
import os
import re
import ssl
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from pathlib import Path
from urllib.parse import urlsplit

from core.agent.common.records import JSON

KUBELET = "/etc/kubernetes/kubelet.kubeconfig"


class ApiError(OSError):
    """The API did not do what was asked. Its `detail` is not in the message, since it may quote a key."""

    def __init__(self, message: str, status: int = 0, retry_after: float = 0, detail: str = "") -> None:
        super().__init__(message)
        self.status, self.retry_after, self.detail = status, retry_after, detail


class ServerError(ApiError):
    """The API server failed, as it does without etcd; another one may not."""


class NoAnswer(OSError):
    """The API server cannot be reached."""


class Api:
    """Makes each request on a new connection."""

    def __init__(self, connect: Callable[[], http.client.HTTPConnection]) -> None:
        self._connect = connect

    def find(self, path: str) -> JSON | None:
        return self.request("GET", path, None)

    def get(self, path: str) -> JSON:
        if (live := self.find(path)) is None:
            raise ApiError(f"{path} does not exist; a deployment creates it")
        return live

    def patch(self, path: str, body: JSON, *, over: JSON | None = None) -> None:
        """With `over`, it fails if the object has changed since that was read."""
        version = {"resourceVersion": over["metadata"]["resourceVersion"]} if over else {}
        self.request("PATCH", path, {**body, "metadata": {**body.get("metadata", {}), **version}})

    def request(self, method: str, path: str, body: JSON | None) -> JSON | None:
        try:
            with closing(self._connect()) as connection:
                return dict(json.load(send(connection, method, path, body)))
        except ApiError as error:
            if (method, error.status) != ("GET", 404):
                raise
            return None
        except (OSError, http.client.HTTPException) as error:
            raise NoAnswer(str(error)) from error


class AnyApi(Api):
    """Asks several API servers in turn, beginning with the one that worked last."""

    def __init__(self, servers: Sequence[Api]) -> None:
        self._servers: Sequence[Api] = servers
        self._working: int = 0

    def request(self, method: str, path: str, body: JSON | None) -> JSON | None:
        first, failures = self._working, list[OSError]()
        for index in (*range(first, len(self._servers)), *range(first)):
            try:
                answer: JSON | None = self._servers[index].request(method, path, body)
            except (NoAnswer, ServerError) as failure:
                failures.append(failure)
            else:
                self._working = index
                return answer
        raise failures[0]


def send(
    connection: http.client.HTTPConnection, method: str, path: str, body: JSON | None = None
) -> http.client.HTTPResponse:
    """A successful answer, which is still to be read. Raises `ApiError` for any other."""
    headers = {"Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"}
    connection.request(method, path, json.dumps(body) if body else None, headers)
    if (answer := connection.getresponse()).status < 300:
        return answer
    retry, detail = answer.headers.get("Retry-After", ""), answer.read()[:300].decode(errors="replace")
    kind = ServerError if answer.status >= 500 else ApiError
    message = f"{method} {path.partition('?')[0]}: {answer.status} {answer.reason}"
    raise kind(message, answer.status, float(retry) if retry.isdigit() else 0, detail)


def client_tls(authority: str | Path, certificate: str | Path, key: str | Path) -> ssl.SSLContext:
    tls = ssl.create_default_context(cafile=authority)
    tls.load_cert_chain(certificate, key)
    return tls


def api_at(place: str, tls: ssl.SSLContext, timeout: float = 10) -> Api:
    """The API, or a kubelet, at HOST:PORT."""
    return Api(lambda: http.client.HTTPSConnection(place, timeout=timeout, context=tls))


def open_api(kubeconfig: str = KUBELET, timeout: float = 10) -> Api:
    """The API with a daemon's login. The file is read for each use, since deployments renew it."""
    fields = dict(re.findall(r"^[ -]*([a-z-]+): (\S+)$", Path(kubeconfig).read_text(encoding="utf-8"), re.MULTILINE))
    tls = ssl.create_default_context(cadata=base64.b64decode(fields["certificate-authority-data"]).decode())
    # `ssl` reads a key only from a file, so it gets one that is on no disk.
    with os.fdopen(os.memfd_create("login"), "wb", buffering=0) as login:
        login.write(b"\n".join(base64.b64decode(fields[f"client-{name}-data"]) for name in ("certificate", "key")))
        tls.load_cert_chain(f"/proc/self/fd/{login.fileno()}")
    return api_at(urlsplit(fields["server"]).netloc, tls, timeout)


def pods_on(api: Api, node: str) -> list[JSON]:
    """A kubelet may list the pods of its node (kubernetes.io, "Using Node Authorization")."""
    return list(api.get(f"/api/v1/pods?fieldSelector=spec.nodeName%3D{node}")["items"])


def claims_of(pod: JSON, sources: Sequence[JSON]) -> Iterator[str]:
    """The claims among these of a pod's volumes, as NAMESPACE/NAME."""
    metadata = pod["metadata"]
    for source in sources:
        if "persistentVolumeClaim" in source:
            yield f"{metadata['namespace']}/{source['persistentVolumeClaim']['claimName']}"
        elif "ephemeral" in source:
            # kubernetes.io, "Ephemeral Volumes", "PersistentVolumeClaim naming".
            yield f"{metadata['namespace']}/{metadata['name']}-{source['name']}"


def replica_of(metadata: JSON) -> str:
    """The uid of the StatefulSet or custom resource that controls a pod, whose pods may replicate each other's data.

    A custom resource's group has a dot, and none of Kubernetes' own controllers of pods has one.
    """
    owners = (owner for owner in metadata.get("ownerReferences") or () if owner.get("controller"))
    sets = (owner for owner in owners if owner["kind"] == "StatefulSet" or "." in owner["apiVersion"])
    return next((str(owner["uid"]) for owner in sets), "")
