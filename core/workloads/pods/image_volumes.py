"""Adds to a pod's manifest the mounts that follow from the volumes of its images; no I/O.

They are not part of the digest: a version is what the document declares.
"""

from __future__ import annotations

import shlex
from copy import deepcopy

from core.model.host_data import plain_path
from core.model.images.coverage import NestedVolume, nested_volumes
from core.model.images.facts import ImageFacts
from core.model.schema.container import Application, ClaimVolume, TemporaryVolume
from core.model.schema.container_settings import account_ids
from core.model.schema.pod import KubernetesPod
from core.workloads.images import Facts
from core.workloads.pods.plan_summary import pod_spec
from core.workloads.pods.rendering import Manifest, chown_name, digest_of, volume_name
from core.workloads.variable_expansion import escape_for_kubelet

COVERED = "gondolier.io/image-volumes"
"""Annotation of a pod whose images were read before it started, so that none of its data is in an anonymous volume."""


def with_image_volumes(workload: Manifest, pod: KubernetesPod, facts: Facts) -> Manifest:
    """The workload with the mounts that keep its images' data in its claims and host paths."""
    workload = deepcopy(workload)
    for application in (application for application in pod.applications if application.name in facts):
        for nested in nested_volumes(application, facts[application.name]):
            _mount_nested(pod_spec(workload), application, nested)
        _show_image_files(pod_spec(workload), application, facts[application.name])
    if all(application.name in facts for application in pod.applications):
        metadata = workload["spec"].get("template", workload)["metadata"]
        metadata["annotations"] = metadata["annotations"] | {COVERED: "covered"}
    return workload


def nested_mount(volume: str, path: str, subdirectory: str) -> Manifest:
    """The mount of a part of the pod's volume with this name."""
    return {"name": volume, "mountPath": path} | ({} if subdirectory == "." else {"subPath": subdirectory})


def _mount_nested(spec: Manifest, application: Application, nested: NestedVolume) -> None:
    mount = nested_mount(volume_name(application.name, nested.parent), nested.path, nested.subdirectory)
    _named(spec["containers"], application.name)["volumeMounts"].append(mount)
    if isinstance(nested.volume, ClaimVolume) and nested.volume.owner is not None:
        # The kubelet creates the subdirectory as root (kubernetes, pkg/kubelet/kubelet_pods.go, `makeMounts`).
        chown = _named(spec["initContainers"], chown_name(application))
        chown["volumeMounts"].append(dict(mount))
        chown["command"][-1] += escape_for_kubelet(f" && chown {nested.volume.owner} {shlex.quote(nested.path)}")


def _show_image_files(spec: Manifest, application: Application, facts: ImageFacts) -> None:
    """A temporary volume at an image's volume starts with the image's files, as on a Docker host.

    So the runtime's anonymous volume stands in for it, and the unmounted `emptyDir` tells that it is temporary.
    Another user than the image's own might not be allowed to write there.
    """
    if account_ids(application.user or "root")[0] != 0:
        return
    container = _named(spec["containers"], application.name)
    for path, volume in application.volumes.items():
        if isinstance(volume, TemporaryVolume) and plain_path(path) in facts.volumes:
            container["volumeMounts"] = [mount for mount in container["volumeMounts"] if mount["mountPath"] != path]
            emptied = _named(spec["volumes"], volume_name(application.name, path))
            emptied["name"] = volume_name(application.name, plain_path(path))


def with_mounts_of(workload: Manifest, live: Manifest | None) -> Manifest:
    """The declared workload with the mounts of the live one, if that is the same version."""
    if live is None or digest_of(workload) not in (live["metadata"].get("annotations") or {}).values():
        return workload
    workload = deepcopy(workload)
    spec, names = pod_spec(workload), {volume["name"] for volume in pod_spec(workload).get("volumes", ())}
    for container in (container for container in spec["containers"] if "volumeMounts" in container):
        mounts = _named(pod_spec(live)["containers"], container["name"]).get("volumeMounts", ())
        # A bare pod also has the mounts that admission has added, such as that of its token.
        container["volumeMounts"] = [mount for mount in mounts if mount["name"] in names]
    return workload


def _named(items: list[Manifest], name: str) -> Manifest:
    return next((item for item in items if item["name"] == name), {})
