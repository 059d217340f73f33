"""The commands with which a user hands objects over, so that they keep their data under a new owner; no I/O."""

from __future__ import annotations

import shlex
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence

from core.kube.client.api import Object
from core.model.schema.providers.kubeconfig import Kubeconfig
from core.support.errors import Refusal
from core.workloads.gitops import FLUX_LABELS, applier_of, letting_go
from core.workloads.manifests.handover import DeclaredOwner
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import FROM_ANOTHER_HOME, environment_of, labels_of
from core.workloads.tenant import APPLICATION, ENVIRONMENT, ID, MANAGED_BY, MANIFEST, SCOPE, Labels

Live = Mapping[ObjectRef, Object]

_RELEASE = "meta.helm.sh/release"
"""The prefix of the annotations by which Helm adopts an object.

Source: helm/helm, pkg/action/validate.go, `checkOwnership`.
"""

_MARKS = (ID, MANIFEST, ENVIRONMENT, APPLICATION, SCOPE, *FLUX_LABELS)
_MAX_LISTED = 3


def kubectl_for(context: WorkloadContext) -> str:
    """The beginning of a kubectl command that reaches this cluster, whichever context is the current one."""
    provider = context.declaration.provider
    if not isinstance(provider, Kubeconfig):
        return f"gondolier kubectl {context.declaration.environment}/{context.name}"
    file = f" --kubeconfig {_quoted_path(provider.kubeconfig)}" if provider.kubeconfig else ""
    return f"kubectl{file} --context {shlex.quote(provider.context)}"


def to_component(context: WorkloadContext, objects: Live, owner: DeclaredOwner) -> str:
    """The command that gives objects to a manifest or a pod, so that their former owner does not delete them."""
    of_helm = {name: live for name, live in objects.items() if _release_of(live)}
    keep = _commands(context, "annotate", of_helm, ["helm.sh/resource-policy=keep"])
    label = _commands(context, "label", objects, _relabelled(objects, owner.labels))
    return " && ".join([*keep, *_taken_from_appliers(context, objects), *label])


def to_release(context: WorkloadContext, objects: Live, release: ObjectRef) -> str:
    """The command that marks objects so that a release adopts them."""
    marks = [f"{_RELEASE}-name={release.name}", f"{_RELEASE}-namespace={release.namespace}"]
    label = _commands(context, "label", objects, _relabelled(objects, {MANAGED_BY: "Helm"}))
    return " && ".join(
        [*_taken_from_appliers(context, objects), *_commands(context, "annotate", objects, marks), *label]
    )


def without_flux_labels(context: WorkloadContext, objects: Live) -> list[str]:
    """The commands that remove Flux's labels, which no upgrade of another manager would."""
    present = {key for live in objects.values() for key in labels_of(live)}
    return list(_commands(context, "label", objects, [f"{key}-" for key in FLUX_LABELS if key in present]))


def _taken_from_appliers(context: WorkloadContext, objects: Live) -> Iterator[str]:
    """The commands without which Flux or Argo CD would delete these objects when they leave its source."""
    changes = {name: tuple(letting_go(name, live)) for name, live in objects.items()}
    for words in dict.fromkeys(filter(None, changes.values())):
        yield from _commands(
            context, "annotate", {name: objects[name] for name in changes if changes[name] == words}, words
        )


def offer(new_owner: str, command: str) -> str:
    """The clause that ends a loss's text and offers a handover, for an object that another component will recreate."""
    return f"; {new_owner} would get an empty one, unless you first hand it over with `{command}`"


def taken_names_error(context: WorkloadContext, objects: Live, owner: DeclaredOwner, where: str) -> Refusal:
    """The refusal to apply objects whose names are taken by others, with advice on how to keep them."""
    first, *others = objects
    more = f" and {len(objects) - _MAX_LISTED} more" if len(objects) > _MAX_LISTED else ""
    listing = f"; the same holds for {', '.join(map(str, others[: _MAX_LISTED - 1]))}{more}" if others else ""
    what = f"{first} already exists and {_origin(context, first, objects[first], owner)}{listing}"
    return Refusal(what, where=where, fix=_ways_out(context, objects, owner))


def _origin(context: WorkloadContext, name: ObjectRef, live: Object, owner: DeclaredOwner) -> str:
    if context.tenant.owns(labels := labels_of(live)):
        return f"belongs to {labels.get(ID, 'another component')}"
    if environment := environment_of(labels):
        is_namesake = environment == context.declaration.environment
        return f"belongs to {'another ' if is_namesake else ''}environment {environment}"
    origin = f"was not created by Gondolier for {owner.component}"
    if applier := applier_of(name, live):
        return f"{origin}, but by {applier}"
    return f"{origin}, but by Helm release {release}" if (release := _release_of(live)) else origin


def _ways_out(context: WorkloadContext, objects: Live, owner: DeclaredOwner) -> str:
    labels = [labels_of(live) for live in objects.values()]
    if any(map(context.tenant.owns, labels)):
        return "give one of them another name"
    handover = f"hand {'it' if len(objects) == 1 else 'them'} over with `{to_component(context, objects, owner)}`"
    if context.declaration.environment in map(environment_of, labels):
        return f"{FROM_ANOTHER_HOME}; without such a file, {handover}"
    return f"choose another name, or {handover}"


def _commands(context: WorkloadContext, verb: str, objects: Live, changes: Sequence[str]) -> Iterator[str]:
    """The kubectl commands that apply these changes to the objects, one for each namespace."""
    by_namespace: defaultdict[str, list[str]] = defaultdict(list)
    for name, live in objects.items():
        resource = ".".join(filter(None, reversed(name.group_kind))).lower()
        by_namespace[live["metadata"].get("namespace", "")].append(f"{resource}/{name.name}")
    for namespace, names in by_namespace.items():
        words = [*(("-n", namespace) if namespace else ()), verb, "--overwrite", *names, *changes]
        yield f"{kubectl_for(context)} {shlex.join(words)}"


def _relabelled(objects: Live, labels: Labels) -> list[str]:
    present = {key for live in objects.values() for key in labels_of(live)}
    removed = (f"{key}-" for key in _MARKS if key in present and key not in labels)
    return [*(f"{key}={value}" for key, value in labels.items()), *removed]


def _release_of(live: Object) -> str:
    return str((live["metadata"].get("annotations") or {}).get(f"{_RELEASE}-name", ""))


def _quoted_path(path: str) -> str:
    """Quote a path for a shell, leaving a leading `~/` outside the quotes so that it is expanded."""
    return f"~/{shlex.quote(path[2:])}" if path.startswith("~/") else shlex.quote(path)
