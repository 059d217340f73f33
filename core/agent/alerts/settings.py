"""What deployments tell the duty that sends alerts, and the names that both use."""

from __future__ import annotations

from dataclasses import dataclass, field

from core.agent.common.records import JSON

NAME = "gondolier-alerts"
CONFIG_MAP = f"/api/v1/namespaces/kube-system/configmaps/{NAME}"
"""The control planes keep their ledger there."""

FOLDER = f"/var/lib/{NAME}"
TARGETS = f"{FOLDER}/targets.json"
LEDGER_OF_HOSTS, LEDGER_OF_NODES = f"{FOLDER}/ledger.json", "/var/lib/private/gondolier-acme/ledger.json"
"""Where the service's state directory is on each kind of machine."""

RUN_MARK, SERVER_MARK = f"{FOLDER}/run", f"{FOLDER}/server"
"""Files that are touched again and again: during a run, and by a server that posts to the same webhook."""

MARK_SECONDS = {RUN_MARK: 300, SERVER_MARK: 120}
"""For how long a mark counts. That of a run has to outlast a reboot."""


@dataclass(frozen=True)
class AlertSettings:
    """The addresses are secrets, and empty if there is none. `control_planes` are empty on a Docker host.

    They are the addresses of all by name, in the order in which they stand in while none can be elected.
    """

    environment: str
    component: str
    node: str
    webhook: str = field(default="", repr=False)
    format: str | None = None
    heartbeat: str = field(default="", repr=False)
    control_planes: dict[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class Targets:
    """What is checked. A deployment writes it last, and it is read anew for each look.

    `applications` are the names of pods or containers, and `releases` are "NAMESPACE/NAME". `ports` has, for the title
    of each published port, its check by gateway. The disks are those of `paths`; `kubelets` has each node's thresholds.
    `savers` are the machines that write scheduled backups. With `dns`, the cluster has Gondolier's DNS.
    """

    applications: list[str] = field(default_factory=list)
    ports: dict[str, dict[str, JSON]] = field(default_factory=dict)
    paths: list[str] = field(default_factory=list)
    releases: list[str] = field(default_factory=list)
    kubelets: dict[str, JSON] = field(default_factory=dict)
    savers: list[str] = field(default_factory=list)
    dns: bool = False
