"""The variables of a pod's containers as a kubelet resolves them. Pure.

Source: k8s.io/kubernetes, pkg/kubelet/kubelet_pods.go, `makeEnvironmentVariables`.
"""

from __future__ import annotations

import json
import math
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from core.agent.common.quantities import parse_quantity
from core.kube.describe.formatting import Object, section, value_at
from core.support.redact.texts import HIDDEN

Source = tuple[str, str]
"""The kind and the name of a ConfigMap or a Secret."""

Sources = Mapping[Source, Mapping[str, str] | str]
"""The values of each source, or why there are none."""

ABSENT = "does not exist"

_WHOLE = {"configMapRef": "ConfigMap", "secretRef": "Secret"}
_SINGLE = {"configMapKeyRef": "ConfigMap", "secretKeyRef": "Secret"}
_REFERENCE = re.compile(r"\$(?:\$|\(([^)]*)\))")
_SUBSCRIPT = re.compile(r"(.*)\['(.*)'\]")
_GROUPS = ("initContainers", "containers", "ephemeralContainers")
_WIDEST = 60
_NOTE = "ConfigMaps and Secrets count as they are now. The image and Services may add variables."


@dataclass(frozen=True, slots=True)
class _Variable:
    """A variable's value, None if it is unknown, and where it comes from."""

    value: str | None
    origin: str = ""


def containers_of(pod: Object, chosen: str) -> list[Object]:
    """The container of this name, or all."""
    return [each for group in _GROUPS for each in pod["spec"].get(group) or () if chosen in ("", each["name"])]


def sources_of(containers: Sequence[Object]) -> list[Source]:
    """The ConfigMaps and Secrets that these containers name."""
    whole = [pair for each in containers for entry in each.get("envFrom") or () for pair in _named(entry, _WHOLE)]
    entries = (entry.get("valueFrom") or {} for each in containers for entry in each.get("env") or ())
    single = [pair for entry in entries for pair in _named(entry, _SINGLE)]
    return list(dict.fromkeys(source for source, _ in (*whole, *single)))


def hidden(values: Mapping[str, str]) -> dict[str, str]:
    """A Secret's names without its values; a variable that refers to one has the placeholder in its place."""
    return dict.fromkeys(values, HIDDEN)


def variables_text(pod: Object, containers: Sequence[Object], sources: Sources) -> str:
    """A section for each container, with its variables by name."""
    sections = (section(each["name"], _lines(_resolve(pod, each, sources)) or ["none"]) for each in containers)
    return "\n".join([*(line for lines in sections for line in lines), "", _NOTE]) + "\n"


def _named(entry: Object, kinds: Mapping[str, str]) -> Iterator[tuple[Source, Object]]:
    return (((kind, entry[name].get("name", "")), entry[name]) for name, kind in kinds.items() if entry.get(name))


def _resolve(pod: Object, container: Object, sources: Sources) -> dict[str, _Variable]:
    """Later entries replace earlier ones, and `env` those of `envFrom`."""
    variables: dict[str, _Variable] = {}
    for entry in container.get("envFrom") or ():
        variables |= _all_keys(entry, sources)
    for entry in container.get("env") or ():
        if not (source := entry.get("valueFrom")):
            variables[entry["name"]] = _Variable(_expand(entry.get("value", ""), variables))
        elif variable := _referred(pod, container, source, sources):
            variables[entry["name"]] = variable
    return variables


def _all_keys(entry: Object, sources: Sources) -> dict[str, _Variable]:
    prefix = entry.get("prefix", "")
    for source, reference in _named(entry, _WHOLE):
        values, origin = sources[source], " ".join(source)
        if not isinstance(values, str):
            return {prefix + key: _Variable(value, origin) for key, value in values.items()}
        if values != ABSENT or not reference.get("optional"):
            return {f"{prefix}* of {origin}": _Variable(None, values)}
    return {}


def _referred(pod: Object, container: Object, entry: Object, sources: Sources) -> _Variable | None:
    """None for an optional key that does not exist."""
    for source, reference in _named(entry, _SINGLE):
        values, key = sources[source], reference["key"]
        if not isinstance(values, str) and key in values:
            return _Variable(values[key], f"{' '.join(source)}, key {key}")
        problem = values if isinstance(values, str) else f"has no key {key}"
        is_missing = values == ABSENT or not isinstance(values, str)
        return None if is_missing and reference.get("optional") else _Variable(None, f"{' '.join(source)} {problem}")
    if path := value_at(entry, "fieldRef", "fieldPath"):
        return _Variable(_field(pod, path), path)
    if resource := entry.get("resourceFieldRef"):
        named = containers_of(pod, resource.get("containerName") or container["name"])
        return _resource(named[0] if named else {}, resource)
    return _Variable(None, f"{', '.join(entry)}, which only its node can read")


def _field(pod: Object, path: str) -> str | None:
    if subscript := _SUBSCRIPT.fullmatch(path):
        return str(value_at(pod, *subscript[1].split("."), subscript[2]) or "")
    value = value_at(pod, *path.split("."))
    return ",".join(address["ip"] for address in value) if isinstance(value, list) else value


def _resource(container: Object, reference: Object) -> _Variable:
    """Source: k8s.io/kubernetes, pkg/api/v1/resource/helpers.go, `ExtractContainerResourceValue`."""
    bound, _, name = reference["resource"].partition(".")
    amount = value_at(container, "resources", bound, name)
    if amount is None and bound == "limits":
        return _Variable(None, f"{reference['resource']}: without a limit, all that its node has for pods")
    # In thousandths, so that 0.3 / 0.001 is not a little more than 300.
    whole, divisor = (round(1000 * parse_quantity(str(text))) for text in (amount or 0, reference.get("divisor", 1)))
    return _Variable(str(math.ceil(whole / (divisor or 1000))), reference["resource"])


def _expand(text: str, variables: Mapping[str, _Variable]) -> str:
    """`$$` is `$`, and a reference to no earlier variable stays (third_party/forked/golang/expansion)."""

    def replacement(match: re.Match[str]) -> str:
        if match[1] is None:
            return "$"
        value = variables[match[1]].value if match[1] in variables else None
        return match[0] if value is None else value

    return _REFERENCE.sub(replacement, text)


def _lines(variables: Mapping[str, _Variable]) -> list[str]:
    rows = [(_assignment(name, variables[name].value), variables[name].origin) for name in sorted(variables)]
    width = min(max((len(text) for text, origin in rows if origin), default=0), _WIDEST)
    return [f"{text:<{width}}  # {origin}" if origin else text for text, origin in rows]


def _assignment(name: str, value: str | None) -> str:
    if value is None:
        return f"{name} is unknown"
    return (
        f"{name}={value if value.isprintable() and value == value.strip() else json.dumps(value, ensure_ascii=False)}"
    )
