"""Advice and commands for the user after Helm has failed."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from core.kube.client.api import Object
from core.support.errors import Trouble
from core.workloads.manifests.commands import kubectl_for, to_release
from core.workloads.manifests.live import find_live
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.context import WorkloadContext
from core.workloads.releases.helm import is_from_helm
from core.workloads.releases.hooks import MAY_FAIL
from core.workloads.releases.installed import Revision, is_marked

SKIP_HOOKS = "gondolier.io/skip-hooks"
"""Label with which a user lets a removal go without the release's hooks."""

_NOT_ADOPTED = "cannot be imported into the current release"
"""Helm's error for an object that it cannot adopt (helm/helm, pkg/action/validate.go, `existingResourceConflict`)."""

_NO_KIND = "no matches for kind"
"""Source: k8s.io/apimachinery, pkg/api/meta/errors.go."""


async def is_too_early(context: WorkloadContext, objects: Iterable[ObjectRef], trouble: Trouble) -> bool:
    """Whether Helm has failed at a kind whose definition it has just created.

    Helm 4 does not wait until the definitions of `crds/` are served (helm/helm#32671).
    """
    if _NO_KIND not in trouble.what:
        return False
    names = [name for name in objects if name.built_in == "CustomResourceDefinition"]
    specs = [each["spec"] for each in (await find_live(await context.cluster(), names)).values()]
    return any(
        f'{_NO_KIND} "{spec["names"]["kind"]}" in version "{spec["group"]}/{version["name"]}"' in trouble.what
        for spec in specs
        for version in spec["versions"]
        if version["served"]
    )


def with_fix(trouble: Trouble, fix: str) -> Trouble:
    """A Helm error with this fix and without its `where`, which the step already names. Other errors are unchanged."""
    return type(trouble)(trouble.what, fix=fix) if is_from_helm(trouble) else trouble


async def handover_fix(
    context: WorkloadContext, release: ObjectRef, objects: Iterable[ObjectRef], trouble: Trouble
) -> str:
    """Advice on how to hand over the objects that Helm refuses to adopt; "" after any other error."""
    if _NOT_ADOPTED not in trouble.what:
        return ""
    # Helm does not check the definitions in a chart's `crds/`.
    names = (name for name in objects if name.built_in != "CustomResourceDefinition" or name.name in trouble.what)
    live = await find_live(await context.cluster(), names)
    foreign = {name: live_object for name, live_object in live.items() if not is_marked(live_object, release)}
    return f"choose other names, or hand what exists over with `{to_release(context, foreign, release)}`"


def log_hint(context: WorkloadContext, hooks: Mapping[ObjectRef, Object], trouble: Trouble) -> str:
    """A hint with the commands that show a failed hook's output; "" after any other error.

    Helm 3 does not always name the hook.
    """
    waited_for = [name for name in hooks if name.built_in in MAY_FAIL]
    suspects = [name for name in waited_for if name.name in trouble.what]
    if not suspects and any(word in trouble.what for word in ("pre-", "post-", "timed out")):
        suspects = waited_for
    logs = (f"`{kubectl_for(context)} -n {name.namespace} logs {name.kind.lower()}/{name.name}`" for name in suspects)
    return f"{' or '.join(logs)} shows the hook's output" if suspects else ""


def label_command(context: WorkloadContext, release: ObjectRef, revision: Revision, label: str) -> str:
    """The command that sets a label of a revision, in backticks."""
    secret = revision.path.rpartition("/")[2]
    return f"`{kubectl_for(context)} -n {release.namespace} label --overwrite secret {secret} {label}`"
