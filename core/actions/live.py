"""The actions on live objects of a cluster, with the same keys as k9s where k9s has the action.

The actions that share a key are either all harmless or all change something; a test checks this.
"""

from __future__ import annotations

from collections.abc import Mapping

from core.actions.live_guards import (
    each,
    refuse_declared_machine,
    require_contents,
    require_controller,
    require_cordoned,
    require_earlier_revision,
    require_following,
    require_machine,
    require_no_controller,
    require_node,
    require_not_paused,
    require_pausable,
    require_replicas,
    require_restart,
    require_running,
    require_schedulable,
    require_two_at_most,
)
from core.actions.managers import require_owner
from core.actions.registry import Action, Ask, Need, Subject, always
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

_GET = Need("get")
_PATCH = Need("patch")
_DELETE = Need("delete")
_LOG = Need("get", "log", "pods")
_EXEC = Need("create", "exec", "pods")
_SCALE = Need("patch", "scale")

_WRITE_RELEASE = Need("create", "", "secrets")
"""Helm keeps revisions in Secrets; deleting them usually comes with the same role."""

_GRACE = Ask("grace", "Grace period in seconds", "number", optional=True, help="empty: the object's own setting")
_FORCE = Ask("force", "Delete immediately", "flag", default=False, help="its processes may keep running unnoticed")

