"""Starts systemd-nspawn so that the machine keeps running without the console.

On a host with systemd, the machine runs in a transient service with a delegated cgroup, elsewhere under a detached
shell. Both restart the machine when it reboots, which systemd-nspawn reports with exit status 133.
Source: systemd-nspawn(1), systemd's docs/ENVIRONMENT.md and docs/CONTAINER_INTERFACE.md.
"""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from pathlib import Path

from core.providers.nspawn import cgroups
from core.providers.nspawn.cgroups import Limits
from core.providers.nspawn.machine_paths import MachinePaths
from core.support.programs import run

_REBOOT_STATUS = "133"

# kubelet writes sysctls. The system call filter would deny keyctl and bpf to container runtimes and protects nothing
# here, as whoever controls the machine is root on the host anyway.
_ENVIRONMENT = {"SYSTEMD_NSPAWN_API_VFS_WRITABLE": "1", "SYSTEMD_SECCOMP": "0"}

# A boot begins without the cgroups of the last one, as on a real machine. A kubelet would wait 3 s for the container
# of each before it starts any pod (cadvisor, container/containerd/handler.go, the retries of `TaskPid`).
_JOIN = """\
IFS=:
join() {
    for group in $1; do
        find "$group" -mindepth 1 -type d -delete
        echo 0 > "$group/cgroup.procs" || exit 1
    done
}
"""
_RUN_ONCE = f"""\
{_JOIN}
join "$1"
shift
exec "$@"
"""
_SUPERVISOR = f"""\
exec >>"$1" 2>&1 </dev/null
machine=$2
shift 2
{_JOIN}
while :; do
    ( join "$machine"; exec "$@" )
    [ $? -eq {_REBOOT_STATUS} ] || exit
done
"""


def container_command(paths: MachinePaths, artifact_cache: tuple[Path, str] | None) -> list[str]:
    """The command that runs the machine. `artifact_cache` is a directory of the host and its path in the machine.

    The command is started in the machine's network namespace, because sysfs shows the interfaces of the namespace in
    which it was mounted.
    """
    binds = [f"--bind={_escape_bind(source)}:{target}" for source, target in paths.binds.items()]
    if artifact_cache is not None:
        binds.append(f"--bind-ro={_escape_bind(artifact_cache[0])}:{artifact_cache[1]}")
    return [
        "nsenter",
        f"--net={paths.network}",
        "systemd-nspawn",
        "--quiet",
        "--boot",
        "--register=no",
        "--keep-unit",
        f"--directory={paths.root}",
        f"--machine={paths.names.machine_id(paths.name)}",
        f"--hostname={paths.name}",
        f"--network-namespace-path={paths.network}",
        "--private-users=no",
        "--capability=all",
        "--resolv-conf=off",
        "--timezone=off",
        "--link-journal=no",
        "--console=read-only",
        "--setenv=SYSTEMD_COLORS=0",
        "--bind=/dev/kmsg",
        *binds,
    ]


async def launch(paths: MachinePaths, limits: Limits, command: list[str]) -> None:
    """Start the machine without waiting for it."""
    groups = cgroups.prepare(paths.cgroup, limits)
    if cgroups.under_systemd():
        await run(*_service(paths, limits), *_join_command(groups.machine), *command)
    else:
        # It joins its cgroup before it is detached, so that it can always be found there.
        detached = (*_join_command(groups.supervisor), "setsid", "--fork")
        supervisor = ("sh", "-c", _SUPERVISOR, "gondolier-machine", str(paths.log), _join_paths(groups.machine))
        await run("env", *_assignments(_ENVIRONMENT), *detached, *supervisor, *command)


async def has_processes(paths: MachinePaths) -> bool:
    """Whether any process of the machine runs; reliable even while a process in exec shows no arguments."""
    if not cgroups.under_systemd():
        return bool(cgroups.processes(paths.cgroup))
    state = await run("systemctl", "show", "--value", "--property=ActiveState", _unit(paths), check=False)
    return state.stdout.strip() not in ("", "inactive", "failed")


async def clean_up(paths: MachinePaths) -> None:
    """Remove the service and cgroup of a stopped machine, after killing its remaining processes."""
    if cgroups.under_systemd():
        await run("systemctl", "stop", _unit(paths), check=False)
    await cgroups.kill(paths.cgroup)
    await asyncio.to_thread(cgroups.remove, paths.cgroup)


def _join_command(groups: tuple[Path, ...]) -> tuple[str, ...]:
    return ("sh", "-c", _RUN_ONCE, "gondolier-machine", _join_paths(groups))


def _join_paths(groups: tuple[Path, ...]) -> str:
    return ":".join(map(str, groups))


def _service(paths: MachinePaths, limits: Limits) -> list[str]:
    properties = {
        "Type": "exec",
        "Slice": "machine.slice",
        "Delegate": "yes",
        "KillMode": "mixed",
        "TasksMax": "infinity",
        "RestartForceExitStatus": _REBOOT_STATUS,
        "SuccessExitStatus": _REBOOT_STATUS,
        "StandardOutput": f"append:{paths.log}",
        "StandardError": f"append:{paths.log}",
        "MemoryMax": str(limits.memory or "infinity"),
        "CPUQuota": f"{limits.cpus * 100:.0f}%" if limits.cpus else "",
    }
    settings = [f"--property={name}={value}" for name, value in properties.items()]
    variables = [f"--setenv={assignment}" for assignment in _assignments(_ENVIRONMENT)]
    return ["systemd-run", "--quiet", "--collect", f"--unit={_unit(paths)}", *settings, *variables]


def _unit(paths: MachinePaths) -> str:
    return f"{paths.names.machine_id(paths.name)}.service"


def _assignments(variables: Mapping[str, str]) -> list[str]:
    return [f"{name}={value}" for name, value in variables.items()]


def _escape_bind(path: Path) -> str:
    """Escape the separators of --bind."""
    return str(path).replace("\\", "\\\\").replace(":", "\\:")
