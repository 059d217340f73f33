"""Validation of pods and pod templates, with the API's messages.

Source: k8s.io/kubernetes/pkg/apis/core/validation/validation.go.
"""

from __future__ import annotations

import re

from core.simulator.kubernetes.unstructured import Object
from core.simulator.kubernetes.validation.names import Cause, label_error

_POLICIES = ("Always", "OnFailure", "Never")
_PULL_POLICIES = ("Always", "IfNotPresent", "Never")
_PROTOCOLS = ("TCP", "UDP", "SCTP")
_QUANTITY = re.compile(r"[+-]?(\d+(\.\d*)?|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d+)?")
_PORTS = range(1, 65536)

UNSUPPORTED = 'Unsupported value: "{}": supported values: {}'


def pod_errors(spec: Object, path: str = "spec") -> list[Cause]:
    """The errors in a pod's spec."""
    volumes = spec.get("volumes") or []
    volume_names = {volume.get("name", "") for volume in volumes}
    previous_names: set[str] = set()
    causes = [
        error
        for i, volume in enumerate(volumes)
        for error in _name_errors(volume, f"{path}.volumes[{i}]", previous_names)
    ]
    if not spec.get("containers"):
        causes.append((f"{path}.containers", "Required value"))
    for part in ("containers", "initContainers"):
        container_names: set[str] = set()
        for index, container in enumerate(spec.get(part) or ()):
            causes += _name_errors(container, f"{path}.{part}[{index}]", container_names)
            causes += _container_errors(container, f"{path}.{part}[{index}]", volume_names)
    return causes + choice_errors(spec, "restartPolicy", _POLICIES, path)


def choice_errors(spec: Object, field: str, allowed: tuple[str, ...], path: str) -> list[Cause]:
    """The error in a field that allows only certain values."""
    value = spec.get(field)
    if value in (None, "", *allowed):
        return []
    supported = ", ".join(f'"{choice}"' for choice in allowed)
    return [(f"{path}.{field}", UNSUPPORTED.format(value, supported))]


def port_errors(value: object, field: str) -> list[Cause]:
    """The error in a port number."""
    if isinstance(value, int) and value not in _PORTS:
        return [(field, f"Invalid value: {value}: must be between 1 and 65535, inclusive")]
    return []


def _name_errors(item: Object, path: str, previous_names: set[str]) -> list[Cause]:
    """The error in an item's name; `previous_names` contains the previous names of the list and is updated."""
    name, field = item.get("name", ""), f"{path}.name"
    is_duplicate = name in previous_names
    previous_names.add(name)
    if not name:
        return [(field, "Required value")]
    if error := label_error(name):
        return [(field, f'Invalid value: "{name}": {error}')]
    return [(field, f'Duplicate value: "{name}"')] if is_duplicate else []


def _container_errors(container: Object, path: str, volumes: set[str]) -> list[Cause]:
    causes: list[Cause] = []
    image = container.get("image", "")
    if not image:
        causes.append((f"{path}.image", "Required value"))
    elif image != image.strip():
        causes.append((f"{path}.image", f'Invalid value: "{image}": must not have leading or trailing whitespace'))
    causes += choice_errors(container, "imagePullPolicy", _PULL_POLICIES, path)
    for index, port in enumerate(container.get("ports") or ()):
        at = f"{path}.ports[{index}]"
        causes += port_errors(port.get("containerPort", 0), f"{at}.containerPort")
        causes += choice_errors(port, "protocol", _PROTOCOLS, at)
    for index, variable in enumerate(container.get("env") or ()):
        if not variable.get("name"):
            causes.append((f"{path}.env[{index}].name", "Required value"))
    for index, mount in enumerate(container.get("volumeMounts") or ()):
        causes += _mount_errors(mount, f"{path}.volumeMounts[{index}]", volumes)
    return causes + _resource_errors(container.get("resources") or {}, f"{path}.resources")


def _mount_errors(mount: Object, path: str, volumes: set[str]) -> list[Cause]:
    causes: list[Cause] = []
    if mount.get("name") not in volumes:
        causes.append((f"{path}.name", f'Not found: "{mount.get("name", "")}"'))
    if not mount.get("mountPath"):
        causes.append((f"{path}.mountPath", "Required value"))
    return causes


def _resource_errors(resources: Object, path: str) -> list[Cause]:
    causes: list[Cause] = []
    for part in ("limits", "requests"):
        for name, value in (resources.get(part) or {}).items():
            if not _QUANTITY.fullmatch(str(value)):
                text = f"Invalid value: \"{value}\": quantities must match the regular expression '{_QUANTITY.pattern}'"
                causes.append((f"{path}.{part}[{name}]", text))
    return causes
