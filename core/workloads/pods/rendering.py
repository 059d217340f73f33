"""Builds the Kubernetes manifests of a KubernetesPod; no I/O, and the same declaration always gives the same manifests.

The digest covers the whole declaration except the number of replicas, which is compared separately.
"""

from __future__ import annotations

import base64
import hashlib
import re
import shlex
from collections.abc import Iterable, Iterator, Mapping
from pathlib import PurePosixPath
from typing import Any

import msgspec

from core.kube.rows import DIGEST
from core.model.ports.endpoint import LOOPBACK
from core.model.schema.container import (
    Application,
    ApplicationPort,
    ClaimVolume,
    CommandProbe,
    DockerVolume,
    HostPathVolume,
    HttpProbe,
    Probe,
    Resources,
)
from core.model.schema.container_settings import SHARED_MEMORY
from core.model.schema.image_names import with_registry
from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Protocol, Scope
from core.store.vault import MarkedSecret
from core.workloads.pods.process_settings import give_files_to_owners, pod_settings, security_context
from core.workloads.pods.scheduling import on_one_machine, with_patience, with_scheduling_rules
from core.workloads.tenant import APPLICATION, SOLE_TENANT, Tenant
from core.workloads.variable_expansion import escape_for_kubelet, expand_probe_argument, sort_by_dependency
from core.workloads.variables import Value, Variables, is_file

Manifest = dict[str, Any]

SECRETS = "gondolier.io/secrets"
FILES = "gondolier.io/files"
NOT_PUBLISHED = "none"
RECREATE = "Recreate"

API_VERSIONS = {"Deployment": "apps/v1", "ReplicationController": "v1", "Pod": "v1"}
RESOURCES = {"Deployment": "deployments", "ReplicationController": "replicationcontrollers", "Pod": "pods"}

_MAX_NAME_LENGTH = 63
_START_SECONDS = 86400
"""After this long without a listener, the kubelet restarts a container."""

_INVALID_IN_KEY = re.compile(r"[^A-Za-z0-9._-]")


def workload_manifest(
    pod: KubernetesPod, variables: Variables, tenant: Tenant = SOLE_TENANT, current_replicas: int = 0
) -> Manifest | None:
    """The Deployment, ReplicationController or bare Pod; None for a pod without applications.

    `variables` has the values for all applications; secret ones appear only as references. An autoscaled pod keeps its
    `current_replicas` number of replicas.
    """
    if not pod.applications:
        return None
    kind = pod.effective_workload
    template = {"metadata": {"labels": _pod_labels(pod, tenant)}, "spec": _pod_spec(pod, variables, tenant)}
    manifest = _base_manifest(API_VERSIONS[kind], kind, pod.name, _pod_labels(pod, tenant), tenant)
    match kind:
        case "Pod":
            manifest["spec"] = template["spec"]
        case "ReplicationController":
            manifest["spec"] = {"selector": tenant.replica_labels(pod.name), "template": template}
        case "Deployment":
            manifest["spec"] = {"selector": {"matchLabels": tenant.replica_labels(pod.name)}, "template": template}
    # Pods do not restart when a Secret changes, so these digests change their template.
    digests = {SECRETS: _secrets_digest(variables), FILES: _files_digest(pod)}
    manifest["metadata"]["annotations"] = {key: digest for key, digest in digests.items() if digest}
    manifest = with_digest(manifest)
    # Not in the digest, so that pods from earlier releases keep running until their declaration changes.
    for application, container in zip(pod.applications, template["spec"]["containers"], strict=True):
        container.update(_start_probe(application))
    if len(pod.applications) > 1:
        # Not through their Services, which have no endpoint until the whole pod is ready.
        names = [application.name for application in pod.applications if application.ports]
        template["spec"] |= {"hostAliases": [{"ip": LOOPBACK, "hostnames": names}]} if names else {}
    if kind == "Pod":
        manifest["spec"] = with_patience(manifest["spec"], pod, tenant)
    else:
        template["spec"] = with_patience(with_scheduling_rules(template["spec"], pod, tenant), pod, tenant)
        manifest["spec"]["replicas"] = pod.clamp_replicas(current_replicas)
    if kind == "Deployment":
        # Nor is the strategy, which changes without new pods.
        manifest["spec"]["strategy"] = {"type": RECREATE if pod.exclusive_volumes else "RollingUpdate"}
    return manifest


