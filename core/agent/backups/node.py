"""What a node of a cluster has to save. It asks the API with credentials that it has anyway, and does without it."""

from __future__ import annotations

import json
import re
import subprocess
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from core.agent.backups.parts import SavedEtcd
from core.agent.backups.settings import ANNOTATION
from core.agent.backups.sources import Source, Volumes
from core.agent.common.files import write_file
from core.agent.common.kubernetes import KUBELET, Api, claims_of, open_api, pods_on, replica_of
from core.agent.common.records import JSON

ROOTS = ("/var/lib/gondolier-volumes", "/var/lib/gondolier-data")
CONTROLLERS = "/etc/kubernetes/controller-manager.kubeconfig"
_WITHDRAWN = "/api/v1/namespaces/kube-system/configmaps?labelSelector=gondolier.io/withdrawn-volume"
ETCDCTL = (
    "/usr/local/bin/etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/etcd/pki/ca.crt "
    "--cert=/etc/etcd/pki/operator.crt --key=/etc/etcd/pki/operator.key --dial-timeout=3s --command-timeout=1800s"
)


class Node:
    """`memory` is a file with the names of the claims that the API has told of."""

    def __init__(
        self, name: str, memory: Path, connect: Callable[[str], Api] = open_api, roots: Sequence[str] = ROOTS
    ) -> None:
        self._name, self._memory, self._connect, self._roots = name, memory, connect, roots

    def publish(self, status: str) -> None:
        self._connect(KUBELET).patch(f"/api/v1/nodes/{self._name}", {"metadata": {"annotations": {ANNOTATION: status}}})

    def claims(self) -> Volumes:
        """Every directory of a claim, also if no pod uses it; which copy is the real one is decided when it is read."""
        names, sets, present = dict[str, list[str]](), dict[str, str](), Volumes()
        with suppress(FileNotFoundError, ValueError):
            names = json.loads(self._memory.read_text(encoding="utf-8"))
        with suppress(OSError):
            for volume, replica_set in self._used_volumes():
                sets[_directory(volume)] = replica_set
                if str(Path(_directory(volume)).parent) in self._roots:
                    names[_directory(volume)] = [claim_or_name(volume), volume["metadata"]["name"]]
                else:
                    driver = volume["spec"].get("csi", {}).get("driver")
                    reason = f"its data is with {driver}" if driver else "Gondolier did not create its volume"
                    present.omitted[claim_or_name(volume)] = reason
        for path in self.directories():
            claim, persistent_volume = names.get(str(path)) or _usual_names(path)
            source = Source("claim", claim, str(path), persistent_volume, _stamp(path), sets.get(str(path), ""))
            present.sources.append(source)
        names = {source.directory: [source.name, source.persistent_volume] for source in present.sources}
        write_file(self._memory, json.dumps(names))
        return present

    def directories(self) -> Iterator[Path]:
        """Hidden ones are copies in the making, and `NAME.before-TIME` is former data (`tree.sh`)."""
        for path in sorted(path for root in self._roots for path in Path(root).glob("[!.]*")):
            if path.is_dir() and not re.search(r"\.before-\d{8}T\d{6}", path.name):
                yield path

    def _used_volumes(self) -> Iterator[tuple[JSON, str]]:
        """Each with the set of its pod. A kubelet may read only the claims of its pods."""
        api = self._connect(KUBELET)
        pods = pods_on(api, self._name)
        sets = {
            name: replica_of(pod["metadata"]) for pod in pods for name in claims_of(pod, pod["spec"].get("volumes", ()))
        }
        for path in sorted(sets):
            namespace, _, name = path.partition("/")
            claim = api.find(f"/api/v1/namespaces/{namespace}/persistentvolumeclaims/{name}")
            bound = claim and claim["spec"].get("volumeName")
            if bound and (volume := api.find(f"/api/v1/persistentvolumes/{bound}")):
                yield volume, sets[path]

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
            local_volumes=tuple(claim_or_name(volume) for volume in volumes if _directory(volume)),
            places=tuple(f"{_node(each)}:{_directory(each)}" for each in (*volumes, *withdrawn) if _directory(each)),
            foreign_volumes=tuple(
                claim_or_name(each) for each in volumes if "claimRef" in each["spec"] and not _directory(each)
            ),
        )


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


def claim_or_name(volume: JSON) -> str:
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
