"""The document that every history begins with, and the edits that operators make to it."""

from __future__ import annotations

import copy
from collections.abc import Callable, Mapping
from typing import Any

import yaml

Object = dict[str, Any]

CLUSTER, POD, MANIFEST, HOST = "KubernetesCluster", "KubernetesPod", "KubernetesManifest", "DockerStandaloneHost"
RELEASE = "HelmRelease"
MOUNT = "/var/lib/postgresql/data"
"""Where each application has its volume."""

PASSWORD = "POSTGRES_PASSWORD"
_SECRET, _GENERATED = {"kind": "secret", "env": PASSWORD}, {"kind": "generated"}

HOST_PATHS = {HOST: "/srv/uploads", POD: "/srv/media"}
"""The host has its own from the beginning. The pod does not: no server would repair a node that may have it."""


def jobs(migration: str = "sleep 1") -> list[Object]:
    """The schedule is so rare that no history meets it."""
    return [
        {"name": "migrate", "command": ["sh", "-c", migration], "before_version": True},
        {"name": "tidy", "command": ["true"], "schedule": "0 0 29 2 *"},
    ]


def _application(claim: str, password: Object) -> Object:
    return {"name": "db", "image": "postgres:17.1", "env": {PASSWORD: password}, "jobs": jobs()} | {
        "volumes": {MOUNT: {"kind": "claim", "claim": claim, "size": "1Gi"}}
    }


def _store(name: str, namespace: str) -> list[Object]:
    """A claim, and a Deployment that uses it."""
    metadata, labels = {"name": name, "namespace": namespace}, {"app": name}
    container = {"name": "db", "image": "busybox:1.36", "command": ["sleep", "infinity"]}
    pod = {
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": name}}],
        "containers": [container | {"volumeMounts": [{"name": "data", "mountPath": MOUNT}]}],
    }
    template = {"metadata": {"labels": labels}, "spec": pod}
    deployment = {"strategy": {"type": "Recreate"}, "selector": {"matchLabels": labels}, "template": template}
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    return [
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": claim},
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": dict(metadata), "spec": deployment},
    ]


_STOCK = [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}, *_store("stock", "shop")]

CHART = {
    "Chart.yaml": "{apiVersion: v2, name: till, version: 1.0.0}",
    "templates/store.yaml": yaml.safe_dump_all(_store("coins", "till")),
    "templates/notes.yaml": """\
apiVersion: v1
kind: ConfigMap
metadata:
  name: notes
  annotations: {helm.sh/hook: "pre-install,pre-upgrade", helm.sh/hook-delete-policy: hook-succeeded}
data: {edition: {{ quote .Values.edition }}}
""",
}
"""The files of the folder `till`, beside the document."""

_COMPONENTS: list[Object] = [
    {
        "kind": CLUSTER,
        "name": "alpha",
        "version": "1.35",
        "workers": {"count": 1, "max": 3},
        "pools": [{"name": "ssd", "count": 1, "max": 2}],
        "repair": {"after": 1},
    },
    {
        "kind": POD,
        "name": "books",
        "cluster": "alpha",
        "replicas": 1,
        "applications": [_application("ledger", _SECRET)],
    },
    {"kind": MANIFEST, "name": "shop", "cluster": "alpha", "manifests": _STOCK},
    {"kind": RELEASE, "name": "till", "cluster": "alpha", "chart": "till", "release": "till", "namespace": "till"},
    {"kind": HOST, "name": "box", "applications": [_application("files", _GENERATED)]},
]


def first_document() -> Object:
    """A cluster with the claims of a pod, a manifest and a release, and a Docker host with a volume and a host path."""
    document = {"environment": "lab", "provider": {"kind": "simulated"}, "components": copy.deepcopy(_COMPONENTS)}
    _switch_host_path(document, HOST)
    return document


def component(document: Object, kind: str) -> Object:
    """The component of a kind; empty if the document has none."""
    return next((part for part in document.get("components") or () if part["kind"] == kind), {})


def has_host_path(document: Object, kind: str) -> bool:
    """Whether the pod or the Docker host writes to its host path."""
    return any(HOST_PATHS[kind] in each["volumes"] for each in component(document, kind).get("applications", ()))


def has_secret(document: Object, kind: str) -> bool:
    """Whether the password of the pod's or the Docker host's database is the operator's secret."""
    return any(each["env"][PASSWORD] == _SECRET for each in component(document, kind).get("applications", ()))


def _databases(document: Object) -> list[Object]:
    return [each for kind in (POD, HOST) for each in component(document, kind).get("applications", ())]


def generate_passwords(document: Object) -> None:
    """Give each database a generated password, so that no environment variable is needed."""
    for application in _databases(document):
        application["env"][PASSWORD] = dict(_GENERATED)


def _switch_passwords(document: Object) -> None:
    for application in _databases(document):
        application["env"][PASSWORD] = dict(_GENERATED if application["env"][PASSWORD] == _SECRET else _SECRET)


def _rename_applications(document: Object) -> None:
    for application in _databases(document):
        _rename(application)


def _switch_host_path(document: Object, kind: str) -> None:
    path = HOST_PATHS[kind]
    for application in component(document, kind).get("applications", ()):
        if application["volumes"].pop(path, None) is None:
            application["volumes"][path] = {"kind": "host-path", "path": path}


def _rename(part: Object, field: str = "name") -> None:
    if part:
        name = part.get(field) or part["name"]
        part[field] = name.removeprefix("new-") if name.startswith("new-") else f"new-{name}"