def port_to_await(application: Application) -> int | None:
    """The port that must accept connections if there is no probe. A kubelet cannot reach those of the scope `host`."""
    ports = (port for port in application.ports if port.protocol is Protocol.TCP and port.scope is not Scope.HOST)
    return None if application.probe else next((port.port for port in ports if port.check), None)


def _start_probe(application: Application) -> Manifest:
    """Unlike a readiness probe, it ends with its first success; some servers lock out clients that only connect."""
    probe = {"tcpSocket": {"port": port_to_await(application)}, "periodSeconds": 1, "failureThreshold": _START_SECONDS}
    return {"startupProbe": probe} if port_to_await(application) else {}


def has_service(application: Application) -> bool:
    """Whether an application has a port that can be reached from outside its pod."""
    return any(port.scope is not Scope.HOST for port in application.ports)


def service_name(pod: str, application: str, *, unique: bool = True) -> str:
    """`<pod>-<application>`: a DNS label that starts with a letter.

    A name that is too long, or already used by another application (`unique` false), ends with a hash of both parts.
    """
    plain = f"{pod}-{application}"
    plain = plain if plain[0].isalpha() else f"s-{plain}"
    if unique and len(plain) <= _MAX_NAME_LENGTH:
        return plain
    return _shorten(plain, f"{pod}/{application}")


def _pod_labels(pod: KubernetesPod, tenant: Tenant) -> dict[str, str]:
    """The pod's declared labels, and the identifying ones, which take precedence."""
    return dict(pod.labels) | tenant.labels(pod.name)


def digest_of(manifest: Manifest) -> str:
    """The digest in a manifest's annotations."""
    digest: str = manifest["metadata"]["annotations"][DIGEST]
    return digest


def _base_manifest(version: str, kind: str, name: str, labels: dict[str, str], tenant: Tenant) -> Manifest:
    metadata = {"name": name, "namespace": tenant.namespace, "labels": labels, "annotations": {}}
    return {"apiVersion": version, "kind": kind, "metadata": metadata}


def with_digest(manifest: Manifest) -> Manifest:
    """The manifest with its digest, also in its pod template, so that each pod shows its declaration's version."""
    text = msgspec.json.encode(manifest, order="sorted")
    annotation = {DIGEST: hashlib.sha256(text).hexdigest()[:16]}
    manifest["metadata"]["annotations"] |= annotation
    if "template" in manifest.get("spec", {}):
        manifest["spec"]["template"]["metadata"]["annotations"] = annotation
    return manifest


def _pod_spec(pod: KubernetesPod, variables: Variables, tenant: Tenant) -> Manifest:
    spec: Manifest = {
        "containers": [
            _container(pod.name, application, variables[application.name]) for application in pod.applications
        ]
    }
    parts = {
        "initContainers": _chown_containers(pod),
        "volumes": [*_volumes(pod), *_file_volumes(pod)],
        "affinity": on_one_machine(pod, tenant),
    }
    if any(with_registry(application.image).startswith(tenant.private_images) for application in pod.applications):
        spec["imagePullSecrets"] = [{"name": tenant.pull_secret}]
    for application, container in zip(pod.applications, spec["containers"], strict=True):
        give_files_to_owners(application, container, parts, volume_name(application.name, "owned"))
    return spec | {key: value for key, value in parts.items() if value} | pod_settings(pod, tenant)


def _volumes(pod: KubernetesPod) -> list[Manifest]:
    return [
        {"name": volume_name(application.name, path)} | volume_source(volume)
        for application in pod.applications
        for path, volume in sorted(application.volumes.items())
    ]


def _file_volumes(pod: KubernetesPod) -> list[Manifest]:
    return [volume for application in pod.applications for volume in _own_volumes(pod.name, application)]


def _own_volumes(pod: str, application: Application) -> Iterator[Manifest]:
    """The volumes for an application's files and shared memory."""
    name = application.name
    if texts := application.file_texts:
        items = {"items": _items(application, texts)} if application.file_modes.keys() & texts else {}
        yield {"name": volume_name(name, "files"), "secret": {"secretName": files_name(pod, name), **items}}
    if application.secret_files:
        secret = {"secretName": secret_name(pod, name), "items": _items(application, application.secret_files)}
        yield {"name": volume_name(name, "secrets"), "secret": secret}
    if size := application.shared_memory:
        yield {"name": volume_name(name, SHARED_MEMORY), "emptyDir": {"medium": "Memory", "sizeLimit": size}}


