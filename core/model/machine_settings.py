"""The settings of one machine, from all the groups that it belongs to."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.machine_settings import CONTAINERD_DROP_INS, MachineFile, sysctl_key, unit_name
from core.model.schema.node_groups import NodeGroup

WithSettings = NodeGroup | DockerStandaloneHost

CONTAINERD = "containerd.service"


@dataclass(frozen=True, slots=True)
class MachineSettings:
    """A machine's settings, each once and in normalized spelling; `files` are keyed by their real paths."""

    packages: tuple[str, ...] = ()
    sysctls: Mapping[str, str] = field(default_factory=dict)
    modules: tuple[str, ...] = ()
    files: Mapping[str, MachineFile] = field(default_factory=dict)
    units: tuple[str, ...] = ()

    @classmethod
    def of(cls, *groups: WithSettings) -> MachineSettings:
        """Merge the settings of several groups. Where they differ in a sysctl or a file, the first group wins."""
        sysctls = (pair for group in reversed(groups) for pair in group.sysctls.items())
        return cls(
            packages=_once(name for group in groups for name in group.packages),
            sysctls={sysctl_key(key): " ".join(value.split()) for key, value in sysctls},
            modules=_once(name.replace("-", "_") for group in groups for name in group.modules),
            files={file.real_path: file for group in reversed(groups) for file in group.files},
            units=_once(unit_name(name) for group in groups for name in group.units),
        )

    def __bool__(self) -> bool:
        return self != MachineSettings()

    def readers(self, file: MachineFile) -> tuple[str, ...]:
        """The units to restart when a file changes: those in its `restarts`, and those that it evidently configures."""
        defined = [name for name in self.units if file.unit in (name, _template(name))]
        runtime = [CONTAINERD] if file.path.startswith(f"{CONTAINERD_DROP_INS}/") else []
        return _once((*map(unit_name, file.restarts), *defined, *runtime))


def _template(name: str) -> str:
    return f"{name.partition('@')[0]}@.{name.rpartition('.')[2]}"


def _once(names: Iterable[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(names))
