"""The variables and arguments that a kubelet gives a container.

Source: k8s.io/kubernetes, pkg/kubelet/kubelet_pods.go (`makeEnvironmentVariables`), pkg/kubelet/envvars and
third_party/forked/golang/expansion.
"""

from __future__ import annotations

import base64
from collections.abc import Iterator, Mapping

from core.simulator.kubernetes.objects import Objects
from core.simulator.kubernetes.unstructured import Object

_SOURCES = {"configMap": "configmaps", "secret": "secrets"}


def expand(text: str, variables: Mapping[str, str]) -> str:
    """A text with `$$` as `$`, and `$(NAME)` as the variable's value; an unknown reference is copied whole."""
    expanded, rest = "", text
    while "$" in rest:
        before, _, rest = rest.partition("$")
        expanded += before
        if rest.startswith("(") and ")" in rest:
            name, _, rest = rest[1:].partition(")")
            expanded += variables.get(name, f"$({name})")
        else:
            expanded, rest = f"{expanded}$", rest.removeprefix("$")
    return expanded + rest


def as_started(pod: Object, container: Object, objects: Objects) -> Object:
    """A container's specification with its variables, command and arguments expanded."""
    namespace = pod["metadata"]["namespace"]
    links = dict(_service_links(pod, objects))
    declared = {
        f"{source.get('prefix', '')}{key}": value
        for source in container.get("envFrom") or ()
        for key, value in _data(source, "Ref", namespace, objects).items()
    }
    for variable in container.get("env") or ():
        source = variable.get("valueFrom")
        declared[variable["name"]] = (
            _value(source, pod, objects) if source else expand(variable.get("value", ""), links | declared)
        )
    variables = links | declared
    words = {part: [expand(word, variables) for word in container.get(part) or ()] for part in ("command", "args")}
    return container | words | {"env": [{"name": name, "value": value} for name, value in variables.items()]}


def _value(source: Object, pod: Object, objects: Objects) -> str:
    """The value of a key of a ConfigMap or Secret, or of a field of the pod; resources are not simulated."""
    if field := source.get("fieldRef"):
        part, _, name = field["fieldPath"].partition(".")
        return str(pod.get(part, {}).get(name, ""))
    key = next(iter(source.values())).get("key", "")
    return _data(source, "KeyRef", pod["metadata"]["namespace"], objects).get(key, "")


def _data(source: Object, suffix: str, namespace: str, objects: Objects) -> dict[str, str]:
    for kind, resource in _SOURCES.items():
        if reference := source.get(f"{kind}{suffix}"):
            data: dict[str, str] = (objects.get(resource, namespace, reference["name"]) or {}).get("data") or {}
            if kind == "secret":
                return {key: base64.b64decode(value).decode(errors="replace") for key, value in data.items()}
            return data
    return {}


def _service_links(pod: Object, objects: Objects) -> Iterator[tuple[str, str]]:
    """Host and first port of the API's Service and those in the pod's namespace, without Docker's link variables."""
    neighbours = (
        objects.list("services", pod["metadata"]["namespace"]) if pod["spec"].get("enableServiceLinks", True) else []
    )
    for service in filter(None, (objects.get("services", "default", "kubernetes"), *neighbours)):
        name, spec = service["metadata"]["name"].upper().replace("-", "_"), service["spec"]
        if spec.get("clusterIP", "None") not in ("None", ""):
            yield f"{name}_SERVICE_HOST", spec["clusterIP"]
            yield f"{name}_SERVICE_PORT", str(spec["ports"][0]["port"])
