"""The equivalent command lines of operations, for the journal and for copying."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING

from core.api.live.clusters import Arguments
from core.api.objects import Target

if TYPE_CHECKING:
    from core.api.live.writing import Manifests

CommandBuilder = Callable[[Target, Arguments], Sequence[str]]


def command_line(action: str, targets: Sequence[Target], arguments: Arguments | None = None) -> str:
    """The command lines for all targets, joined by `&&`; empty if no command is equivalent."""
    build = COMMANDS.get(action)
    if build is None:
        return ""
    lines = [_kubectl(target, build(target, arguments or {})) for target in targets]
    return " && ".join(dict.fromkeys(lines))


def apply_line(manifests: Manifests) -> str:
    """The command line that applies the same files; for what was written in the editor, from its input."""
    ref, words = manifests.cluster, ["apply", "--server-side", "--force-conflicts", "-R", "-f", manifests.path or "-"]
    return shlex.join(["kubectl", f"--context={ref.context or ref.cluster}", "-n", manifests.namespace, *words])


def _kubectl(target: Target, words: Sequence[str]) -> str:
    """The command line for kubectl; `gondolier kubeconfig` names the context after the cluster."""
    if words[:1] == ["ssh"]:
        return shlex.join(words)
    if words[:1] == ["helm"]:
        return shlex.join([*words, f"--namespace={target.namespace}", f"--kube-context={_context(target)}"])
    inside = ["-n", target.namespace] if target.namespace else []
    return shlex.join(["kubectl", f"--context={_context(target)}", *inside, *words])


def _context(target: Target) -> str:
    return target.cluster.context or target.cluster.cluster


def _resource_name(target: Target) -> str:
    """An object as an argument for kubectl: "deployment/web", "pod/web-1", "widgets.example.org/w"."""
    kind = target.kind.kind.lower() if "." not in target.kind.group else target.kind.id
    return f"{kind}/{target.name}"


def _value_or(arguments: Arguments, name: str, placeholder: str) -> str:
    """The value of an argument, or a placeholder while it has none."""
    value = arguments.get(name)
    return placeholder if value in (None, "") else str(value)


def _flags(arguments: Arguments, *flags: str) -> list[str]:
    """The kubectl flags for the arguments that have a value: "grace" becomes --grace-period=30."""
    names = {"grace": "--grace-period", "timeout": "--timeout", "propagation": "--cascade"}
    options = []
    for flag in flags:
        value = arguments.get(flag)
        if value not in (None, "", False):
            unit = "s" if flag == "timeout" else ""
            options.append(f"{names[flag]}={str(value).lower()}{unit}")
    return options


def _delete(target: Target, arguments: Arguments) -> list[str]:
    forced = ["--grace-period=0", "--force"] if arguments.get("force") else _flags(arguments, "grace")
    return ["delete", _resource_name(target), *forced, *_flags(arguments, "propagation")]


def _drain(target: Target, arguments: Arguments) -> list[str]:
    forced = bool(arguments.get("force"))
    delete_data = ["--delete-emptydir-data"] if forced or arguments.get("delete-emptydir-data") else []
    flags = ["--ignore-daemonsets", *delete_data, *_flags(arguments, "timeout", "grace")]
    return ["drain", target.name, *flags, *(["--force"] if forced else [])]


def _container_flag(target: Target) -> list[str]:
    return [f"--container={target.container}"] if target.container else []


def _logs(target: Target, arguments: Arguments) -> list[str]:
    return [
        "logs",
        _resource_name(target),
        *(_container_flag(target) or ["--all-containers"]),
        "--timestamps",
        "--follow",
    ]


def _image(target: Target, arguments: Arguments) -> list[str]:
    return [
        "set",
        "image",
        _resource_name(target),
        f"{_value_or(arguments, 'container', 'CONTAINER')}={_value_or(arguments, 'image', 'IMAGE')}",
    ]


def _label(target: Target, arguments: Arguments) -> list[str]:
    labels = _value_or(arguments, "labels", "NAME=VALUE").replace(",", " ").split()
    return ["label", "--overwrite", _resource_name(target), *labels]


def _remote_path(target: Target, arguments: Arguments) -> str:
    return f"{target.name}:{_value_or(arguments, 'remote', 'PATH')}"


def _local_path(arguments: Arguments) -> str:
    return _value_or(arguments, "local", "FILE")


def _forward(target: Target, arguments: Arguments) -> list[str]:
    return [
        "port-forward",
        _resource_name(target),
        f"{arguments.get('local') or ''}:{_value_or(arguments, 'remote', 'PORT')}",
    ]


def _scale(step: int) -> CommandBuilder:
    def words(target: Target, arguments: Arguments) -> list[str]:
        current = getattr(getattr(target.row, "spec", None), "replicas", None)
        requested = _value_or(arguments, "replicas", "N")
        replicas = requested if not step else "N" if current is None else max(0, current + step)
        return ["scale", _resource_name(target), f"--replicas={replicas}"]

    return words


def _undo(target: Target, arguments: Arguments) -> list[str]:
    revision = arguments.get("revision")
    return ["rollout", "undo", _resource_name(target), *([f"--to-revision={revision}"] if revision else [])]


def _hold(target: Target, arguments: Arguments) -> list[str]:
    paused = getattr(getattr(target.row, "spec", None), "paused", False)
    return ["rollout", "resume" if paused else "pause", _resource_name(target)]


def _suspend(target: Target, arguments: Arguments) -> list[str]:
    spec, requested = getattr(target.row, "spec", None), arguments.get("suspended")
    if target.kind.kind == "Application":
        automated = getattr(getattr(spec, "sync_policy", None), "automated", None)
        enabled = getattr(automated, "enabled", None) is False if requested is None else not requested
        return _patch(target, f'{{"spec":{{"syncPolicy":{{"automated":{{"enabled":{str(enabled).lower()}}}}}}}}}')
    suspended = not getattr(spec, "suspend", False) if requested is None else bool(requested)
    return _patch(target, f'{{"spec":{{"suspend":{str(suspended).lower()}}}}}')


def _reconcile(target: Target, arguments: Arguments) -> list[str]:
    is_set = target.kind.kind == "ApplicationSet"
    note = "argocd.argoproj.io/application-set-refresh=true" if is_set else "reconcile.fluxcd.io/requestedAt=NOW"
    return ["annotate", "--overwrite", _resource_name(target), note]


def _sync(target: Target, arguments: Arguments) -> list[str]:
    if arguments.get("mode") == "refresh":
        return ["annotate", "--overwrite", _resource_name(target), "argocd.argoproj.io/refresh=normal"]
    prune = str(bool(arguments.get("prune"))).lower()
    return _patch(target, f'{{"operation":{{"sync":{{"syncStrategy":{{"hook":{{}}}},"prune":{prune}}}}}}}')


def _patch(target: Target, change: str) -> list[str]:
    return ["patch", _resource_name(target), "--type=merge", "-p", change]


def _stop(target: Target, arguments: Arguments) -> list[str]:
    node = getattr(getattr(target.row, "spec", None), "node_name", "") or "NODE"
    label = f"io.kubernetes.pod.uid={target.uid}"
    return ["ssh", node, f"crictl ps --quiet --label {label} | xargs crictl stop --timeout 10"]


def _revision(arguments: Arguments) -> list[str]:
    return [str(arguments["revision"])] if arguments.get("revision") else []


_ROLLBACK = ("helm", "rollback")


def _debug(target: Target, arguments: Arguments) -> list[str]:
    node = target.kind.built_in == "Node"
    beside = [f"--target={target.container}"] if target.container else []
    profile = _value_or(arguments, "profile", "general")
    return [
        "debug",
        "-it",
        f"node/{target.name}" if node else target.name,
        *([f"--namespace={_value_or(arguments, 'namespace', 'default')}"] if node else beside),
        f"--image={_value_or(arguments, 'image', 'IMAGE')}",
        f"--profile={profile}",
    ]


COMMANDS: Mapping[str, CommandBuilder] = {
    "debug": _debug,
    "debug-node": _debug,
    "describe": lambda target, _: ["describe", _resource_name(target)],
    "yaml": lambda target, _: ["get", _resource_name(target), "-o", "yaml"],
    "reveal": lambda target, _: ["get", _resource_name(target), "-o", "yaml"],
    "edit": lambda target, _: ["edit", _resource_name(target)],
    "instance-logs": _logs,
    "previous-logs": lambda target, _: ["logs", target.name, "--previous"],
    "shell": lambda target, _: ["exec", "-it", target.name, *_container_flag(target), "--", "sh"],
    "attach": lambda target, _: ["attach", "-it", target.name, *_container_flag(target)],
    "forward": _forward,
    "history": lambda target, _: ["rollout", "history", _resource_name(target)],
    "copy-from": lambda target, arguments: [
        "cp",
        _remote_path(target, arguments),
        _local_path(arguments),
        *_container_flag(target),
    ],
    "copy-to": lambda target, arguments: [
        "cp",
        _local_path(arguments),
        _remote_path(target, arguments),
        *_container_flag(target),
    ],
    "scale": _scale(0),
    "scale-up": _scale(+1),
    "scale-down": _scale(-1),
    "restart": lambda target, _: ["rollout", "restart", _resource_name(target)],
    "undo": _undo,
    "hold": _hold,
    "suspend": _suspend,
    "reconcile": _reconcile,
    "sync": _sync,
    "rollback-release": lambda target, arguments: [*_ROLLBACK, target.name, *_revision(arguments)],
    "uninstall": lambda target, arguments: [
        *("helm", "uninstall", target.name),
        *(["--keep-history"] if arguments.get("keep-history") else []),
    ],
    "trigger": lambda target, _: ["create", "job", f"{target.name}-manual", f"--from=cronjob/{target.name}"],
    "set-image": _image,
    "label": _label,
    "recreate": lambda target, _: ["delete", _resource_name(target)],
    "restart-instance": _stop,
    "cordon": lambda target, _: ["cordon", target.name],
    "uncordon": lambda target, _: ["uncordon", target.name],
    "drain": _drain,
    "delete": _delete,
}
