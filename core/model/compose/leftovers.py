"""Names the keys of a service that no field takes, each by what its absence costs."""

from __future__ import annotations

import math
import re
from collections.abc import Mapping

from core.model.compose.project import ENGINES, Data, Service, Target, Weight

_WITHOUT_EFFECT = frozenset(
    """annotations attach blkio_config cgroup_parent cpu_count cpu_percent cpu_period cpu_quota cpu_rt_period
    cpu_rt_runtime cpu_shares cpuset develop dns dns_opt dns_search domainname init label_file labels logging
    mem_swappiness memswap_limit oom_kill_disable oom_score_adj pull_policy stdin_open stop_signal storage_opt
    tty""".split()  # noqa: SIM905
)
"""They tune the engine or serve development; a program runs without them."""

_PROTECTIONS = {
    "read_only": "`read_only`: the container may write to its own files",
    "pids_limit": "the number of processes is not limited",
    "userns_mode": "`userns_mode` has no counterpart",
}
_SYSTEMS = frozenset({"alpine", "busybox", "debian", "fedora", "node", "python", "ubuntu"})
"""Images whose own command reads a terminal, and ends without one."""

_LIMITS = {"nofile": 2**20, "stack": 2**23, "msgqueue": 819200} | dict.fromkeys(
    ("as", "core", "cpu", "data", "fsize", "locks", "nproc", "rss", "rttime"), math.inf
)
"""What containers inherit at least, from containerd's unit and from Linux (include/asm-generic/resource.h)."""

_FEWEST_FILES = 1024
"""Source: github.com/moby/moby, issue 51485."""

_TIGHTENING = re.compile(r"no-new-privileges(?![:=]false)|(?:apparmor|seccomp|label)[:=](?!unconfined|disable)")
_UNCONFINED = re.compile(r"(?:apparmor|seccomp|systempaths)[:=]unconfined")


def report_leftovers(service: Service, project: Data, target: Target) -> None:
    """A key that is not known here is taken to matter."""
    _networks(service, project.get("networks", {}))
    _security(service)
    _surroundings(service, target)
    _ulimits(service, target)
    _terminal(service)
    _labels(service, project)
    if not target.docker:
        _needs_in_a_pod(service)
    keys = sorted(key for key in service.unread if service.spec[key] and not key.startswith("x-"))
    for key in (key for key in keys if key not in _WITHOUT_EFFECT):
        weight: Weight = "less strict" if key in _PROTECTIONS else "left out"
        service.note(weight, _PROTECTIONS.get(key, f"`{key}` has no counterpart"))
    if harmless := [f"`{key}`" for key in keys if key in _WITHOUT_EFFECT]:
        service.note("changed", f"runs without {', '.join(harmless)}")


def is_cut_off(spec: Mapping[str, object], networks: Data) -> bool:
    """Whether a service has no way out; Docker then publishes none of its ports."""
    joined = spec.get("networks")
    is_inside = isinstance(joined, dict) and all((networks.get(name) or {}).get("internal") for name in joined)
    return spec.get("network_mode") == "none" or (is_inside and bool(joined))


def _networks(service: Service, networks: Data) -> None:
    mode, joined = service.take("network_mode", "bridge"), service.take("networks", {})
    if is_cut_off(service.spec, networks):
        service.note("less strict", "it had no way out of its networks, and now has one")
    elif mode not in ("bridge", "default"):
        service.note("left out", f"`network_mode: {mode}`: it has a network of its own; declare its ports")
    if outside := [name for name in joined if (networks.get(name) or {}).get("external")]:
        service.note("changed", f"it is not in the external network {', '.join(outside)}")
    drivers = {(networks.get(name) or {}).get("driver", "bridge") for name in joined} - {"bridge", "overlay"}
    if drivers:
        service.note("left out", f"its network with the driver {', '.join(sorted(drivers))}")


def _security(service: Service) -> None:
    for option in service.take("security_opt", ()):
        if _UNCONFINED.match(option) and not service.spec.get("privileged"):
            service.note("left out", f"`security_opt: {option}`")
        else:
            service.note("less strict" if _TIGHTENING.match(option) else "changed", f"runs without `{option[:60]}`")


def _surroundings(service: Service, target: Target) -> None:
    if platform := ("platform" in service.unread and service.take("platform")):
        is_linux = platform.startswith("linux/")
        service.note("changed" if is_linux else "left out", f"`platform: {platform}`: it gets the machine's")
    service.take("restart")
    if (hostname := service.spec.get("hostname")) and (hostname != service.name or not target.docker):
        service.note("changed", f"its own host name is not {hostname}")


def _ulimits(service: Service, target: Target) -> None:
    """A document sets no limits, so a higher one than containers have anyway is missing; -1 is the highest."""
    for name, limit in service.take("ulimits", {}).items():
        soft = int(limit.get("soft", 0) if isinstance(limit, dict) else limit)
        inherited, wanted = _LIMITS.get(name, 0), math.inf if soft < 0 else soft
        if name == "nofile" and target.docker and wanted > _FEWEST_FILES:
            usual = f"it gets the engine's, which is {_FEWEST_FILES} from Docker 29 on"
            service.note("to do", f"`ulimits.nofile`: {usual}; see whether `ulimit -n` shows enough in it")
        elif wanted > inherited:
            advice = "; turn off its locking of memory, such as `bootstrap.memory_lock`" if name == "memlock" else ""
            service.note("left out", f"`ulimits.{name}`, which a document cannot set{advice}")
        elif wanted < inherited:
            is_guard = name in ("nproc", "core")
            service.note("less strict" if is_guard else "changed", f"`ulimits.{name}` is higher than the file asks")


def _terminal(service: Service) -> None:
    """A system's shell reads its terminal, and so does a program that has one and serves nothing."""
    spec = service.spec
    is_shell = (spec.get("tty") or spec.get("stdin_open")) and service.program in _SYSTEMS
    serves = service.fields["ports"] or spec.get("restart") in ("always", "unless-stopped")
    if (is_shell or (spec.get("stdin_open") and not serves)) and len(service.words) < 2:
        service.note("left out", "its terminal, without which its program ends")


def _labels(service: Service, project: Data) -> None:
    """Proxies, updaters and schedulers take their orders from labels, which they read through the engine."""
    labels = service.spec.get("labels") or ()
    mounts = ((key, mount) for key, spec in project["services"].items() for mount in spec.get("volumes", ()))
    readers = dict.fromkeys(key for key, mount in mounts if ENGINES.search(mount.get("source", "")))
    if readers and service.take("labels"):
        service.note("left out", f"`labels`, which {', '.join(readers)} may read")
    if any(re.match(r"traefik\.http\.|caddy", label) for label in labels):
        service.note("to do", "the routes and logins in its proxy's `labels` are not read: give a port a `host`")


def _needs_in_a_pod(service: Service) -> None:
    if service.spec.get("hostname") and service.program == "rabbitmq":
        # Source: the image's page, "Running the daemon".
        service.note("left out", "`hostname`, by which RabbitMQ finds its data: set RABBITMQ_NODENAME=rabbit@localhost")
    if service.program == "couchdb" and any(path.startswith("/opt/couchdb/") for path in service.fields["files"]):
        # Source: github.com/apache/couchdb-docker, issues 80 and 274.
        service.note("left out", "writing to its files, without which CouchDB does not start: put them into an image")
