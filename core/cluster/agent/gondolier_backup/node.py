"""What a node of a cluster has to save. It asks the API with credentials that it has anyway, and does without it."""

from __future__ import annotations

import base64
import json
import os
import re
import ssl
import subprocess
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from http.client import HTTPSConnection
from pathlib import Path
from urllib.parse import urlsplit

from ..gondolier_acme.api import Api
from .parts import SavedEtcd
from .settings import ANNOTATION, JSON
from .sources import Found, Source

ROOTS = ("/var/lib/gondolier-volumes", "/var/lib/gondolier-data")
KUBELET, CONTROLLERS = "/etc/kubernetes/kubelet.kubeconfig", "/etc/kubernetes/controller-manager.kubeconfig"
_WITHDRAWN = "/api/v1/namespaces/kube-system/configmaps?labelSelector=gondolier.io/withdrawn-volume"
ETCDCTL = (
    "/usr/local/bin/etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/etcd/pki/ca.crt "
    "--cert=/etc/etcd/pki/operator.crt --key=/etc/etcd/pki/operator.key --dial-timeout=3s --command-timeout=1800s"
)


def open_api(kubeconfig: str) -> Api:
    """The file is read for each use, since deployments renew it."""
    fields = dict(re.findall(r"^[ -]*([a-z-]+): (\S+)$", Path(kubeconfig).read_text(encoding="utf-8"), re.MULTILINE))
    tls = ssl.create_default_context(cadata=base64.b64decode(fields["certificate-authority-data"]).decode())
    with os.fdopen(os.memfd_create("login"), "wb", buffering=0) as login:
        login.write(b"\n".join(base64.b64decode(fields[f"client-{name}-data"]) for name in ("certificate", "key")))
        tls.load_cert_chain(f"/proc/self/fd/{login.fileno()}")
    return Api(lambda: HTTPSConnection(urlsplit(fields["server"]).netloc, timeout=10, context=tls))


class Node:
    """`memory` is a file with the names of the claims that the API has told of."""

    def __init__(
        self, name: str, memory: Path, connect: Callable[[str], Api] = open_api, roots: Sequence[str] = ROOTS
    ) -> None:
        self._name, self._memory, self._connect, self._roots = name, memory, connect, roots

    def publish(self, status: str) -> None:
        self._connect(KUBELET).patch(f"/api/v1/nodes/{self._name}", {"metadata": {"annotations": {ANNOTATION: status}}})

    def claims(self) -> Found:
        """Every directory of a claim, also if no pod uses it; which copy is the real one is decided when it is read."""
        names, found = dict[str, list[str]](), Found()
        with suppress(FileNotFoundError, ValueError):
            names = json.loads(self._memory.read_text(encoding="utf-8"))
        with suppress(OSError):
            for volume in self._used_volumes():
                if str(Path(_directory(volume)).parent) in self._roots:
                    names[_directory(volume)] = [_claim(volume), volume["metadata"]["name"]]
                else:
                    driver = volume["spec"].get("csi", {}).get("driver")
                    reason = f"its data is with {driver}" if driver else "Gondolier did not create its volume"
                    found.omitted[_claim(volume)] = reason
        for path in self.directories():
            claim, persistent_volume = names.get(str(path)) or _usual_names(path)
            found.sources.append(Source("claim", claim, str(path), persistent_volume, _stamp(path)))
        draft = self._memory.with_suffix(".new")
        draft.write_text(
            json.dumps({it.directory: [it.name, it.persistent_volume] for it in found.sources}), encoding="utf-8"
        )
        draft.replace(self._memory)
        return found

    def directories(self) -> Iterator[Path]:
        """Hidden ones are copies in the making, and `NAME.before-TIME` is former data (`tree.sh`)."""
        for path in sorted(path for root in self._roots for path in Path(root).glob("[!.]*")):
            if path.is_dir() and not re.search(r"\.before-\d{8}T\d{6}", path.name):
                yield path

    def _used_volumes(self) -> Iterator[JSON]:
        """A kubelet may read only the claims of its pods (kubernetes.io, "Using Node Authorization")."""
        api = self._connect(KUBELET)
        pods = api.get(f"/api/v1/pods?fieldSelector=spec.nodeName%3D{self._name}")["items"]
        for namespace, name in sorted({claim for pod in pods for claim in _claims_of(pod)}):
            claim = api.find(f"/api/v1/namespaces/{namespace}/persistentvolumeclaims/{name}")
            bound = claim and claim["spec"].get("volumeName")
            if bound and (volume := api.find(f"/api/v1/persistentvolumes/{bound}")):
                yield volume

    def save_etcd(self, file: Path) -> SavedEtcd:
        """A snapshot of the machine's own member, checked page by page."""
        _run(*ETCDCTL.split(), "snapshot", "save", str(file))
        status = json.loads(_run("/usr/local/bin/etcdutl", "snapshot", "status", str(file), "-w", "json"))
        return self.with_claims(SavedEtcd(str(file), status["revision"], file.stat().st_size))

    def with_claims(self, etcd: SavedEtcd) -> SavedEtcd:
        """The controller manager may list everything (Kubernetes' role system:kube-controller-manager)."""
        try:
            api = self._connect(CONTROLLERS)
            claims, volumes = (api.get(f"/api/v1/persistentvolume{kind}")["items"] for kind in ("claims", "s"))
            withdrawn = [json.loads(note["data"]["manifest"]) for note in api.get(_WITHDRAWN)["items"]]
        except OSError:
            return etcd
        return replace(
            etcd,
            claims=tuple(claim["metadata"]["uid"] for claim in claims),
            local_volumes=tuple(_claim(volume) for volume in volumes if _directory(volume)),
            places=tuple(f"{_node(it)}:{_directory(it)}" for it in (*volumes, *withdrawn) if _directory(it)),
            foreign_volumes=tuple(_claim(it) for it in volumes if "claimRef" in it["spec"] and not _directory(it)),
        )