def _items(application: Application, paths: Iterable[str]) -> list[Manifest]:
    modes = {path: {"mode": mode} for path, mode in application.file_modes.items()}
    return [{"key": file_key(path), "path": file_key(path), **modes.get(path, {})} for path in paths]


def _own_mounts(application: Application) -> Iterator[Manifest]:
    for path in sorted(application.files):
        volume = volume_name(application.name, "secrets" if path in application.secret_files else "files")
        yield {"name": volume, "mountPath": path, "subPath": file_key(path), "readOnly": True}
    if application.shared_memory:
        yield {"name": volume_name(application.name, SHARED_MEMORY), "mountPath": SHARED_MEMORY}


def _chown_containers(pod: KubernetesPod) -> list[Manifest]:
    """Init containers that give an application's volumes to the user it runs as.

    They use the application's own image, which is needed anyway.
    """
    return [_chown_container(application) for application in pod.applications if _owned_volumes(application)]


def _owned_volumes(application: Application) -> dict[str, int | str]:
    volumes = sorted(application.volumes.items())
    return {
        path: volume.owner for path, volume in volumes if isinstance(volume, ClaimVolume) and volume.owner is not None
    }


def chown_name(application: Application) -> str:
    """The name of the init container that gives an application's claims to their `owner`."""
    return _shorten(f"own-{application.name}", application.name)


def _chown_container(application: Application) -> Manifest:
    owned = _owned_volumes(application)
    command = " && ".join(f"chown {user} {shlex.quote(path)}" for path, user in owned.items())
    return {
        "name": chown_name(application),
        "image": application.image,
        "command": ["sh", "-c", escape_for_kubelet(command)],
        "securityContext": {"runAsUser": 0},
        "volumeMounts": [_mount(application.name, path, application.volumes[path]) for path in owned],
    }


def _container(pod: str, application: Application, values: Mapping[str, Value]) -> Manifest:
    container: Manifest = {"name": application.name, "image": application.image}
    parts = {
        "command": [escape_for_kubelet(word) for word in application.entrypoint],
        "args": [escape_for_kubelet(argument) for argument in application.command],
        "env": [_variable(pod, application.name, *variable) for variable in sort_by_dependency(values).items()],
        "ports": [_container_port(port) for port in application.ports],
        "volumeMounts": [
            *(_mount(application.name, *volume) for volume in sorted(application.volumes.items())),
            *_own_mounts(application),
        ],
        "securityContext": security_context(application),
        "workingDir": application.working_directory,
        "resources": _resources(application.resources),
        "readinessProbe": _probe(application.probe, values) if application.probe else {},
        "livenessProbe": _probe(application.liveness, values) if application.liveness else {},
    }
    return container | {key: value for key, value in parts.items() if value}


def _variable(pod: str, application: str, name: str, value: Value) -> Manifest:
    if isinstance(value, MarkedSecret):
        return {"name": name, "valueFrom": {"secretKeyRef": {"name": secret_name(pod, application), "key": name}}}
    return {"name": name, "value": escape_for_kubelet(value)}


def secret_name(pod: str, application: str) -> str:
    """The name of the Secret with an application's secret variables."""
    return service_name(pod, application, unique=False)


def secret_manifest(
    pod: KubernetesPod, application: Application, values: Mapping[str, Value], tenant: Tenant = SOLE_TENANT
) -> Manifest | None:
    """The Secret with an application's secret variables and files, or None; its digest is made from their marks."""
    secrets = {name: value for name, value in sorted(values.items()) if isinstance(value, MarkedSecret)}
    if not secrets:
        return None
    name = secret_name(pod.name, application.name)
    manifest = _base_manifest("v1", "Secret", name, _application_labels(pod, application, tenant), tenant)
    manifest["metadata"]["annotations"] = {DIGEST: _secrets_digest({application.name: secrets})}
    manifest["data"] = {file_key(key) if is_file(key) else key: _base64(value.data) for key, value in secrets.items()}
    return manifest


