"""The parts of a pod's manifest for its pool, and for its applications' users, owners of files, and time to stop."""

from __future__ import annotations

import shlex
from copy import deepcopy
from typing import Any

from core.model.schema.container import Application
from core.model.schema.container_settings import account_ids, file_owners
from core.model.schema.node_groups import POOL_LABEL, pool_scheduling
from core.model.schema.pod import KubernetesPod
from core.workloads.tenant import Tenant
from core.workloads.variable_expansion import escape_for_kubelet

DEFAULT_GRACE_PERIOD = 30
"""Kubernetes' `DefaultTerminationGracePeriodSeconds`."""

_COPYING = "/gondolier-files"


def security_context(application: Application) -> dict[str, Any]:
    """A container's `securityContext`; empty if the application sets nothing of it."""
    ids = account_ids(application.user) if application.user else []
    context: dict[str, Any] = dict(zip(("runAsUser", "runAsGroup"), ids, strict=False))
    if capabilities := {name: list(names) for name, names in application.capabilities if names}:
        context["capabilities"] = capabilities
    return context | ({"privileged": True} if application.privileged else {})


def give_files_to_owners(application: Application, container: dict[str, Any], spec: dict[str, Any], name: str) -> None:
    """Have the container mount copies of the files with an `owner`, because those of a Secret belong to root.

    An init container of its own image makes them in a volume in memory. Both have this `name`, and are added to `spec`.
    """
    owners = file_owners(application.files)
    if not (mounts := [mount for mount in container.get("volumeMounts", ()) if mount["mountPath"] in owners]):
        return
    script = " && ".join(_copy_command(mount, name, *owners[mount["mountPath"]]) for mount in mounts)
    volumes = sorted({name, *(mount["name"] for mount in mounts)})
    copier = {"name": name, "image": container["image"], "command": ["sh", "-c", escape_for_kubelet(script)]}
    copier["volumeMounts"] = [{"name": volume, "mountPath": f"{_COPYING}/{volume}"} for volume in volumes]
    spec["initContainers"].append(copier | {"securityContext": {"runAsUser": 0}})
    spec["volumes"].append({"name": name, "emptyDir": {"medium": "Memory"}})
    for mount in mounts:
        mount["name"] = name


def _copy_command(mount: dict[str, Any], volume: str, user: int, group: int) -> str:
    original, copy = (shlex.quote(f"{_COPYING}/{each}/{mount['subPath']}") for each in (mount["name"], volume))
    return f"cp -pL {original} {copy} && chown {user}:{group} {copy}"


def grace_period(pod: KubernetesPod) -> int:
    """The seconds that the pod's containers get to stop: the longest of its applications'."""
    periods = (application.grace_period or DEFAULT_GRACE_PERIOD for application in pod.applications)
    return max(periods, default=DEFAULT_GRACE_PERIOD)


def pod_settings(pod: KubernetesPod, tenant: Tenant) -> dict[str, Any]:
    """The fields of a pod's spec that the document sets."""
    taints = [taint for cluster, pool, taint in tenant.pool_taints if (cluster, pool) == (pod.cluster, pod.pool)]
    settings = pool_scheduling(pod.pool, taints) if pod.pool else {}
    has_period = any(application.grace_period for application in pod.applications)
    return settings | ({"terminationGracePeriodSeconds": grace_period(pod)} if has_period else {})


def following_its_data(former: dict[str, Any], pod: KubernetesPod, tenant: Tenant) -> dict[str, Any]:
    """The workload of a previous version, able to run where a change of the pod's pool has moved its volumes."""
    workload = deepcopy(former)
    spec = workload["spec"].get("template", workload)["spec"]
    if pod.claims and spec.get("nodeSelector", {}).get(POOL_LABEL) != pod.pool:
        spec.pop("nodeSelector", None)
        spec["tolerations"] = [*spec.get("tolerations", ()), *pod_settings(pod, tenant).get("tolerations", ())]
    return workload


def extra_time_to_stop(pod: KubernetesPod) -> int:
    """The seconds by which a wait for the pod's replacement must be longer than usual."""
    return max(0, grace_period(pod) - DEFAULT_GRACE_PERIOD)
