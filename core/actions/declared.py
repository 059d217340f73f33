"""The actions on environments and their components."""

from __future__ import annotations

from dataclasses import replace

from core.actions import guardrails
from core.actions.registry import Action, Subject, always
from core.actions.selection import Selection
from core.api.status import LIVE_RUN, ComponentStatus, InstanceStatus, PoolStatus


def _require_idle(selection: Selection) -> str | None:
    if selection.environment.status in LIVE_RUN:
        return f"environment {selection.environment.environment} is {selection.environment.status}: wait or cancel"
    return None


def _require_turn(selection: Selection) -> str | None:
    """A server puts the action into the environment's queue."""
    return None if selection.environment.server else _require_idle(selection)


def _require_unprotected(selection: Selection) -> str | None:
    if selection.environment.protected:
        return f"environment {selection.environment.environment} is protected: first deploy it with `protected: false`"
    return _require_idle(selection)


def _require_deployed(selection: Selection) -> str | None:
    if not selection.environment.deployed:
        return f"environment {selection.environment.environment} has not been deployed yet: deploy it first"
    return _require_turn(selection)


def _require_more_workers(selection: Selection) -> str | None:
    component = _component(selection)
    if pool := _pool(selection):
        if pool.count >= pool.max:
            return f"{pool.name}: maximum of {pool.max} reached – raise the pool's `max`"
    elif component.workers >= component.workers_max:
        return f"workers: maximum of {component.workers_max} reached – raise `workers.max`"
    return _require_deployed(selection)


def _require_fewer_workers(selection: Selection) -> str | None:
    pool = _pool(selection)
    if pool and not pool.count:
        return f"{pool.name} has no worker"
    if not pool and _component(selection).workers <= 1:
        return f"workers: {'at least one worker must stay' if _component(selection).workers else 'there is none'}"
    return _require_deployed(selection)


def _require_more_gateways(selection: Selection) -> str | None:
    component = _component(selection)
    if component.gateways >= component.gateways_max:
        return f"gateways: maximum of {component.gateways_max} reached – raise `gateways.max`"
    return _require_deployed(selection)


def _require_fewer_gateways(selection: Selection) -> str | None:
    if _component(selection).gateways <= 1:
        return f"gateways: {'at least one gateway must stay' if _component(selection).gateways else 'there is none'}"
    return _require_deployed(selection)


def _require_removable(selection: Selection) -> str | None:
    """A machine can be removed if enough remain in its group; without a status, the run checks that."""
    node = next((node for node in _component(selection).nodes if node.name == selection.part), None)
    if node is None:
        return _require_deployed(selection)
    if node.is_control_plane:
        return f"{node.name} is a control plane: replace it, or change `control_plane.count`"
    guard = _require_fewer_gateways if node.is_gateway else _require_fewer_workers
    return guard(replace(selection, part=node.pool))


def _require_scalable_pod(selection: Selection) -> str | None:
    component = _component(selection)
    if component.replicas == 0:
        return f"{component.name} is a bare pod (replicas: 0): it cannot be scaled"
    return _require_deployed(selection)


def _require_fewer_replicas(selection: Selection) -> str | None:
    component = _component(selection)
    if component.replicas == 1:
        return f"{component.name}: at least one replica must stay"
    return _require_scalable_pod(selection)


def _require_containers(selection: Selection) -> str | None:
    """A pod always has replicas; a Docker host may have no applications."""
    component = _component(selection)
    if component.kind == "DockerStandaloneHost" and component.replicas == 0:
        return f"{component.name} has no applications"
    if component.kind == "KubernetesPod" and selection.environment.provider == "kubeconfig":
        return "containers are restarted on their machines, to which Gondolier has no access: recreate the replicas"
    return _require_deployed(selection)


def _require_running(selection: Selection) -> str | None:
    containers = _containers(selection)
    if containers and all(container.status in ("exited", "created") for container in containers):
        return f"{selection.place} is stopped already"
    return _require_containers(selection)


def _require_stopped(selection: Selection) -> str | None:
    containers = _containers(selection)
    if containers and all(container.ready for container in containers):
        return f"{selection.place} is running already"
    return _require_containers(selection)


def _containers(selection: Selection) -> list[InstanceStatus]:
    """The selected containers; none without a status, where the run finds out."""
    return [each for each in _component(selection).instances if selection.part in ("", each.name)]


def _require_cluster(selection: Selection) -> str | None:
    environment = selection.environment
    if environment.deployed and not any(part.kind == "KubernetesCluster" for part in environment.components):
        return f"environment {environment.environment} has no cluster of its own"
    return _require_deployed(selection)


def _require_applications(selection: Selection) -> str | None:
    """Why there are no applications to inspect, or None. A run in progress is no obstacle to inspecting them."""
    component = _component(selection)
    if component.kind == "DockerStandaloneHost" and component.replicas == 0:
        return f"{component.name} has no applications"
    return None if selection.environment.deployed else _require_deployed(selection)


def _require_deployable(selection: Selection) -> str | None:
    """It ends in a deployment, so the guardrails about that apply, too."""
    whole = replace(selection, component=None, part="")
    return _require_applications(selection) or _require_turn(selection) or guardrails.refusal(_DEPLOY, whole)


def _component(selection: Selection) -> ComponentStatus:
    if selection.component is None:
        raise ValueError("this action needs a component")
    return selection.component


