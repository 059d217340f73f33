"""Places where actions are available, and changes that make them refused."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, replace
from pathlib import Path

from core.actions import LIVE_ACTIONS, Subject
from core.api.access import Identity, Permission, Role
from core.api.home.applications import ApplicationProfile, JobProfile, Profile
from core.api.home.backups import BackupFile, BackupLabel
from core.api.home.documents import DocumentState
from core.api.home.versions import ClusterVersions
from core.api.live.releases import RELEASE_OBJECTS
from core.api.status import ComponentStatus, DataStatus, NodeStatus, PoolStatus
from core.api.tables import LiveRow, SourceState, TableQuery
from core.kube.rows import AnyRow, Metadata
from core.kube.tables.kinds import SECRET
from core.kube.tables.server import server_shape
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import ALPHA, NOON, alpha, web
from tests.tui.fakes.documents import SAMPLE
from tests.tui.fakes.live import FakeListing
from tests.tui.fakes.live_data import deployment, listing, listings, live_row, node, pod, pods, releases
from tui.state.tree import LineKey

Change = Callable[[FakeBackend], None]


@dataclass(frozen=True, slots=True)
class Place:
    """A line of the tree, or a row of a table of live objects; with `several` the first two rows are marked."""

    line: LineKey
    resource: str = ""
    name: str = ""
    namespace: str = "default"
    several: bool = False

    @property
    def key(self) -> str:
        """The key of the row."""
        return f"{ALPHA} {self.namespace}/{self.name}"


def row(resource: str, name: str = "", *, namespace: str = "default", several: bool = False) -> Place:
    """A place in a table."""
    return Place(CLUSTER.line, resource, name, namespace, several)


LAB = Place(("lab",))
CLUSTER = Place(("lab", "alpha"))
CONTROL_PLANE = Place(("lab", "alpha", "control-plane"))
WORKERS = Place(("lab", "alpha", "workers"))
POOL = Place(("lab", "alpha", "pool gpu"))
MACHINE = Place((*WORKERS.line, "kube-2"))
GATEWAYS = Place(("lab", "alpha", "gateways"))
POD = Place(("lab", "alpha", "web"))
HOST = Place(("lab", "docker"))
CONTAINER = Place((*HOST.line, "cache-1"))
WEB = row("deployments", "web")
REPLICA = row("pods", "web-6c9f7d4b5-x2kqp")
NODE = row("nodes", "kube-2", namespace="")
CRONJOB = row("cronjobs", "nightly")
SECRETS = row("secrets", "keys")
FLUX = row("kustomizations", "apps")
APPLICATION = row("applications", "shop")
RELEASES = row("releases", "web")

PLACES: Mapping[Subject, Place] = {
    "environment": LAB,
    "cluster": CLUSTER,
    "control-plane": CONTROL_PLANE,
    "workers": WORKERS,
    "pool": POOL,
    "gateways": GATEWAYS,
    "machine": MACHINE,
    "pod": POD,
    "host": HOST,
    "container": CONTAINER,
    "object": WEB,
    "node": NODE,
    "instance": REPLICA,
    "workload": WEB,
    "rollout": WEB,
    "scalable": WEB,
    "cronjob": CRONJOB,
    "service": row("services", "web"),
    "secret": SECRETS,
    "flux": FLUX,
    "application": APPLICATION,
    "applicationset": row("applicationsets", "teams"),
    "release": RELEASES,
}
"""A place for each subject."""


def add_all_subjects(fake: FakeBackend) -> None:
    """Add a Docker host, and rows of each kind for allowed and for refused actions."""
    lab = fake.statuses["lab"]
    fake.statuses["lab"] = replace(lab, components=(*lab.components, _host()))
    _put(fake, replace(alpha(), pools=(PoolStatus("gpu", 0, 2),)))
    nightly, agent, service = (
        _plain(*kind_and_name) for kind_and_name in (("CronJob", "nightly"), ("DaemonSet", "agent"), ("Service", "web"))
    )
    lacking = [pod("alone", owner=""), pod("ended", phase="Succeeded"), pod("waiting", phase="Pending", node="")]
    fake.live.listings = {
        **listings(),
        "pods": listing("Pod", [*pods(), *lacking]),
        "nodes": listing("Node", [node("kube-2"), node("kube-3", unschedulable=True)]),
        "deployments": listing(
            "Deployment", [deployment("held", paused=True), deployment("owned", owner="Site"), deployment("web")]
        ),
        "daemonsets": listing("DaemonSet", [agent]),
        "cronjobs": listing("CronJob", [nightly]),
        "services": listing("Service", [service]),
        "secrets": _secrets(),
        "kustomizations": listing("Kustomization", [_plain("Kustomization", "apps"), _suspended()]),
        "applications": listing("Application", [_plain("Application", "shop")]),
        "applicationsets": listing("ApplicationSet", [_plain("ApplicationSet", "teams")]),
        "releases": releases(),
        "tree pods": listing("Pod", pods()),
        RELEASE_OBJECTS.resource: listing("Deployment", [deployment("web")]),
    }


def _host() -> ComponentStatus:
    instances = (replace(web().instances[0], name="cache-1", node="docker", containers=()),)
    host = replace(web(1), name="docker", kind="DockerStandaloneHost", cluster="", instances=instances)
    return replace(host, namespace="", workload="", nodes=(NodeStatus("docker-1", "docker-host", True, "10.7.0.31"),))


def _plain(kind: str, name: str) -> LiveRow:
    return live_row(kind, {"metadata": {"name": name, "namespace": "default", "uid": f"p-{name}"}})


def _suspended() -> LiveRow:
    return live_row(
        "Kustomization", {"metadata": {"name": "paused", "namespace": "default"}, "spec": {"suspend": True}}
    )


def _secrets() -> FakeListing:
    secret = LiveRow(SECRETS.key, ALPHA, SECRET, AnyRow(Metadata(name="keys", namespace="default")))
    query = TableQuery((ALPHA,), SECRET.resource)
    return FakeListing(query, server_shape(SECRET, ()), {secret.key: secret}, [SourceState(ALPHA, "", synced=True)])


# Changes before the action


def unchanged(fake: FakeBackend) -> None:
    """No change."""


def running(fake: FakeBackend) -> None:
    """A run of lab is in progress."""
    fake.statuses["lab"] = replace(fake.statuses["lab"], status="deploying")


def on_server(fake: FakeBackend, role: Role = "own") -> None:
    """Lab is on a server, where the user has this role."""
    fake.statuses["lab"] = replace(fake.statuses["lab"], server="https://gondolier.test")
    fake.guards.user = Identity("ada", "person", False, (Permission(("lab",), role),), 0.0)


def never_deployed(fake: FakeBackend) -> None:
    """Lab was never deployed."""
    fake.statuses["lab"] = replace(fake.statuses["lab"], status="new", deployed=False)


def drafted(fake: FakeBackend) -> None:
    """Lab has a draft that was not deployed."""
    fake.statuses["lab"] = replace(fake.statuses["lab"], draft=True)
    fake.documents.draft("environment: lab\n")


def outdated(fake: FakeBackend) -> None:
    """There is a patch version and a minor version for alpha."""
    rows = fake.versions.kubernetes = {"1.37": {"kubernetes": "1.37.1"}, "1.36": {"kubernetes": "1.36.8"}}
    fake.versions.clusters = [
        ClusterVersions("lab", "alpha", "1.36", {"kubernetes": "1.36.4"}, rows["1.36"], ("1.37",))
    ]


def shippable(fake: FakeBackend) -> None:
    """The document declares `web`, whose application has a job."""
    declared = "  - {kind: KubernetesPod, name: web, cluster: alpha, applications: [{name: site, image: 'site:1'}]}\n"
    fake.documents.states["lab"] = DocumentState("lab", SAMPLE + declared, None, 1)
    fake.profiles["web"] = Profile((ApplicationProfile("site", "site:1", jobs=(JobProfile("migrate"),)),))


def backed_up(fake: FakeBackend) -> None:
    """`web` has a claim, which is in one backup."""
    _put(fake, replace(alpha(), data=(DataStatus("claim", "default/ledger", "kube-2", NOON),)))
    fake.profiles["web"] = Profile((ApplicationProfile("site", "site:1", claims=("ledger",)),))
    file = Path(__file__).with_name("lab.backup")
    fake.backups.directory_list = [file.parent]
    fake.transfer.files = [BackupFile(file, 1, 2, BackupLabel("lab", NOON, ("alpha",), 1), "")]


def largest(fake: FakeBackend) -> None:
    """The maximum number of workers and gateways."""
    _put(fake, alpha(workers=5, gateways=2))


def smallest(fake: FakeBackend) -> None:
    """Use one worker, one gateway and one replica."""
    _put(fake, alpha(workers=1, gateways=1))
    _put(fake, web(1))


def bare(fake: FakeBackend) -> None:
    """Make `web` a pod without a controller."""
    _put(fake, replace(web(1), replicas=0, workload="Pod"))


def empty(fake: FakeBackend) -> None:
    """Remove the applications from the Docker host."""
    _put(fake, replace(_host(), replicas=0, ready_replicas=0, instances=()))


def stopped(fake: FakeBackend) -> None:
    """Stop the containers of the Docker host."""
    instances = tuple(replace(each, status="exited", ready=False) for each in _host().instances)
    _put(fake, replace(_host(), ready_replicas=0, instances=instances))


def read_only(fake: FakeBackend) -> None:
    """Make the lab read-only."""
    fake.live.read_only_list = {"lab"}


def forbidden(fake: FakeBackend) -> None:
    """The cluster denies all permissions."""
    needs = {need for action in LIVE_ACTIONS for need in action.needs}
    rows: Iterable[LiveRow] = (
        live_object for table in fake.live.listings.values() for live_object in table.rows.values()
    )
    fake.live.answers = {
        (ALPHA, need.of(live_object.target)): "you may not do this" for live_object in rows for need in needs
    }


def _put(fake: FakeBackend, component: ComponentStatus) -> None:
    lab = fake.statuses["lab"]
    parts = (component if existing.name == component.name else existing for existing in lab.components)
    fake.statuses["lab"] = replace(lab, components=tuple(parts))
