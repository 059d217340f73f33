"""The actions on live objects of a cluster, with the same keys as k9s where k9s has the action.

The actions that share a key are either all harmless or all change something; a test checks this.
"""

from __future__ import annotations

from collections.abc import Mapping

from core.actions.live_guards import (
    for_each_target,
    refuse_declared_machine,
    require_controller,
    require_cordoned,
    require_earlier_revision,
    require_machine,
    require_no_controller,
    require_node,
    require_not_paused,
    require_not_suspended,
    require_pausable,
    require_replicas,
    require_restart,
    require_running,
    require_schedulable,
    require_tree_root,
    require_two_at_most,
)
from core.actions.managers import require_owner
from core.actions.registry import Action, Parameter, RequiredRight, Subject, always
from core.api.live import derived
from core.api.live.releases import RELEASE
from core.api.objects import Kind

SUBJECTS: Mapping[str, tuple[Subject, ...]] = {
    "Node": ("node",),
    "Pod": ("instance",),
    "Deployment": ("rollout", "scalable", "workload"),
    "StatefulSet": ("rollout", "scalable", "workload"),
    "DaemonSet": ("rollout", "workload"),
    "ReplicaSet": ("scalable", "workload"),
    "ReplicationController": ("scalable", "workload"),
    "Job": ("workload",),
    "CronJob": ("cronjob",),
    "Service": ("service",),
    "Secret": ("secret",),
}


CUSTOM_SUBJECTS: Mapping[tuple[str, str], tuple[Subject, ...]] = {
    ("Application", "argoproj.io"): ("application", "object"),
    ("ApplicationSet", "argoproj.io"): ("applicationset", "object"),
    (RELEASE.kind, RELEASE.group): ("release",),
}


def subjects_of(kind: Kind) -> tuple[Subject, ...]:
    """The subjects that a kind belongs to, the most specific first; every kind of the API is an "object"."""
    if kind.group == derived.GROUP:
        return ()
    if kind.group.endswith(".toolkit.fluxcd.io"):
        return ("flux", "object")
    return CUSTOM_SUBJECTS.get((kind.kind, kind.group), (*SUBJECTS.get(kind.built_in, ()), "object"))


_OBJECT: frozenset[Subject] = frozenset({"object"})
_EXPLAINED: frozenset[Subject] = frozenset({"object", "pod", "cluster", "environment"})
_NODE: frozenset[Subject] = frozenset({"node"})
_INSTANCE: frozenset[Subject] = frozenset({"instance"})
_LOGGED: frozenset[Subject] = frozenset({"instance", "workload"})
_FORWARDED: frozenset[Subject] = frozenset({"instance", "workload", "service"})
_SCALABLE: frozenset[Subject] = frozenset({"scalable"})
_ROLLOUT: frozenset[Subject] = frozenset({"rollout"})
_CRONJOB: frozenset[Subject] = frozenset({"cronjob"})
_SUSPENDED: frozenset[Subject] = frozenset({"cronjob", "flux", "application"})
_RECONCILED: frozenset[Subject] = frozenset({"flux", "applicationset"})
_WITH_IMAGE: frozenset[Subject] = frozenset({"instance", "rollout"})
_APPLICATION: frozenset[Subject] = frozenset({"application"})
_RELEASE: frozenset[Subject] = frozenset({"release"})
_WITH_INTERNALS: frozenset[Subject] = frozenset({"cluster", "gateways", "node"})

_GET = RequiredRight("get")
_PATCH = RequiredRight("patch")
_EDIT = RequiredRight("patch", alternative="update")
_DELETE = RequiredRight("delete")
_LOG = RequiredRight("get", "log", "pods")
_EXEC = RequiredRight("create", "exec", "pods")
_SCALE = RequiredRight("patch", "scale")

_WRITE_RELEASE = RequiredRight("create", "", "secrets")
"""Helm keeps revisions in Secrets; deleting them usually comes with the same role."""

_GRACE = Parameter("grace", "Grace period in seconds", "number", optional=True, help="empty: the object's own setting")
_FORCE = Parameter(
    "force", "Delete immediately", "flag", default=False, help="its processes may keep running unnoticed"
)

_IMAGE = Parameter("image", "Image", optional=True, help="with a shell; empty: debug_image of the settings")
_PROFILES = ("general", "baseline", "restricted", "netadmin", "sysadmin")
_PROFILE = Parameter("profile", "Profile", "choice", "general", _PROFILES, help="what it may do, as in kubectl debug")