def _pool(selection: Selection) -> PoolStatus | None:
    """The selected pool, None for the first one."""
    return next((pool for pool in _component(selection).pools if pool.name == selection.part), None)


_ENVIRONMENT: frozenset[Subject] = frozenset({"environment"})
_WORKERS: frozenset[Subject] = frozenset({"cluster", "workers", "pool"})
_GATEWAYS: frozenset[Subject] = frozenset({"gateways"})
_CONTROL_PLANE: frozenset[Subject] = frozenset({"control-plane"})
_MACHINE: frozenset[Subject] = frozenset({"machine"})
_POD: frozenset[Subject] = frozenset({"pod"})
_HOST: frozenset[Subject] = frozenset({"host", "container"})
_MACHINES: frozenset[Subject] = frozenset({"cluster", "machine", "host"})

UPDATE_SYSTEM, REBOOT = UPKEEP = "update-system", "reboot"
"""The actions on the operating system of machines."""

ROLLBACK, KEEPING_DATA = ROLLBACKS = "rollback", "rollback-keeping-data"
"""The actions that bring back the previous version of applications."""

_DEPLOY = Action("deploy", "Deploy", _ENVIRONMENT, "changes", _require_turn, "D")

DECLARED: tuple[Action, ...] = (
    _DEPLOY,
    Action("plan", "Plan", _ENVIRONMENT, "none", always, "P"),
    Action("destroy", "Destroy", _ENVIRONMENT, "destroys", _require_unprotected, "delete"),
    Action("abandon", "Abandon", _ENVIRONMENT, "destroys", _require_unprotected),
    Action("scale-workers-up", "Add a worker", _WORKERS, "changes", _require_more_workers, "+"),
    Action("scale-workers-down", "Remove a worker", _WORKERS, "destroys", _require_fewer_workers, "-"),
    Action("scale-gateways-up", "Add a gateway", _GATEWAYS, "changes", _require_more_gateways, "+"),
    Action("scale-gateways-down", "Remove a gateway", _GATEWAYS, "destroys", _require_fewer_gateways, "-"),
    Action("remove-node", "Remove this node", _MACHINE, "destroys", _require_removable, "-"),
    Action("replace-node", "Replace its machine", _MACHINE, "destroys", _require_deployed, "R"),
    Action(UPDATE_SYSTEM, "Update the operating system", _MACHINES, "changes", _require_deployed),
    Action(REBOOT, "Reboot", _MACHINES, "changes", _require_deployed),
    Action("scale-pod-up", "Add a replica", _POD, "changes", _require_scalable_pod, "+"),
    Action("scale-pod-down", "Remove a replica", _POD, "changes", _require_fewer_replicas, "-"),
    Action("recreate-pod", "Recreate its pods", _POD, "destroys", _require_deployed),
    Action("restart-containers", "Restart containers", _POD | _HOST, "changes", _require_containers),
    Action("recreate-containers", "Recreate containers", _HOST, "destroys", _require_containers),
    Action("stop-containers", "Stop containers", _HOST, "changes", _require_running, "-"),
    Action("start-containers", "Start containers", _HOST, "changes", _require_stopped, "+"),
    Action(ROLLBACK, "Roll back", _POD | _HOST, "destroys", _require_deployed, "U"),
    Action(KEEPING_DATA, "Roll back, keeping the data", _POD | _HOST, "changes", _require_deployed),
)
"""The actions that the command line and a server start by their name alone."""

INTERACTIVE: tuple[Action, ...] = (
    Action("upgrade", "Upgrade Kubernetes", _ENVIRONMENT | {"cluster"}, "changes", _require_cluster, "U"),
    Action("set-control-planes", "Set the control plane count", _CONTROL_PLANE, "changes", _require_deployed, "="),
    Action("set-workers", "Set the worker count", _WORKERS, "changes", _require_deployed, "="),
    Action("set-gateways", "Set the gateway count", _GATEWAYS, "changes", _require_deployed, "="),
    Action("set-replicas", "Set the replica count", _POD, "changes", _require_scalable_pod, "="),
    Action("ship", "Ship a version", _POD | _HOST, "changes", _require_deployable, "i"),
    Action("passwords", "Generated passwords", _POD | _HOST, "none", _require_applications, "$", shows=True),
    Action("jobs", "Jobs: their last runs and logs", _POD | _HOST, "none", _require_applications, "L", shows=True),
    Action("run-job", "Run a job", _POD | _HOST, "changes", _require_applications, "R", shows=True),
    Action("run", "Run a command in its image", _POD | _HOST - {"host"}, "none", _require_applications, shows=True),
    Action("describe-containers", "Describe containers", _HOST, "none", _require_applications, "d", shows=True),
    Action("restore-data", "Restore its data", _POD | _HOST, "destroys", _require_deployable, "B"),
    Action("stats", "Container stats", _HOST, "none", _require_applications, "v", shows=True),
    Action("container-shell", "Container shell", _HOST - {"host"}, "none", _require_applications, "s", shows=True),
)
"""The actions that ask for a value or show something."""

SCALING_OF = {"set-workers": "scale-workers", "set-gateways": "scale-gateways", "set-replicas": "scale-pod"}
"""For each action that sets a count, the scaling action that it repeats, without the "-up" or "-down"."""