def _base64(data: bytes) -> str:
    return base64.b64encode(data).decode()


def _application_labels(pod: KubernetesPod, application: Application, tenant: Tenant) -> dict[str, str]:
    return tenant.labels(pod.name) | {APPLICATION: application.name}


def _secrets_digest(variables: Variables) -> str:
    """A digest of all secrets, made from their marks; empty if there are none."""
    marks = [
        (application, name, value.mark)
        for application, values in sorted(variables.items())
        for name, value in sorted(values.items())
        if isinstance(value, MarkedSecret)
    ]
    return hashlib.sha256(msgspec.json.encode(marks)).hexdigest()[:16] if marks else ""


def file_key(path: str) -> str:
    """A file's key in its Secret, where keys cannot have slashes."""
    return _shorten(_INVALID_IN_KEY.sub("-", PurePosixPath(path).name), path)


def files_name(pod: str, application: str) -> str:
    """The name of the Secret with the texts of an application's files; no application's `secret_name` has its hash."""
    return _shorten(f"{pod}-{application}-files", f"{pod}/{application}/files")


def files_manifest(pod: KubernetesPod, application: Application, tenant: Tenant = SOLE_TENANT) -> Manifest | None:
    """The texts of an application's files, or None. They often have passwords, and viewers may read a ConfigMap."""
    if not application.file_texts:
        return None
    name = files_name(pod.name, application.name)
    manifest = _base_manifest("v1", "Secret", name, _application_labels(pod, application, tenant), tenant)
    manifest["data"] = {file_key(path): _base64(text.encode()) for path, text in application.file_texts.items()}
    return with_digest(manifest)


def _files_digest(pod: KubernetesPod) -> str:
    """A digest of all files; empty if there are none."""
    texts = [(application.name, *file) for application in pod.applications for file in application.file_texts.items()]
    return hashlib.sha256(msgspec.json.encode(texts)).hexdigest()[:16] if texts else ""


def _container_port(port: ApplicationPort) -> Manifest:
    return {"containerPort": port.port, "protocol": str(port.protocol)}


def volume_name(application: str, path: str) -> str:
    """A volume's name in its pod, derived from the application and path."""
    return _shorten(application, f"{application}:{path}")


def volume_source(volume: DockerVolume) -> Manifest:
    """The fields of a pod's volume, apart from its name."""
    if isinstance(volume, HostPathVolume):
        return {"hostPath": {"path": volume.path}}
    if isinstance(volume, ClaimVolume):
        return {"persistentVolumeClaim": {"claimName": volume.claim, "readOnly": volume.read_only}}
    return {"emptyDir": {}}


def _mount(application: str, path: str, volume: DockerVolume) -> Manifest:
    mount: Manifest = {"name": volume_name(application, path), "mountPath": path}
    is_read_only = isinstance(volume, ClaimVolume | HostPathVolume) and volume.read_only
    return mount | ({"readOnly": True} if is_read_only else {})


def _resources(resources: Resources) -> Manifest:
    amounts = {"requests": resources.requests, "limits": resources.limits}
    declared = {
        name: amount.model_dump(include={"cpu", "memory"}, exclude_none=True) for name, amount in amounts.items()
    }
    return {name: amount for name, amount in declared.items() if amount}


def _probe(probe: Probe, values: Mapping[str, Value]) -> Manifest:
    timing = {
        "initialDelaySeconds": probe.delay,
        "periodSeconds": probe.period,
        "timeoutSeconds": probe.timeout,
        "failureThreshold": probe.failures,
    }
    if isinstance(probe, HttpProbe):
        return timing | {"httpGet": {"port": probe.port, "path": probe.path}}
    if isinstance(probe, CommandProbe):
        return timing | {"exec": {"command": [expand_probe_argument(argument, values) for argument in probe.command]}}
    return timing | {"tcpSocket": {"port": probe.port}}


def _shorten(text: str, hashed: str) -> str:
    """The text, shortened so that a hash of `hashed` fits after it."""
    suffix = hashlib.sha256(hashed.encode()).hexdigest()[:8]
    return f"{text[: _MAX_NAME_LENGTH - 9].rstrip('-')}-{suffix}"
