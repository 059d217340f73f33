"""For every action: the dialog that it opens, the backend call, and a situation in which it is refused."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from textual.screen import Screen

from tests.tui.actions.places import (
    APPLICATION,
    CLUSTER,
    CONTAINER,
    CONTROL_PLANE,
    CRONJOB,
    FLUX,
    GATEWAYS,
    HOST,
    LAB,
    MACHINE,
    NODE,
    POD,
    RELEASES,
    REPLICA,
    SECRETS,
    WEB,
    WORKERS,
    Change,
    Place,
    backed_up,
    bare,
    drafted,
    empty,
    forbidden,
    largest,
    never_deployed,
    on_server,
    outdated,
    read_only,
    row,
    running,
    shippable,
    smallest,
    stopped,
    unchanged,
)
from tests.tui.fakes.backups import PASSPHRASE
from tui.actions.variables import VariablesScreen
from tui.dialogs.ask import AskScreen
from tui.dialogs.choose import ChooseScreen
from tui.dialogs.confirm import ConfirmScreen
from tui.dialogs.text import TextScreen
from tui.dialogs.value import ValueScreen
from tui.documents.catalogue_screen import CatalogueScreen
from tui.documents.document_screen import DocumentScreen
from tui.lifecycle.jobs_screen import JobsScreen
from tui.logs.logs_screen import LogScreen
from tui.main.main_screen import MainScreen
from tui.objects.changes_screen import ChangesScreen
from tui.objects.diagnosis_screen import DiagnosisScreen
from tui.objects.release_screen import ReleaseScreen
from tui.runs.plan_screen import PlanScreen
from tui.runs.runs_screen import RunsScreen

Call = tuple[object, ...]
"""A backend call in the notation of `plain_call` in `test_every_action`."""


@dataclass(frozen=True, slots=True)
class Refused:
    """A place where the action is refused after this change, with a part of the reason."""

    reason: str
    place: Place
    before: Change = unchanged


@dataclass(frozen=True, slots=True)
class Case:
    """An action at a place: the screen that it opens, the keys that answer it, and the resulting backend call.

    `before` makes the action available; `refused` is None if it always is.
    """

    action: str
    place: Place
    opens: type[Screen[Any]]
    reaches: Call
    answer: tuple[str, ...] = ()
    refused: Refused | None = None
    before: Change = unchanged


YES = ("y",)
TAKE = ("tab", "enter")
"""Moves from Cancel, which has the focus, to the other answer."""

NAMED = (*"lab", "enter")
"""Moves from Cancel to the field for the name."""

_READ_ONLY = "environment lab is read-only"
_BUSY = Refused("environment lab is deploying: wait or cancel", LAB, running)
_TWO = "one at a time, 2 are marked"
_NODES = row("nodes", "kube-2", namespace="", several=True)
_HELD, _OWNED = row("deployments", "held"), row("deployments", "owned")
_ALONE, _ENDED, _WAITING = row("pods", "alone"), row("pods", "ended"), row("pods", "waiting")
_CRASHING, _CLOSED_NODE = row("pods", "queue-7d9c5b-m4rtl"), row("nodes", "kube-3", namespace="")
_WEB, _REPLICA = "Deployment default/web", f"Pod default/{REPLICA.name}"
_PAUSED = Refused("the rollout of held is paused: resume it first", _HELD)
_CONTROLLED = Refused("owned belongs to Site owned, which would revert this", _OWNED)
_OVER = Refused("ended has finished (Succeeded)", _ENDED)


def _act(component: str, action: str) -> Call:
    return ("act", "lab", component, action)


def _perform(action: str, target: str, **arguments: object) -> Call:
    return ("perform", action, (target,), arguments)


def _no_right(place: Place) -> Refused:
    return Refused("you may not do this", place, forbidden)


DECLARED = (
    Case("deploy", LAB, ConfirmScreen, ("deploy", "lab"), YES, _BUSY),
    Case("plan", LAB, PlanScreen, ("preview", "lab")),
    Case("destroy", LAB, AskScreen, ("destroy", "lab"), NAMED, _BUSY),
    Case("abandon", LAB, AskScreen, ("abandon", "lab"), NAMED, _BUSY),
    Case("scale-workers-up", CLUSTER, ConfirmScreen, _act("alpha", "scale-workers-up"), YES,
         Refused("maximum of 5 reached", CLUSTER, largest)),
    Case("scale-workers-down", WORKERS, ConfirmScreen, _act("alpha", "scale-workers-down"), YES,
         Refused("at least one worker must stay", WORKERS, smallest)),
    Case("scale-gateways-up", GATEWAYS, ConfirmScreen, _act("alpha", "scale-gateways-up"), YES,
         Refused("maximum of 2 reached", GATEWAYS, largest)),
    Case("scale-gateways-down", GATEWAYS, ConfirmScreen, _act("alpha", "scale-gateways-down"), YES,
         Refused("at least one gateway must stay", GATEWAYS, smallest), largest),
    Case("remove-node", MACHINE, ConfirmScreen, _act("alpha/kube-2", "remove-node"), YES,
         Refused("at least one worker must stay", MACHINE, smallest)),
    Case("replace-node", MACHINE, ConfirmScreen, _act("alpha/kube-2", "replace-node"), YES,
         Refused("is deploying", MACHINE, running)),
    Case("update-system", CLUSTER, ConfirmScreen, _act("alpha", "update-system"), YES,
         Refused("has not been deployed yet: deploy it first", CLUSTER, never_deployed)),
    Case("reboot", MACHINE, ConfirmScreen, _act("alpha/kube-2", "reboot"), YES,
         Refused("is deploying", MACHINE, running)),
    Case("scale-pod-up", POD, ConfirmScreen, _act("web", "scale-pod-up"), YES,
         Refused("web is a bare pod (replicas: 0)", POD, bare)),
    Case("scale-pod-down", POD, ConfirmScreen, _act("web", "scale-pod-down"), YES,
         Refused("at least one replica must stay", POD, smallest)),
    Case("recreate-pod", POD, ConfirmScreen, _act("web", "recreate-pod"), YES,
         Refused("has not been deployed yet: deploy it first", POD, never_deployed)),
    Case("restart-containers", HOST, ConfirmScreen, _act("docker", "restart-containers"), YES,
         Refused("docker has no applications", HOST, empty)),
    Case("recreate-containers", HOST, ConfirmScreen, _act("docker", "recreate-containers"), YES,
         Refused("docker has no applications", HOST, empty)),
    Case("stop-containers", HOST, ConfirmScreen, _act("docker", "stop-containers"), YES,
         Refused("docker has no applications", HOST, empty)),
    Case("start-containers", HOST, ConfirmScreen, _act("docker", "start-containers"), YES,
         Refused("docker is running already", HOST), stopped),
    Case("rollback", POD, ConfirmScreen, _act("web", "rollback"), YES,
         Refused("has not been deployed yet: deploy it first", POD, never_deployed)),
    Case("rollback-keeping-data", HOST, ConfirmScreen, _act("docker", "rollback-keeping-data"), YES,
         Refused("is deploying", HOST, running)),
)  # fmt: skip

INTERACTIVE = (
    Case("upgrade", CLUSTER, ChooseScreen, ("preview", "lab"), ("enter",), _BUSY, outdated),
    Case("set-control-planes", CONTROL_PLANE, ChooseScreen, ("preview", "lab"), ("down", "enter"),
         Refused(_READ_ONLY, CONTROL_PLANE, read_only)),
    Case("set-workers", WORKERS, AskScreen, ("action_steps", "lab", "alpha", "set-workers", 5), ("5", "enter"),
         Refused("has not been deployed yet", CLUSTER, never_deployed)),
    Case("set-gateways", GATEWAYS, AskScreen, ("action_steps", "lab", "alpha", "set-gateways", 2), ("2", "enter"),
         Refused(_READ_ONLY, GATEWAYS, read_only)),
    Case("set-replicas", POD, AskScreen, ("action_steps", "lab", "web", "set-replicas", 7), ("7", "enter"),
         Refused("web is a bare pod", POD, bare)),
    Case("ship", POD, AskScreen, ("preview", "lab"), ("end", "2", "enter"),
         Refused("is deploying", POD, running), shippable),
    Case("passwords", POD, ValueScreen, ("passwords", "lab", "web"), (),
         Refused("has not been deployed yet", POD, never_deployed)),
    Case("jobs", POD, JobsScreen, ("job_runs", "lab", "web"), (),
         Refused("has not been deployed yet", POD, never_deployed)),
    Case("run-job", POD, ConfirmScreen, ("run", "lab", "web/site", "migrate"), YES,
         Refused(_READ_ONLY, POD, read_only), shippable),
    Case("run", POD, AskScreen, ("run", "lab", "web", "sh"), ("enter",),
         Refused("has not been deployed yet", POD, never_deployed)),
    Case("describe-containers", HOST, TextScreen, ("describe", "lab", "docker"), (),
         Refused("has no applications", HOST, empty)),
    Case("restore-data", POD, AskScreen, ("order", "restore", "lab"), (*PASSPHRASE, "enter", *NAMED),
         Refused(_READ_ONLY, POD, read_only), backed_up),
    Case("stats", HOST, TextScreen, ("usage", "lab", "docker"), (), Refused("has no applications", HOST, empty)),
    Case("container-shell", CONTAINER, MainScreen, ("container_shell", "lab", "docker/cache-1"), (),
         Refused("has not been deployed yet", CONTAINER, never_deployed)),
)  # fmt: skip

CONSOLE = (
    Case("logs", POD, MainScreen, ("logs", ("lab/alpha", "id=web")), (),
         Refused("has no logs", POD, never_deployed)),
    Case("edit-environment", LAB, DocumentScreen, ("state", "lab"), (), Refused(_READ_ONLY, LAB, read_only)),
    Case("catalogue", LAB, CatalogueScreen, ("catalogue",), (), Refused(_READ_ONLY, LAB, read_only)),
    Case("document", LAB, TextScreen, ("state", "lab")),
    Case("runs", LAB, RunsScreen, ("deployments", "lab")),
    Case("draft", LAB, TextScreen, ("state", "lab"), (), Refused("has no draft", LAB), drafted),
    Case("component-log", CLUSTER, TextScreen, ("component_lines", "lab", "alpha")),
    Case("cancel", LAB, ConfirmScreen, ("cancel", "lab"), YES, Refused("no run in progress", LAB), running),
    Case("pause", LAB, MainScreen, ("pause", "lab"), (), Refused("no run in progress", LAB), running),
    Case("rename-environment", LAB, AskScreen, ("rename", "lab", "labz"), ("end", "z", "enter"),
         Refused("already use its name: clone it", LAB), never_deployed),
    Case("clone-environment", LAB, AskScreen, ("clone", "lab", "lab-2z"), ("end", "z", "enter")),
    Case("export-environment", LAB, AskScreen, ("export", "lab", "lab.yamlz"), ("end", "z", "enter")),
    Case("drop-draft", LAB, ConfirmScreen, ("discard", "lab"), YES, Refused("has no draft", LAB), drafted),
    Case("endpoints", LAB, MainScreen, ("endpoints", "lab")),
)  # fmt: skip

_TWICE = ("x", "down", "x", "enter")

LIFECYCLE = (
    Case("backup", LAB, AskScreen, ("order", "backup", "lab"), _TWICE, _BUSY),
    Case("maintain", LAB, AskScreen, ("order", "maintain", "lab"), ("enter",), _BUSY),
    Case("export", LAB, AskScreen, ("order", "export", "lab"), _TWICE, _BUSY),
    Case("move", LAB, ConfirmScreen, ("order", "move-home", "lab"), YES, _BUSY, on_server),
    Case("send", LAB, AskScreen, ("send", "lab", "env:A"), (*"env:A", "enter"),
         Refused("is not on a server", LAB), on_server),
    Case("kubeconfig", CLUSTER, AskScreen, ("kubeconfig", "lab", "alpha"), ("enter",),
         Refused("has not been deployed yet", CLUSTER, never_deployed)),
    Case("rotate-authorities", CLUSTER, ConfirmScreen, ("order", "rotate", "lab", "alpha", "authorities"), YES,
         Refused(_READ_ONLY, CLUSTER, read_only)),
    Case("rotate-encryption-key", CLUSTER, ConfirmScreen, ("order", "rotate", "lab", "alpha", "encryption-key"), YES,
         Refused(_READ_ONLY, CLUSTER, read_only)),
    Case("recover", CLUSTER, AskScreen, ("order", "recover", "lab", "alpha"), NAMED,
         Refused(_READ_ONLY, CLUSTER, read_only)),
)  # fmt: skip

LIVE = (
    Case("describe", WEB, TextScreen, ("describe", _WEB), (), _no_right(WEB)),
    Case("yaml", WEB, TextScreen, ("yaml", _WEB), (), _no_right(WEB)),
    Case("why", WEB, DiagnosisScreen, ("explain", _WEB), (), _no_right(WEB)),
    Case("instance-logs", REPLICA, LogScreen, ("logs", (_REPLICA,)), (), _no_right(REPLICA)),
    Case("service-logs", NODE, LogScreen, ("service_logs", "lab/alpha", "kube-2", "kubelet", None), (),
         Refused(_TWO, _NODES)),
    Case("previous-logs", _CRASHING, LogScreen, ("logs", (f"Pod default/{_CRASHING.name}", "previous")), (),
         Refused("there is no previous log", REPLICA)),
    Case("shell", REPLICA, MainScreen, ("shell", _REPLICA, ()), (), _OVER),
    Case("ssh", NODE, MainScreen, ("ssh", "lab/alpha", "kube-2"), (), Refused(_TWO, _NODES)),
    Case("attach", REPLICA, MainScreen, ("attach", _REPLICA), (), _OVER),
    Case("debug", REPLICA, AskScreen, ("debug", _REPLICA, "busybox:1.37", "general", ""), ("enter",), _OVER),
    Case("debug-node", NODE, AskScreen, ("debug", "Node kube-2", "busybox:1.37", "general", "default"), ("enter",),
         Refused(_READ_ONLY, NODE, read_only)),
    Case("forward", WEB, AskScreen, ("forward", _WEB, 80, 0), (*"80", "enter"), _no_right(WEB)),
    Case("variables", REPLICA, VariablesScreen, ("variables", _REPLICA), (), _no_right(REPLICA)),
    Case("show-node", REPLICA, MainScreen, ("listing", "nodes"), (), Refused("waiting is not scheduled", _WAITING)),
    Case("show-owner", REPLICA, MainScreen, ("owners", _REPLICA), (), Refused("alone has no owner", _ALONE)),
    Case("used-by", REPLICA, MainScreen, ("used_by", _REPLICA), (), Refused(_TWO, _NODES)),
    Case("compare", WEB, ChooseScreen, ("applied", _WEB), ("enter",), _no_right(WEB)),
    Case("tree", REPLICA, MainScreen, ("listing", "tree pods"), (), Refused("a Node has no tree", NODE)),
    Case("history", WEB, TextScreen, ("rollout", _WEB), (),
         Refused(_TWO, row("deployments", "held", several=True))),
    Case("timeline", WEB, ChangesScreen, ("timeline", _WEB), (), _no_right(WEB)),
    Case("incident", WEB, MainScreen, ("incident", _WEB), (), _no_right(WEB)),
    Case("reveal", SECRETS, ValueScreen, ("secret", "Secret default/keys"), (), _no_right(SECRETS)),
    Case("inside", CLUSTER, TextScreen, ("etcd", "lab/alpha"), (), Refused(_TWO, _NODES)),
    Case("copy-from", REPLICA, AskScreen, _perform("copy-from", _REPLICA, remote="/from", local="here"),
         (*"/from", "down", *"here", "enter"), _OVER),
    Case("edit", WEB, MainScreen, ("replace", _WEB, "replicas: 2\n", "replicas: 3\n"), (),
         Refused(_READ_ONLY, WEB, read_only)),
    Case("copy-to", REPLICA, AskScreen, _perform("copy-to", _REPLICA, local="here", remote="/to"),
         (*"here", "down", *"/to", "enter"), _OVER),
    Case("scale-up", WEB, MainScreen, _perform("scale-up", _WEB), (), _CONTROLLED),
    Case("scale-down", WEB, MainScreen, _perform("scale-down", _WEB), (), _CONTROLLED),
    Case("scale", WEB, AskScreen, _perform("scale", _WEB, replicas=5), ("backspace", "5", "enter"), _CONTROLLED),
    Case("restart", WEB, ConfirmScreen, _perform("restart", _WEB), YES, _PAUSED),
    Case("undo", WEB, AskScreen, _perform("undo", _WEB, revision=3), ("backspace", "3", "enter"), _PAUSED),
    Case("hold", WEB, ConfirmScreen, _perform("hold", _WEB), YES,
         Refused("the rollout of a DaemonSet cannot be paused", row("daemonsets", "agent"))),
    Case("suspend", CRONJOB, ConfirmScreen, _perform("suspend", "CronJob default/nightly"), YES,
         Refused(_READ_ONLY, CRONJOB, read_only)),
    Case("trigger", CRONJOB, ConfirmScreen, _perform("trigger", "CronJob default/nightly"), YES,
         Refused(_READ_ONLY, CRONJOB, read_only)),
    Case("reconcile", FLUX, ConfirmScreen, _perform("reconcile", "Kustomization default/apps"), YES,
         Refused("paused is suspended: resume it first", row("kustomizations", "paused"))),
    Case("sync", APPLICATION, AskScreen, _perform("sync", "Application default/shop", mode="sync", prune=False),
         ("enter",), Refused(_READ_ONLY, APPLICATION, read_only)),
    Case("release", RELEASES, ReleaseScreen, ("release", "Release default/web"), (),
         Refused(_TWO, row("releases", "web", several=True))),
    Case("release-objects", RELEASES, MainScreen, ("listing", "release-objects"), (),
         Refused(_TWO, row("releases", "web", several=True))),
    Case("rollback-release", RELEASES, AskScreen, _perform("rollback-release", "Release default/web", revision=3),
         ("backspace", "3", "enter"), Refused("once has only one revision", row("releases", "once"))),
    Case("uninstall", RELEASES, AskScreen,
         _perform("uninstall", "Release default/web", **{"keep-history": False}), TAKE,
         Refused(_READ_ONLY, RELEASES, read_only)),
    Case("set-image", WEB, AskScreen, _perform("set-image", _WEB, container="site", image="nginx:1.29-alpine"),
         ("down", "end", *"-alpine", "enter"), _CONTROLLED),
    Case("recreate", REPLICA, ConfirmScreen, _perform("recreate", _REPLICA), YES,
         Refused("has no controller that would recreate it", _ALONE)),
    Case("restart-instance", REPLICA, ConfirmScreen, _perform("restart-instance", _REPLICA), YES, _OVER),
    Case("cordon", NODE, ConfirmScreen, _perform("cordon", "Node kube-2"), YES,
         Refused("kube-3 is already cordoned", _CLOSED_NODE)),
    Case("uncordon", _CLOSED_NODE, ConfirmScreen, _perform("uncordon", "Node kube-3"), YES,
         Refused("kube-2 is not cordoned", NODE)),
    Case("drain", NODE, AskScreen, _perform("drain", "Node kube-2", grace=None, timeout=300, force=False,
         **{"delete-emptydir-data": False}), TAKE,
         Refused(_READ_ONLY, NODE, read_only)),
    Case("delete", WEB, AskScreen, _perform("delete", _WEB, grace=None, force=False, propagation="Background"), TAKE,
         Refused("kube-2 is a machine of lab/alpha", NODE)),
    Case("label", SECRETS, AskScreen, _perform("label", "Secret default/keys", labels="tier=web"),
         (*"tier=web", "enter"), _no_right(SECRETS)),
)  # fmt: skip

CASES: tuple[Case, ...] = (*DECLARED, *INTERACTIVE, *CONSOLE, *LIFECYCLE, *LIVE)