def _claims_of(pod: JSON) -> Iterator[tuple[str, str]]:
    metadata = pod["metadata"]
    for source in pod["spec"].get("volumes") or ():
        if claim := source.get("persistentVolumeClaim"):
            yield metadata["namespace"], claim["claimName"]
        elif "ephemeral" in source:
            yield metadata["namespace"], f"{metadata['name']}-{source['name']}"


def _usual_names(directory: Path) -> tuple[str, str]:
    """local-path-provisioner names a directory VOLUME_NAMESPACE_CLAIM; the others are from `pods/claims.py`."""
    volume, *claim = directory.name.split("_")
    return (
        ("/".join(claim), volume) if len(claim) == 2 else (f"default/{directory.name}", f"gondolier-{directory.name}")
    )


def _stamp(directory: Path) -> int:
    file = directory.with_name(f".{directory.name}.stamp")
    moment = file.read_text(encoding="utf-8").partition(" ")[0].strip() if file.exists() else ""
    return int(moment) if moment.isdecimal() else 0


def _directory(volume: JSON) -> str:
    return str((volume["spec"].get("hostPath") or volume["spec"].get("local") or {}).get("path", ""))


def _claim(volume: JSON) -> str:
    claim = volume["spec"].get("claimRef")
    return f"{claim['namespace']}/{claim['name']}" if claim else str(volume["metadata"]["name"])


def _node(volume: JSON) -> str:
    terms = volume["spec"].get("nodeAffinity", {}).get("required", {}).get("nodeSelectorTerms", [])
    rules = (rule for term in terms for rule in (*term.get("matchExpressions", ()), *term.get("matchFields", ())))
    by_name = (rule for rule in rules if rule["key"] in ("kubernetes.io/hostname", "metadata.name"))
    return next((str(rule["values"][0]) for rule in by_name if rule["operator"] == "In"), "")


def _run(*command: str) -> str:
    try:
        completed = subprocess.run(command, check=False, capture_output=True, encoding="utf-8", timeout=1900)
    except subprocess.TimeoutExpired:
        raise TimeoutError(f"{Path(command[0]).name} did not end") from None
    if completed.returncode:
        raise OSError(completed.stderr.strip().rpartition("\n")[2].removeprefix("Error: ")[:300])
    return completed.stdout
