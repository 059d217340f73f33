"""The kinds of steps that runs consist of, each with its properties.

`core.environment.order` says which must come before which.
"""

from __future__ import annotations

from enum import Enum, Flag, StrEnum, auto, unique
from typing import Any, NamedTuple


class Stage(StrEnum):
    """The groups in which a run shows its steps, in this order."""

    MACHINES = "machines"
    ETCD = "etcd"
    CONTROL_PLANE = "control plane"
    NETWORK = "network"
    NODES = "nodes"
    GATEWAYS = "gateways"
    ADDONS = "add-ons"
    DOCKER = "Docker"
    VOLUMES = "volumes"
    APPLICATIONS = "applications"
    REMOVAL = "removal"


class Extent(Enum):
    """What one step of a phase is about."""

    ENVIRONMENT = auto()
    COMPONENT = auto()
    """A cluster or a Docker host."""
    MACHINE = auto()
    APPLICATION = auto()
    """A pod, a manifest, a release, or an application of a Docker host."""


class Trait(Flag):
    """The properties of a phase that other code acts on."""

    NONE = 0
    RESTARTS = auto()
    """It may restart a machine's daemons, so machines that serve go through it one after another."""
    DRAINS = auto()
    """It evicts pods, so a run is refused beforehand if its probe shows that it would be blocked."""
    PRUNES = auto()
    """It deletes objects or roles that are no longer declared, which restores and rotations leave to a deployment."""
    SAFEGUARDS = auto()
    """It only waits, or keeps data and the cluster safe, so a repair never leaves it to a deployment."""


class _Row(NamedTuple):
    stored: str
    extent: Extent
    stage: Stage
    title: str
    traits: Trait = Trait.NONE
    key: str = ""


_ENV, _COMPONENT, _MACHINE, _APP = Extent
_S, _T = Stage, Trait