def _rename_pool(document: Object) -> None:
    for pool in component(document, CLUSTER).get("pools", ()):
        _rename(pool)
        pool.pop("pattern", None)
        pool.pop("without", None)


def _remove(document: Object, *kinds: str) -> None:
    document["components"] = [part for part in document.get("components") or () if part["kind"] not in kinds]


def _declare_again(document: Object) -> None:
    missing = [part for part in first_document()["components"] if not component(document, part["kind"])]
    document["components"] = [*(document.get("components") or ()), *missing]


def _cut_off(document: Object) -> None:
    for field in document.keys() - {"environment", "provider"}:
        del document[field]


def _change_version(document: Object, by: int) -> None:
    cluster = component(document, CLUSTER)
    minor = int(cluster.get("version", "1.35").split(".")[1])
    cluster["version"] = f"1.{min(max(minor + by, 35), 37)}"


def _switch_wireguard(document: Object) -> None:
    cluster = component(document, CLUSTER)
    cluster["wireguard"] = not cluster.get("wireguard")


def _change_control_planes(document: Object) -> None:
    planes = component(document, CLUSTER).setdefault("control_plane", {})
    planes["count"] = 4 - planes.get("count", 1)


def _resize(document: Object, **counts: int) -> None:
    cluster = component(document, CLUSTER)
    for group, count in counts.items():
        for fields in cluster.get("pools", ()) if group == "pools" else [cluster.setdefault(group, {})]:
            fields["count"] = count


def _change_applications(document: Object) -> None:
    for application in _databases(document):
        application["env"]["EDITION"] = application["env"].get("EDITION", "") + "I"


def _switch_jobs(document: Object) -> None:
    for application in _databases(document):
        if application.pop("jobs", None) is None:
            application["jobs"] = jobs()


def _change_images(document: Object) -> None:
    for application in _databases(document):
        application["image"] += "1"


BAD_VERSIONS: Mapping[str, tuple[tuple[str, ...], Object]] = {
    "a missing image": ((POD, HOST), {"image": "postgres:17-no-such"}),
    "a late crash": ((POD, HOST), {"image": "postgres:17-late", "command": ["sh", "-c", "sleep 5; exit 1"]}),
    # A Docker host would restart it for half a minute.
    "never ready": ((POD,), {"image": "postgres:17-never", "command": ["sh", "-c", "exit 1"]}),
}
"""The kinds of components that get each bad version, and its fields."""


def with_bad_version(document: Object, name: str) -> Object:
    bad, (kinds, fields) = copy.deepcopy(document), BAD_VERSIONS[name]
    for application in (each for kind in kinds for each in component(bad, kind).get("applications", ())):
        application.update(copy.deepcopy(fields))
    return bad


def _change_values(document: Object) -> None:
    values = component(document, RELEASE).setdefault("values", {})
    values["edition"] = values.get("edition", "") + "I"


def _switch_settings(document: Object) -> None:
    drop_in = {"path": "/etc/containerd/conf.d/site.toml", "content": "version = 3\n"}
    settings = {"packages": ["open-iscsi"], "modules": ["iscsi_tcp"], "units": ["iscsid"], "files": [drop_in]}
    for group in (component(document, CLUSTER).setdefault("workers", {}), component(document, HOST)):
        for field, value in copy.deepcopy({**settings, "sysctls": {"vm.swappiness": 10}}).items():
            if group.pop(field, None) is None:
                group[field] = value


EDITS: Mapping[str, Callable[[Object], None]] = {
    "change the applications": _change_applications,
    "add or remove the jobs": _switch_jobs,
    "new images": _change_images,
    "rename the manifest": lambda document: _rename(component(document, MANIFEST)),
    "change the release's values": _change_values,
    "rename the release's component": lambda document: _rename(component(document, RELEASE)),
    "remove the release": lambda document: _remove(document, RELEASE),
    "rename the pod": lambda document: _rename(component(document, POD)),
    "rename the applications": _rename_applications,
    "generate the passwords, or read them from the secret": _switch_passwords,
    "add or remove the pod's host path": lambda document: _switch_host_path(document, POD),
    "rename the pool": _rename_pool,
    "add or remove the machines' settings": _switch_settings,
    "rename the host's machine": lambda document: _rename(component(document, HOST), "hostname"),
    "upgrade": lambda document: _change_version(document, +1),
    "downgrade": lambda document: _change_version(document, -1),
    "switch WireGuard on or off": _switch_wireguard,
    "one or three control planes": _change_control_planes,
    "one machine": lambda document: _resize(document, control_plane=1, workers=0, pools=0, gateways=0),
    "three machines": lambda document: _resize(document, control_plane=3, workers=0, pools=0, gateways=0),
    "seven machines": lambda document: _resize(document, control_plane=3, workers=2, pools=0, gateways=2),
    "no workers": lambda document: _resize(document, workers=0),
    "no gateways": lambda document: _resize(document, gateways=0),
    "protect or stop protecting": lambda document: document.update(protected=not document.get("protected")),
    "remove the pod": lambda document: _remove(document, POD),
    "remove the manifest": lambda document: _remove(document, MANIFEST),
    "remove the host": lambda document: _remove(document, HOST),
    "remove the cluster": lambda document: _remove(document, CLUSTER, POD, MANIFEST, RELEASE),
    "cut the file off": _cut_off,
    "declare everything again": _declare_again,
}
"""Each changes a document in place; one that finds nothing to change leaves it as it is."""

RENAMES = ("rename the pod", "rename the applications")
"""The edits after which another name has a database's volume."""