_IMAGE = Ask("image", "Image", optional=True, help="with a shell; empty: debug_image of the settings")
_PROFILES = ("general", "baseline", "restricted", "netadmin", "sysadmin")
_PROFILE = Ask("profile", "Profile", "choice", "general", _PROFILES, help="what it may do, as in kubectl debug")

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
        each(require_restart),
        "p",
        (_LOG,),
        shows=True,
    ),
    Action("shell", "Shell", _INSTANCE, "none", each(require_running), "s", (_EXEC,), shows=True),
    Action("ssh", "SSH", _NODE | {"host"}, "none", require_machine, "s", shows=True),
    Action(
        "attach",
        "Attach",
        _INSTANCE,
        "none",
        each(require_running),
        "a",
        (Need("create", "attach", "pods"),),
        shows=True,
    ),
    Action(
        "debug",
        "Debug container",
        _INSTANCE,
        "changes",
        each(require_running),
        "E",
        (Need("patch", "ephemeralcontainers", "pods"), Need("create", "attach", "pods")),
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
        (Need("create", "", "pods"),),
        (_IMAGE, _PROFILE, Ask("namespace", "Namespace of the pod", default="default")),
        shows=True,
    ),
    Action(
        "forward",
        "Port-forward",
        _FORWARDED,
        "none",
        always,
        "F",
        (Need("create", "portforward", "pods"),),
        (Ask("remote", "Port", "number"), Ask("local", "Local port", "number", default=0, help="0: any free port")),
        shows=True,
    ),
    Action("show-node", "Show its node", _INSTANCE, "none", each(require_node), "o", shows=True),
    Action("show-owner", "Show its owner", _OBJECT | _RELEASE, "none", each(require_owner), "O", shows=True),
    Action("used-by", "Used by", _OBJECT, "none", always, "u", shows=True),
    Action("compare", "Compare", _OBJECT, "none", require_two_at_most, "V", (_GET,), bulk=True, shows=True),
    Action("tree", "Tree", _OBJECT, "none", each(require_contents), "Z", shows=True),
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
        each(require_running),
        "t",
        (_EXEC,),
        (
            Ask("remote", "Path in the container"),
            Ask("local", "Local path"),
        ),
    ),
    Action("edit", "Edit", _OBJECT, "changes", always, "e", (_GET, Need("update")), shows=True),
    Action(
        "copy-to",
        "Copy files to the container",
        _INSTANCE,
        "changes",
        each(require_running),
        "T",
        (_EXEC,),
        (
            Ask("local", "Local path"),
            Ask("remote", "Path in the container"),
        ),
    ),
    Action("scale-up", "Add a replica", _SCALABLE, "changes", each(require_no_controller), "+", (_SCALE,), bulk=True),
    Action(
        "scale-down",
        "Remove a replica",
        _SCALABLE,
        "changes",
        each(require_no_controller, require_replicas),
        "-",
        (_SCALE,),
        bulk=True,
    ),
    Action(
        "scale",
        "Scale",
        _SCALABLE,
        "changes",
        each(require_no_controller),
        "=",
        (_SCALE,),
        (Ask("replicas", "Replicas", "number"),),
        bulk=True,
    ),
    Action("restart", "Rolling restart", _ROLLOUT, "changes", each(require_not_paused), "r", (_PATCH,), bulk=True),
    Action(
        "undo",
        "Roll back to a revision",
        _ROLLOUT,
        "changes",
        each(require_not_paused),
        "U",
        (_PATCH,),
        (Ask("revision", "Revision", "number", default=0, help="0: the previous revision"),),
    ),
    Action(
        "hold",
        "Pause or resume the rollout",
        _ROLLOUT,
        "changes",
        each(require_pausable),
        "H",
        (_PATCH,),
        bulk=True,
    ),
    Action("suspend", "Suspend or resume", _SUSPENDED, "changes", always, "H", (_PATCH,), bulk=True),
    Action("trigger", "Run now", _CRONJOB, "changes", always, "R", (Need("create", "", "jobs", "batch"),), bulk=True),
    Action(
        "reconcile",
        "Reconcile now",
        _RECONCILED,
        "changes",
        each(require_following),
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
            Ask("mode", "What", "choice", "sync", ("sync", "refresh"), help="refresh: only compare with the source"),
            Ask("prune", "Delete what is no longer declared", "flag", default=False),
        ),
        bulk=True,
    ),
    Action("release", "History and values", _RELEASE, "none", always, "h", shows=True),
    Action("release-objects", "Its objects", _RELEASE, "none", always, "u", shows=True),
    Action(
        "rollback-release",
        "Roll back to a revision",
        _RELEASE,
        "changes",
        each(require_earlier_revision),
        "U",
        (_WRITE_RELEASE,),
        (Ask("revision", "Revision", "number", default=0, help="0: the previous revision"),),
    ),
    Action(
        "uninstall",
        "Uninstall",
        _RELEASE,
        "destroys",
        always,
        "delete",
        (_WRITE_RELEASE,),
        (Ask("keep-history", "Keep the history", "flag", default=False, help="it can then be rolled back"),),
        bulk=True,
    ),
    Action(
        "set-image",
        "Set the image",
        _WITH_IMAGE,
        "changes",
        each(require_no_controller),
        "i",
        (_PATCH,),
        (
            Ask("container", "Container"),
            Ask("image", "Image"),
        ),
        bulk=True,
    ),
    Action("recreate", "Recreate", _INSTANCE, "destroys", each(require_controller), "R", (_DELETE,), bulk=True),
    Action("restart-instance", "Restart its containers", _INSTANCE, "changes", each(require_running), "r", bulk=True),
    Action("cordon", "Cordon", _NODE, "changes", each(require_schedulable), "C", (_PATCH,), bulk=True),
    Action("uncordon", "Uncordon", _NODE, "changes", each(require_cordoned), "U", (_PATCH,), bulk=True),
    Action(
        "drain",
        "Drain",
        _NODE,
        "destroys",
        always,
        "X",
        (_PATCH, Need("create", "eviction", "pods")),
        (
            _GRACE,
            Ask("timeout", "Timeout in seconds", "number", default=300),
            Ask("delete-emptydir-data", "Delete the data in emptyDir volumes", "flag", default=False),
            Ask(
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
            Ask("propagation", "Dependent objects", "choice", "Background", ("Background", "Foreground", "Orphan")),
        ),
        bulk=True,
    ),
)


def user_command(title: str = "Command", *, dangerous: bool = False) -> Action:
    """A user-defined command as an action; the effect of a dangerous one is unknown, so it counts as a deletion."""
    return Action("command", title, _OBJECT | _RELEASE, "destroys" if dangerous else "none", shows=True)