@unique
class Phase(Enum):
    """A kind of step. Journals and JSON have its `stored` name, which several phases may share and none may change.

    `title` is its name within its `stage`. The ids of its steps end with its `key`, by default the stored name.
    """

    def __init__(self, *fields: Any) -> None:
        row = _Row(*fields)
        self.stored, self.key = row.stored, row.key or row.stored
        self.extent, self.stage, self.title, self.traits = row.extent, row.stage, row.title, row.traits

    def __str__(self) -> str:
        return self.stored

    @classmethod
    def named(cls, stored: str) -> Phase:
        """The one phase of an add-on or an action, which has its name. Raises `ValueError` if there is not just one."""
        [phase] = (phase for phase in cls if phase.stored == stored)
        return phase

    @classmethod
    def having(cls, trait: Trait) -> tuple[Phase, ...]:
        return tuple(phase for phase in cls if trait in phase.traits)

    CLOUD_NETWORK = _Row("ground", _ENV, _S.MACHINES, "network and security groups")
    NAMESPACE = _Row("place", _COMPONENT, _S.MACHINES, "namespace")
    AUTHORITIES = _Row("pki", _COMPONENT, _S.MACHINES, "certificate authorities")
    CREATE = _Row("create", _MACHINE, _S.MACHINES, "create the machine")
    SSH = _Row("ssh", _MACHINE, _S.MACHINES, "SSH access")
    CERTIFICATES = _Row("identity", _MACHINE, _S.MACHINES, "certificates")
    PROXY = _Row("proxy", _MACHINE, _S.MACHINES, "HTTP proxy")
    SYSTEM = _Row("system", _MACHINE, _S.MACHINES, "system packages and settings")
    SETTINGS = _Row("machine-settings", _MACHINE, _S.MACHINES, "declared settings", _T.RESTARTS)
    SETTINGS_WARNING = _Row("machine-settings", _MACHINE, _S.MACHINES, "declared settings")
    RUNTIME = _Row("runtime", _MACHINE, _S.MACHINES, "container runtime", _T.RESTARTS)
    NODE_PROGRAMS = _Row("programs", _MACHINE, _S.MACHINES, "install programs")
    API_PROGRAMS = _Row("programs", _MACHINE, _S.MACHINES, "install the API server", key="api-server-programs")
    CONTROLLER_PROGRAMS = _Row("programs", _MACHINE, _S.MACHINES, "install the controllers", key="controller-programs")
    CALICO_PROGRAMS = _Row("programs", _MACHINE, _S.MACHINES, "install calicoctl", key="calico-programs")
    NODE_IMAGES = _Row("images", _MACHINE, _S.MACHINES, "container images")
    STAND_IN = _Row("stand-in", _MACHINE, _S.MACHINES, "stand-in during a replacement")
    INTERNAL = _Row("internal", _MACHINE, _S.MACHINES, "protect the containers' network", _T.SAFEGUARDS)
    FIREWALL = _Row("firewall", _MACHINE, _S.MACHINES, "firewall", _T.SAFEGUARDS)
    WIREGUARD = _Row("wireguard", _MACHINE, _S.MACHINES, "install WireGuard", _T.SAFEGUARDS)
    WIREGUARD_PEERS = _Row("wireguard-peers", _MACHINE, _S.MACHINES, "WireGuard's peers", _T.SAFEGUARDS)
    WIREGUARD_ROUTES = _Row("wireguard-routes", _MACHINE, _S.MACHINES, "route through WireGuard", _T.SAFEGUARDS)
    REFUSE_CLEAR_TEXT = _Row("refuse-clear-text", _MACHINE, _S.MACHINES, "refuse clear text", _T.SAFEGUARDS)
    ACCEPT_CLEAR_TEXT = _Row("accept-clear-text", _MACHINE, _S.MACHINES, "accept clear text")
    SEND_CLEAR_TEXT = _Row("send-clear-text", _MACHINE, _S.MACHINES, "send clear text")
    REMOVE_WIREGUARD = _Row("remove-wireguard", _MACHINE, _S.MACHINES, "remove WireGuard")
    RETURNED_HOSTS = _Row("returned-hosts", _COMPONENT, _S.MACHINES, "clean up returned hosts")
    FENCE = _Row("fence", _MACHINE, _S.MACHINES, "fence former hosts", _T.SAFEGUARDS)
    NEW_FENCE = _Row("new-fence", _MACHINE, _S.MACHINES, "fence former hosts")
    FORGET_FENCES = _Row("former-fences", _COMPONENT, _S.MACHINES, "forget lifted fences")
    PREPARE_UPGRADE = _Row("upgrade", _COMPONENT, _S.MACHINES, "prepare the new versions")
    DOWNLOAD_PACKAGES = _Row("download", _MACHINE, _S.MACHINES, "download package upgrades")
    UPGRADE_PACKAGES = _Row("packages", _MACHINE, _S.MACHINES, "upgrade packages")
    REBOOT = _Row("reboot", _MACHINE, _S.MACHINES, "reboot")

    ETCD = _Row("etcd", _MACHINE, _S.ETCD, "membership and settings")
    ETCD_ACCESS = _Row("etcd-access", _COMPONENT, _S.ETCD, "access control")
    LEAVE_ETCD = _Row("etcd-leave", _MACHINE, _S.ETCD, "leave etcd")
    STRAY_LEARNERS = _Row("etcd-strays", _COMPONENT, _S.ETCD, "remove stray learners", _T.SAFEGUARDS)
    RESTORE_ETCD = _Row("etcd-restore", _MACHINE, _S.ETCD, "restore the snapshot")
    RECORD_RESTORE = _Row("etcd-restored", _COMPONENT, _S.ETCD, "finish the restore")
    SNAPSHOT = _Row("snapshot", _COMPONENT, _S.ETCD, "take a snapshot")
    LAST_SNAPSHOT = _Row("snapshot", _COMPONENT, _S.ETCD, "take a snapshot", key="last-snapshot")

    RECORD_OPTIONS = _Row("options", _COMPONENT, _S.CONTROL_PLANE, "record the cluster's options")
    EARLY_API_SERVER = _Row("control-plane", _MACHINE, _S.CONTROL_PLANE, "API server", key="api-server")
    CONTROL_PLANE = _Row("control-plane", _MACHINE, _S.CONTROL_PLANE, "API server and controllers")
    API_READY = _Row("api", _COMPONENT, _S.CONTROL_PLANE, "API answers")
    RECORD_VERSION = _Row("version", _COMPONENT, _S.CONTROL_PLANE, "record the version")
    RECORD_ROLL_BACK = _Row("rolled-back", _COMPONENT, _S.CONTROL_PLANE, "record the roll-back")
    RBAC = _Row("access", _COMPONENT, _S.CONTROL_PLANE, "access rules")
    ENCRYPT_SECRETS = _Row("secrets", _COMPONENT, _S.CONTROL_PLANE, "encrypt all Secrets")
    STOP_CONTROLLERS = _Row("stop-controllers", _MACHINE, _S.CONTROL_PLANE, "stop the controllers")
    STOP_API_SERVER = _Row("stop-api", _MACHINE, _S.CONTROL_PLANE, "stop the API server")

    POD_NETWORK = _Row("network", _MACHINE, _S.NETWORK, "pod network", _T.RESTARTS)
    FLANNEL_SETTINGS = _Row("flannel", _COMPONENT, _S.NETWORK, "Flannel's settings")
    CALICO_SETTINGS = _Row("calico-settings", _COMPONENT, _S.NETWORK, "Calico's settings")
    CALICO_CONTROLLERS = _Row("calico", _COMPONENT, _S.NETWORK, "Calico's controllers")
    CUSTOM_NETWORK = _Row("custom-network", _MACHINE, _S.NETWORK, "network's pods are ready")
    DNS = _Row("dns", _COMPONENT, _S.NETWORK, "cluster DNS")

    NODE_UPDATE = _Row("turn", _MACHINE, _S.NODES, "begin the rolling update", _T.DRAINS)
    API_BALANCER = _Row("balancer", _MACHINE, _S.NODES, "API balancer", _T.RESTARTS)
    RECREATE_NODE = _Row("renew-node", _MACHINE, _S.NODES, "register with the cloud")
    KUBELET = _Row("kubelet", _MACHINE, _S.NODES, "kubelet and kube-proxy", _T.RESTARTS)
    START_KUBELETS = _Row("start-kubelets", _COMPONENT, _S.NODES, "start the kubelets")
    NODE_READY = _Row("ready", _MACHINE, _S.NODES, "node is ready")
    FORMER_NODES = _Row("former-nodes", _COMPONENT, _S.NODES, "delete former nodes")
    CLUSTER_HEALTHY = _Row("conditions", _COMPONENT, _S.NODES, "cluster is healthy", _T.SAFEGUARDS)
    SPREAD_REPLICAS = _Row("spread", _COMPONENT, _S.NODES, "spread replicas", _T.SAFEGUARDS)

    GATEWAY = _Row("gateway", _MACHINE, _S.GATEWAYS, "HAProxy and its agent", _T.RESTARTS)
    GATEWAY_ADDRESSES = _Row("addresses", _COMPONENT, _S.GATEWAYS, "addresses for load balancers")

    CLOUD_LOGIN = _Row("cloud-login", _COMPONENT, _S.ADDONS, "login to the cloud")
    CLOUD_CREDENTIALS = _Row("cloud", _MACHINE, _S.ADDONS, "cloud credentials")
    METRICS = _Row("metrics", _COMPONENT, _S.ADDONS, "metrics-server", _T.PRUNES)
    STORAGE = _Row("storage", _COMPONENT, _S.ADDONS, "storage class local-path", _T.PRUNES)
    INGRESS = _Row("ingress", _COMPONENT, _S.ADDONS, "ingress controller", _T.PRUNES)
    CINDER = _Row("cinder", _COMPONENT, _S.ADDONS, "storage class cinder", _T.PRUNES)
    VOLUME_SNAPSHOTS = _Row("snapshots", _COMPONENT, _S.ADDONS, "snapshots of volumes", _T.PRUNES)
    OCTAVIA = _Row("octavia", _COMPONENT, _S.ADDONS, "load balancers of Octavia", _T.PRUNES)
    ACME_OBJECTS = _Row("acme", _COMPONENT, _S.ADDONS, "objects for certificates and alerts")
    ACME_AGENT = _Row("acme-agent", _MACHINE, _S.ADDONS, "agent for certificates and alerts")

    DOCKER_ENGINE = _Row("engine", _MACHINE, _S.DOCKER, "Docker Engine", _T.RESTARTS)
    LIVENESS_CHECKS = _Row("liveness", _MACHINE, _S.DOCKER, "liveness checks")
    JOBS_AGENT = _Row("jobs-agent", _MACHINE, _S.DOCKER, "service for jobs")
    ALERTS_AGENT = _Row("alerts-agent", _MACHINE, _S.DOCKER, "agent for alerts")
    DOCKER_NETWORK = _Row("network", _COMPONENT, _S.DOCKER, "network of the containers", _T.RESTARTS)

    ANONYMOUS_VOLUMES = _Row("anonymous-volumes", _COMPONENT, _S.VOLUMES, "move data into claims", _T.SAFEGUARDS)
    BIND_VOLUMES = _Row("volumes", _COMPONENT, _S.VOLUMES, "bind volumes to their data", _T.SAFEGUARDS)
    LOST_VOLUMES = _Row("lost-data", _COMPONENT, _S.VOLUMES, "check for lost volumes", _T.SAFEGUARDS)
    LOST_DOCKER_VOLUMES = _Row("lost-data", _MACHINE, _S.VOLUMES, "check for lost volumes")
    UNPARK_VOLUMES = _Row("unpark", _COMPONENT, _S.VOLUMES, "move parked volumes", _T.SAFEGUARDS)
    MOVE_VOLUMES = _Row("move-data", _MACHINE, _S.VOLUMES, "move volumes")
    UNPACK_VOLUMES = _Row("restore-volumes", _MACHINE, _S.VOLUMES, "restore volumes", key="unpack-volumes")
    RECORD_UNPACKED = _Row("restore-volumes", _ENV, _S.VOLUMES, "restore volumes", key="unpacked")
    SWAP_VOLUMES = _Row("restore-volumes", _MACHINE, _S.VOLUMES, "restore volumes", key="exchange-volumes")
    RECORD_SWAPPED = _Row("restore-volumes", _ENV, _S.VOLUMES, "restore volumes", key="exchanged")
    RESUME_VOLUMES = _Row("restore-volumes", _MACHINE, _S.VOLUMES, "restore volumes", key="resume-volumes")

    REGISTRY_LOGIN = _Row("registry", _COMPONENT, _S.APPLICATIONS, "registry credentials")
    DOCKER_NODE_IMAGES = _Row("docker-images", _MACHINE, _S.APPLICATIONS, "pull images with Docker")
    OWN_IMAGES = _Row("own-images", _MACHINE, _S.APPLICATIONS, "send own images")
    REMOVE_OBJECTS = _Row("remove", _COMPONENT, _S.APPLICATIONS, "remove undeclared objects", key="manifests/removed")
    DATA_GUARD = _Row("data-guard", _COMPONENT, _S.APPLICATIONS, "check data and passwords")
    REMOVE_PODS = _Row("remove", _COMPONENT, _S.APPLICATIONS, "remove undeclared pods", key="pods/removed")
    REMOVE_CLAIMS = _Row("remove", _COMPONENT, _S.APPLICATIONS, "remove undeclared claims", key="claims/removed")
    REMOVE_CONTAINERS = _Row("removed", _COMPONENT, _S.APPLICATIONS, "remove undeclared applications")
    FORGET_ENDPOINTS = _Row("forget", _ENV, _S.APPLICATIONS, "remove former endpoints", key="forget-endpoints")
    MANIFESTS = _Row("apply", _APP, _S.APPLICATIONS, "apply the manifests", key="manifests")
    MANIFESTS_READY = _Row("manifests-ready", _APP, _S.APPLICATIONS, "manifests are ready")
    RELEASE = _Row("release", _APP, _S.APPLICATIONS, "install or upgrade the chart")
    RELEASE_READY = _Row("release-ready", _APP, _S.APPLICATIONS, "chart is ready", key="ready")
    SERVICES = _Row("services", _APP, _S.APPLICATIONS, "Services")
    PUBLISH = _Row("publish", _APP, _S.APPLICATIONS, "publish ports")
    CLAIMS = _Row("claims", _APP, _S.APPLICATIONS, "volume claims")
    SECRETS_AND_FILES = _Row("settings", _APP, _S.APPLICATIONS, "secrets and files")
    POLICIES = _Row("policies", _APP, _S.APPLICATIONS, "autoscaler and disruption budget")
    CONTAINER_IMAGE = _Row("image", _APP, _S.APPLICATIONS, "image")
    START_HOOK = _Row("started", _APP, _S.APPLICATIONS, "installation hook")
    VERSION_JOBS = _Row("jobs", _APP, _S.APPLICATIONS, "jobs before the version")
    WORKLOAD = _Row("workload", _APP, _S.APPLICATIONS, "create or update pods")
    CONTAINER = _Row("container", _APP, _S.APPLICATIONS, "container")
    APPLICATION_READY = _Row("ready", _APP, _S.APPLICATIONS, "ready")
    DATABASE_PASSWORDS = _Row("passwords", _APP, _S.APPLICATIONS, "passwords in the database")
    CLIENT_PASSWORDS = _Row("logins", _APP, _S.APPLICATIONS, "passwords of the running version")
    SCHEDULES = _Row("schedules", _APP, _S.APPLICATIONS, "schedules of jobs")
    HOST_READY = _Row("ready", _MACHINE, _S.APPLICATIONS, "ready")
    INGRESS_ADDRESSES = _Row("addresses", _APP, _S.APPLICATIONS, "external addresses")
    # In a kubeconfig's cluster. A journal cannot tell it from `SERVED_BY_GATEWAYS`; only its `key` makes it a member.
    EXTERNAL_ADDRESSES = _Row("published", _APP, _S.APPLICATIONS, "reachable from outside", key="published")
    ENDPOINTS = _Row("endpoints", _APP, _S.APPLICATIONS, "record endpoints")
    SERVED_BY_GATEWAYS = _Row("published", _APP, _S.APPLICATIONS, "reachable from outside")
    OPEN_PORTS = _Row("open-ports", _COMPONENT, _S.APPLICATIONS, "open ports in the cloud")
    FINAL_FIREWALL = _Row(
        "firewall", _MACHINE, _S.APPLICATIONS, "open ports in the firewall", _T.SAFEGUARDS, key="final-firewall"
    )
    HOST_CERTIFICATES = _Row("host-certificates", _COMPONENT, _S.APPLICATIONS, "certificates of host names")
    ALERT_TARGETS = _Row("alert-targets", _MACHINE, _S.APPLICATIONS, "checks for alerts")
    BACKUP_AGENT = _Row("backup-agent", _MACHINE, _S.APPLICATIONS, "scheduled backups")
    FINISH_HOOK = _Row("finished", _APP, _S.APPLICATIONS, "final installation hook")
    RECREATE_POD = _Row("recreate-pod", _APP, _S.APPLICATIONS, "recreate the pod")
    RESTART_CONTAINERS = _Row("restart-containers", _APP, _S.APPLICATIONS, "restart containers")
    RECREATE_CONTAINERS = _Row("recreate-containers", _APP, _S.APPLICATIONS, "recreate containers")
    STOP_CONTAINERS = _Row("stop-containers", _APP, _S.APPLICATIONS, "stop containers")
    START_CONTAINERS = _Row("start-containers", _APP, _S.APPLICATIONS, "start containers")

    FORMER_WORKERS = _Row(
        "former-workers", _COMPONENT, _S.REMOVAL, "move pods off the control planes", _T.DRAINS | _T.PRUNES
    )
    FORMER_GATEWAYS = _Row("former-gateways", _COMPONENT, _S.REMOVAL, "close ports of the control planes", _T.PRUNES)
    FORMER_SETTINGS = _Row(
        "machine-settings", _MACHINE, _S.REMOVAL, "undo the settings of former roles", key="former-settings"
    )
    FORMER_SECURITY_GROUPS = _Row("former-roles", _ENV, _S.REMOVAL, "leave former security groups")
    DRAIN = _Row("drain", _MACHINE, _S.REMOVAL, "drain", _T.DRAINS)
    DELETE_NODE = _Row("delete-node", _MACHINE, _S.REMOVAL, "delete the node")
    FREE_POD_ADDRESSES = _Row("forget-network", _MACHINE, _S.REMOVAL, "free its pod addresses")
    INTERNAL_AFTER_REMOVAL = _Row(
        "internal", _MACHINE, _S.REMOVAL, "shut out former machines", _T.SAFEGUARDS, key="internal-after-removal"
    )
    FORMER_PEERS = _Row("former-peers", _MACHINE, _S.REMOVAL, "remove former WireGuard peers", _T.SAFEGUARDS)
    CONFIRM_REMOVAL = _Row("remove", _COMPONENT, _S.REMOVAL, "remove the component")
    REMOVE_PULL_SECRET = _Row("remove", _COMPONENT, _S.REMOVAL, "remove the pull secret", key="registry")
    REMOVE_NAMESPACE = _Row("remove", _COMPONENT, _S.REMOVAL, "remove the namespace", key="namespace/removed")
    DELETE_MACHINE = _Row("delete", _MACHINE, _S.REMOVAL, "delete the machine")
    REMOVE_CLOUD_OBJECTS = _Row("cleared", _COMPONENT, _S.REMOVAL, "remove its cloud objects")
    REMOVE_THE_REST = _Row("clear", _ENV, _S.REMOVAL, "remove what is left")
    FORGET_COMPONENT = _Row("forget", _COMPONENT, _S.REMOVAL, "remove its records")
