"""Summarises manifests and live objects as lines for a diff, without values of environment variables."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from core.kube.rows import IPV6, PUBLISH
from core.model.schema.node_groups import POOL_LABEL
from core.support.redact.objects import hide_arguments
from core.workloads.pods.pinning import declared_image, pulls_at_every_start
from core.workloads.pods.process_settings import DEFAULT_GRACE_PERIOD
from core.workloads.tenant import PULL_SECRETS

Object = dict[str, Any]


def summarise_object(manifest: Object | None, before: Object | None = None) -> str:
    """The declared part of a workload or service, without fields added by the API server; empty for None.

    Secrets among the arguments are hidden, and marked if they differ from those in `before`.
    """
    if manifest is None:
        return ""
    lines = _service(manifest) if manifest.get("kind") == "Service" else _workload(manifest, before or {})
    return "\n".join(lines)


def changed_values(before: Object | None, after: Object) -> list[str]:
    """Every environment variable whose value changes, as "container/VARIABLE"."""
    old, new = _values(before or {}), _values(after)
    return [name for name in sorted(new) if name in old and old[name] != new[name]]


def _values(manifest: Object) -> dict[str, Any]:
    containers = pod_spec(manifest).get("containers", ())
    return {
        f"{container['name']}/{entry['name']}": entry.get("value", entry.get("valueFrom", ""))
        for container in containers
        for entry in container.get("env", ())
    }


def pod_spec(manifest: Object) -> Object:
    """The spec of a bare pod, or of a workload's template."""
    spec: Object = manifest.get("spec", {})
    template: Object = spec.get("template", {}).get("spec", spec)
    return template


def _workload(manifest: Object, before: Object) -> Iterator[str]:
    spec = manifest.get("spec", {})
    yield f"{manifest.get('kind', '')} {manifest['metadata']['name']}"
    yield from (f"label {key}={value}" for key, value in sorted(manifest["metadata"].get("labels", {}).items()))
    if "replicas" in spec:
        yield f"replicas {spec['replicas']}"
    if spec.get("strategy", {}).get("type") == "Recreate":
        yield "strategy Recreate"
    if pulls_at_every_start(manifest):
        yield "pulls the newest image at every start"
    pod = pod_spec(manifest)
    # List only our own pull secrets: a bare pod also has those of its service account.
    logins = (entry.get("name", "") for entry in pod.get("imagePullSecrets", ()))
    yield from (f"pulls with {name}" for name in logins if name.startswith(PULL_SECRETS))
    yield from (f"pool {pool}" for label, pool in pod.get("nodeSelector", {}).items() if label == POOL_LABEL)
    if (seconds := pod.get("terminationGracePeriodSeconds", DEFAULT_GRACE_PERIOD)) != DEFAULT_GRACE_PERIOD:
        yield f"{seconds} s to stop"
    sources = {volume["name"]: volume for volume in pod.get("volumes", ())}
    previous = {container["name"]: container for container in pod_spec(before).get("containers", ())}
    for container in pod.get("containers", ()):
        declared = container | {"image": declared_image(manifest, container.get("image", ""))}
        yield from _container(declared, sources, previous.get(container["name"], {}))


def _container(container: Object, sources: dict[str, Object], before: Object) -> Iterator[str]:
    variables = {entry["name"]: entry.get("value", "") for entry in container.get("env", ())}
    words, split = hide_arguments(_words(container), variables, _words(before)), len(container.get("command", ()))
    yield f"application {container['name']}"
    yield f"  image {container.get('image', '')}"
    yield from (f"  entry point {word}" for word in words[:split])
    yield from (f"  argument {word}" for word in words[split:])
    yield from (f"  variable {entry['name']}" for entry in container.get("env", ()))
    yield from (f"  port {port['containerPort']}/{port.get('protocol', 'TCP')}" for port in container.get("ports", ()))
    yield from (_mount(mount, sources) for mount in container.get("volumeMounts", ()) if mount["name"] in sources)
    yield from _process(container)
    for category, amounts in sorted(container.get("resources", {}).items()):
        yield from (f"  {category} {name} {amount}" for name, amount in sorted(amounts.items()))
    yield from _probe(container.get("readinessProbe"), variables)


def _process(container: Object) -> Iterator[str]:
    context = container.get("securityContext", {})
    if context.get("privileged"):
        yield "  privileged"
    if ids := [str(context[key]) for key in ("runAsUser", "runAsGroup") if key in context]:
        yield f"  user {':'.join(ids)}"
    for change, names in sorted(context.get("capabilities", {}).items()):
        yield from (f"  {change} capability {name}" for name in names)
    if directory := container.get("workingDir"):
        yield f"  working directory {directory}"


def _words(container: Object) -> list[str]:
    return [*container.get("command", ()), *container.get("args", ())]


def _mount(mount: Object, sources: dict[str, Object]) -> str:
    source = sources[mount["name"]]
    if "subPath" in mount and (files := source.get("configMap") or source.get("secret")):
        modes = (item["mode"] for item in files.get("items", ()) if "mode" in item and item["key"] == mount["subPath"])
        return f"  file {mount['mountPath']}" + "".join(f" with mode {mode:04o}" for mode in modes)
    if "subPath" in mount and "emptyDir" in source:
        return f"  file {mount['mountPath']} with an owner"
    if size := source.get("emptyDir", {}).get("sizeLimit"):
        return f"  shared memory {size}"
    if "hostPath" in source:
        description = f"host path {source['hostPath']['path']}"
    elif "persistentVolumeClaim" in source:
        description = f"claim {source['persistentVolumeClaim']['claimName']}"
    else:
        description = "temporary"
    return f"  volume {mount['mountPath']} {description}{' (read-only)' if mount.get('readOnly') else ''}"


def _probe(probe: Object | None, variables: dict[str, str]) -> Iterator[str]:
    if not probe:
        return
    if "httpGet" in probe:
        check = f"GET {probe['httpGet'].get('path', '/')} on port {probe['httpGet']['port']}"
    elif "exec" in probe:
        check = f"command {' '.join(hide_arguments(probe['exec']['command'], variables))}"
    else:
        check = f"connection to port {probe.get('tcpSocket', {}).get('port', '')}"
    yield f"  ready when {check}"
    timing = ("initialDelaySeconds", "periodSeconds", "timeoutSeconds", "failureThreshold")
    yield f"  probe timing {' '.join(str(probe.get(name, 0)) for name in timing)}"


def _service(manifest: Object) -> Iterator[str]:
    yield f"Service {manifest['metadata']['name']}"
    for port in manifest.get("spec", {}).get("ports", ()):
        yield f"port {port['port']}/{port.get('protocol', 'TCP')} to {port.get('targetPort', port['port'])}"
    annotations = manifest["metadata"].get("annotations", {})
    yield f"published {annotations.get(PUBLISH, '')}"
    if ports := annotations.get(IPV6):
        yield f"over IPv6 too {ports}"
