"""Builds the Jobs and CronJobs of a pod's applications from the pod's own manifest; no I/O."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable

from core.agent.common.cron import parse_schedule
from core.workloads.jobs.runs import KEPT, LATEST_START, Launch
from core.workloads.pods.rendering import Manifest, with_digest
from core.workloads.tenant import APPLICATION, ID, Tenant
from core.workloads.variable_expansion import escape_for_kubelet

BATCH = "batch/v1"
JOB, JOB_OF = "gondolier.io/job", "gondolier.io/job-of"
CAUSE, MARK, NUMBER = "gondolier.io/cause", "gondolier.io/mark", "gondolier.io/number"

TIME_TO_START = 300
"""Seconds that a run may wait for a node, its image and its volumes."""

_MAX_NAME_LENGTH = 52
"""That of a CronJob, whose Jobs get up to 11 more characters."""

_OF_REPLICAS = ("ports", "readinessProbe", "livenessProbe", "startupProbe", "lifecycle", "args")
_OF_PLACEMENT = ("nodeName", "topologySpreadConstraints", "affinity", "ephemeralContainers", "readinessGates")


def base_name(pod: str, application: str, job: str) -> str:
    """The name of a job's CronJob, and the start of those of its runs; the hash tells `a-b`, `c` from `a`, `b-c`."""
    suffix = hashlib.sha256(f"{pod}/{application}/{job}".encode()).hexdigest()[:4]
    words = "-".join((pod, job) if pod == application else (pod, application, job))
    return f"{words[: _MAX_NAME_LENGTH - 5].rstrip('-')}-{suffix}"


def pod_spec_of(workload: Manifest) -> Manifest:
    spec: Manifest = workload["spec"].get("template", workload)["spec"]
    return spec


def job_manifest(tenant: Tenant, pod: str, launch: Launch, workload: Manifest, number: int) -> Manifest:
    """The Job of one run. Its number makes its name, which the API server gives only once."""
    job = _job(tenant, pod, launch, workload)
    job["metadata"]["annotations"][NUMBER] = str(number)
    job["metadata"] |= {"name": f"{base_name(pod, launch.application, launch.job)}-{number}"}
    return {"apiVersion": BATCH, "kind": "Job", **job}


def cron_manifest(tenant: Tenant, pod: str, launch: Launch, workload: Manifest, schedule: str) -> Manifest:
    metadata = {"name": base_name(pod, launch.application, launch.job), "namespace": tenant.namespace}
    spec = {
        "schedule": kubernetes_schedule(schedule),
        "timeZone": "Etc/UTC",
        "concurrencyPolicy": "Forbid",
        "startingDeadlineSeconds": LATEST_START,
        "successfulJobsHistoryLimit": KEPT,
        "failedJobsHistoryLimit": KEPT,
        "jobTemplate": _job(tenant, pod, launch, workload),
    }
    metadata_with_labels = metadata | {"labels": _labels(tenant, pod, launch), "annotations": {}}
    return with_digest({"apiVersion": BATCH, "kind": "CronJob", "metadata": metadata_with_labels, "spec": spec})


def kubernetes_schedule(text: str) -> str:
    """A schedule in numbers: Kubernetes has no weekday 7, and reads `*/2` as a day differently (robfig/cron)."""
    schedule = parse_schedule(text)
    minutes, hours = {time // 60 % 60 for time in schedule.times}, {time // 3600 for time in schedule.times}
    fields = [(minutes, 60), (hours, 24), (schedule.days, 31), (schedule.months, 12), (schedule.weekdays, 7)]
    if schedule.either_day and (len(schedule.days) == 31 or len(schedule.weekdays) == 7):
        fields[2], fields[4] = (frozenset(range(1, 32)), 31), (frozenset(range(7)), 7)
    return " ".join("*" if len(values) == count else ",".join(map(str, sorted(values))) for values, count in fields)


def _labels(tenant: Tenant, pod: str, launch: Launch) -> dict[str, str]:
    return tenant.labels(pod) | {JOB_OF: pod, APPLICATION: launch.application, JOB: launch.job}


def _job(tenant: Tenant, pod: str, launch: Launch, workload: Manifest) -> Manifest:
    """The timeout is the pod's, which then stays with its log; at the Job's own deadline it would be deleted."""
    labels = _labels(tenant, pod, launch)
    spec = _pod_spec(pod_spec_of(workload), launch) | _near_replicas(tenant, pod)
    return {
        "metadata": {"labels": labels, "annotations": {CAUSE: launch.cause, MARK: launch.mark}},
        "spec": {
            "backoffLimit": 0,
            "activeDeadlineSeconds": launch.timeout + TIME_TO_START,
            "template": {"metadata": {"labels": _without(labels, [ID])}, "spec": spec},
        },
    }


def _pod_spec(spec: Manifest, launch: Launch) -> Manifest:
    """The pod with one application only, and with what that mounts. Raises `KeyError` if it lacks the application."""
    container = {container["name"]: container for container in spec["containers"]}[launch.application]
    # All containers of a bare pod have the mount of its token.
    own = _mounted(container).difference(*(_mounted(each) for each in spec["containers"] if each is not container))
    first = [each for each in spec.get("initContainers", ()) if _mounted(each) & own]
    mounted = _mounted(container).union(*map(_mounted, first))
    return _without(spec, _OF_PLACEMENT) | {
        "containers": [_container(container, launch)],
        "initContainers": first,
        "volumes": [volume for volume in spec.get("volumes", ()) if volume["name"] in mounted],
        "restartPolicy": "Never",
        "activeDeadlineSeconds": launch.timeout,
    }


def _container(container: Manifest, launch: Launch) -> Manifest:
    def escaped(words: Iterable[str]) -> list[str]:
        return [word.replace("$", "$$") if launch.is_command else escape_for_kubelet(word) for word in words]

    own = {"command": escaped(launch.entrypoint), "args": escaped(launch.command), "tty": launch.tty}
    own |= dict.fromkeys(("stdin", "stdinOnce"), launch.is_command)
    return _without(container, _OF_REPLICAS) | {key: value for key, value in own.items() if value}


def _near_replicas(tenant: Tenant, pod: str) -> Manifest:
    """A replica's node has the image, and is the only one that can mount a cloud's volume."""
    term = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": tenant.replica_labels(pod)}}
    preferred = [{"weight": 100, "podAffinityTerm": term}]
    return {"affinity": {"podAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": preferred}}}


def _mounted(container: Manifest) -> set[str]:
    return {mount["name"] for mount in container.get("volumeMounts", ())}


def _without(mapping: Manifest, keys: Iterable[str]) -> Manifest:
    return {key: mapping[key] for key in mapping if key not in keys}