LIVE: tuple[Action, ...] = (
    Action("describe", "Describe", _OBJECT, "none", always, "d", (_GET,), shows=True),
    Action("yaml", "YAML", _OBJECT, "none", always, "y", (_GET,), shows=True),
    Action("why", "Why: what is wrong with it", _EXPLAINED, "none", always, "W", (_GET,), shows=True),
    Action("instance-logs", "Logs", _LOGGED, "none", always, "l", (_LOG,), bulk=True, shows=True),
    Action("service-logs", "Logs of system services", _NODE, "none", always, "l", shows=True),
    Action(
        "previous-logs",
        "Logs before the last restart",
        _INSTANCE,
        "none",
        for_each_target(require_restart),
        "p",
        (_LOG,),
        shows=True,
    ),
    Action("shell", "Shell", _INSTANCE, "none", for_each_target(require_running), "s", (_EXEC,), shows=True),
    Action("ssh", "SSH", _NODE | {"host"}, "none", require_machine, "s", shows=True),
    Action(
        "attach",
        "Attach",
        _INSTANCE,
        "none",
        for_each_target(require_running),
        "a",
        (RequiredRight("create", "attach", "pods"),),
        shows=True,
    ),
    Action(
        "debug",
        "Debug container",
        _INSTANCE,
        "changes",
        for_each_target(require_running),
        "E",
        (RequiredRight("patch", "ephemeralcontainers", "pods"), RequiredRight("create", "attach", "pods")),
        (_IMAGE, _PROFILE),
        shows=True,
    ),
    Action(
        "debug-node",
        "Debug pod",
        _NODE,
        "changes",
        always,
        "E",
        (RequiredRight("create", "", "pods"),),
        (_IMAGE, _PROFILE, Parameter("namespace", "Namespace of the pod", default="default")),
        shows=True,
    ),
    Action(
        "forward",
        "Port-forward",
        _FORWARDED,
        "none",
        always,
        "F",
        (RequiredRight("create", "portforward", "pods"),),
        (
            Parameter("remote", "Port", "number"),
            Parameter("local", "Local port", "number", default=0, help="0: any free port"),
        ),
        shows=True,
    ),
    Action("variables", "Variables", _INSTANCE, "none", always, "v", (_GET,), shows=True),
    Action("show-node", "Show its node", _INSTANCE, "none", for_each_target(require_node), "o", shows=True),
    Action("show-owner", "Show its owner", _OBJECT | _RELEASE, "none", for_each_target(require_owner), "O", shows=True),
    Action("used-by", "Used by", _OBJECT, "none", always, "u", shows=True),
    Action("compare", "Compare", _OBJECT, "none", require_two_at_most, "V", (_GET,), bulk=True, shows=True),
    Action("tree", "Tree", _OBJECT, "none", for_each_target(require_tree_root), "Z", shows=True),
    Action("history", "Rollout status and revisions", _ROLLOUT, "none", always, "h", shows=True),
    Action("timeline", "Timeline", _OBJECT, "none", always, "L", (_GET,), shows=True),
    Action("incident", "Incident bundle", _OBJECT, "none", always, "Y", (_GET,), shows=True),
    Action("reveal", "Show the values", frozenset({"secret"}), "none", always, "x", (_GET,), shows=True),
    Action("inside", "Gateway and etcd status", _WITH_INTERNALS, "none", always, "v", shows=True),
    Action(
        "copy-from",
        "Copy files from the container",
        _INSTANCE,
        "none",
        for_each_target(require_running),
        "t",
        (_EXEC,),
        (
            Parameter("remote", "Path in the container"),
            Parameter("local", "Local path"),
        ),
    ),
    Action("edit", "Edit", _OBJECT, "changes", always, "e", (_GET, _EDIT), shows=True),
    Action(
        "copy-to",
        "Copy files to the container",
        _INSTANCE,
        "changes",
        for_each_target(require_running),
        "T",
        (_EXEC,),
        (
            Parameter("local", "Local path"),
            Parameter("remote", "Path in the container"),
        ),
    ),
    Action(
        "scale-up",
        "Add a replica",
        _SCALABLE,
        "changes",
        for_each_target(require_no_controller),
        "+",
        (_SCALE,),
        bulk=True,
    ),
    Action(
        "scale-down",
        "Remove a replica",
        _SCALABLE,
        "changes",
        for_each_target(require_no_controller, require_replicas),
        "-",
        (_SCALE,),
        bulk=True,
    ),
    Action(
        "scale",
        "Scale",
        _SCALABLE,
        "changes",
        for_each_target(require_no_controller),
        "=",
        (_SCALE,),
        (Parameter("replicas", "Replicas", "number"),),
        bulk=True,
    ),
    Action(
        "restart",
        "Rolling restart",
        _ROLLOUT,
        "changes",
        for_each_target(require_not_paused),
        "r",
        (_PATCH,),
        bulk=True,
    ),
    Action(
        "undo",
        "Roll back to a revision",
        _ROLLOUT,
        "changes",
        for_each_target(require_not_paused),
        "U",
        (_PATCH,),
        (Parameter("revision", "Revision", "number", default=0, help="0: the previous revision"),),
    ),
    Action(
        "hold",
        "Pause or resume the rollout",
        _ROLLOUT,
        "changes",
        for_each_target(require_pausable),
        "H",
        (_PATCH,),
        bulk=True,
    ),
    Action("suspend", "Suspend or resume", _SUSPENDED, "changes", always, "H", (_PATCH,), bulk=True),
    Action(
        "trigger",
        "Run now",
        _CRONJOB,
        "changes",
        always,
        "R",
        (RequiredRight("create", "", "jobs", "batch"),),
        bulk=True,
    ),
    Action(
        "reconcile",
        "Reconcile now",
        _RECONCILED,
        "changes",
        for_each_target(require_not_suspended),
        "R",
        (_PATCH,),
        bulk=True,
    ),
    Action(
        "sync",
        "Sync now",
        _APPLICATION,
        "changes",
        always,
        "R",
        (_PATCH,),
        (
            Parameter(
                "mode", "What", "choice", "sync", ("sync", "refresh"), help="refresh: only compare with the source"
            ),
            Parameter("prune", "Delete what is no longer declared", "flag", default=False),
        ),
        bulk=True,
    ),
    Action("release", "History and values", _RELEASE, "none", always, "h", shows=True),
    Action("release-objects", "Its objects", _RELEASE, "none", always, "u", shows=True),
    Action(
        "rollback-release",
        "Roll back the release",
        _RELEASE,
        "changes",
        for_each_target(require_earlier_revision),
        "U",
        (_WRITE_RELEASE,),
        (Parameter("revision", "Revision", "number", default=0, help="0: the previous revision"),),
    ),
    Action(
        "uninstall",
        "Uninstall",
        _RELEASE,
        "destroys",
        always,
        "delete",
        (_WRITE_RELEASE,),
        (Parameter("keep-history", "Keep the history", "flag", default=False, help="it can then be rolled back"),),
        bulk=True,
    ),
    Action(
        "set-image",
        "Set the image",
        _WITH_IMAGE,
        "changes",
        for_each_target(require_no_controller),
        "i",
        (_PATCH,),
        (
            Parameter("container", "Container"),
            Parameter("image", "Image"),
        ),
        bulk=True,
    ),
    Action(
        "recreate", "Recreate", _INSTANCE, "destroys", for_each_target(require_controller), "R", (_DELETE,), bulk=True
    ),
    Action(
        "restart-instance",
        "Restart its containers",
        _INSTANCE,
        "changes",
        for_each_target(require_running),
        "r",
        bulk=True,
    ),
    Action("cordon", "Cordon", _NODE, "changes", for_each_target(require_schedulable), "C", (_PATCH,), bulk=True),
    Action("uncordon", "Uncordon", _NODE, "changes", for_each_target(require_cordoned), "U", (_PATCH,), bulk=True),
    Action(
        "drain",
        "Drain",
        _NODE,
        "destroys",
        always,
        "X",
        (_PATCH, RequiredRight("create", "eviction", "pods")),
        (
            _GRACE,
            Parameter("timeout", "Timeout in seconds", "number", default=300),
            Parameter("delete-emptydir-data", "Delete the data in emptyDir volumes", "flag", default=False),
            Parameter(
                "force",
                "Delete pods without a controller too",
                "flag",
                default=False,
                help="and ignore disruption budgets after the timeout",
            ),
        ),
    ),
    Action(
        "delete",
        "Delete",
        _OBJECT,
        "destroys",
        refuse_declared_machine,
        "delete",
        (_DELETE,),
        (
            _GRACE,
            _FORCE,
            Parameter(
                "propagation", "Dependent objects", "choice", "Background", ("Background", "Foreground", "Orphan")
            ),
        ),
        bulk=True,
    ),
)


def user_command(title: str = "Command", *, dangerous: bool = False) -> Action:
    """A user-defined command as an action; the effect of a dangerous one is unknown, so it counts as a deletion."""
    return Action("command", title, _OBJECT | _RELEASE, "destroys" if dangerous else "none", shows=True)
