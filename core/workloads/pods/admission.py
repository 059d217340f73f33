"""Waits for an admission webhook whose pods are still starting, as an operator's are when its first objects arrive."""

from __future__ import annotations

import re
import time
from collections.abc import Sequence
from dataclasses import dataclass, replace

from core.engine.step import Change, Report, Step
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.errors import Forbidden
from core.kube.objects.pod_progress import watching_pods
from core.kube.operations.availability import is_serving
from core.kube.rows import PodRow
from core.support.backoff import Backoff
from core.support.deadlines import awaiting_turn, counting_down
from core.support.errors import Transient, Trouble
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.rollout import unavailable_images, unready_reasons

_FAILED_CALL = re.compile(r'failed calling webhook "([^"]+)".*?"https://([a-z0-9-]+)\.([a-z0-9-]+)\.svc[:/]')
"""Source: k8s.io/apiserver, pkg/util/webhook, error.go and client.go."""

_SECONDS = 300.0
_SHOWN = 3

_REPLACING_SECONDS = 20.0
"""Until a controller has acted on a corrected image, the only pod is the one with the former."""


@dataclass(frozen=True, slots=True)
class Webhook:
    """An admission webhook that pods of the cluster serve."""

    name: str
    service: str
    namespace: str

    def __str__(self) -> str:
        return f"the admission webhook {self.name} (Service {self.namespace}/{self.service})"


def silent_webhook(trouble: Trouble) -> Webhook | None:
    """The webhook that the API server could not call, if that is what has failed."""
    match = _FAILED_CALL.search(trouble.what) if isinstance(trouble, Transient) else None
    return Webhook(*match.groups()) if match else None


def awaiting_webhooks(context: WorkloadContext, step: Step, seconds: float = _SECONDS) -> Step:
    """The step, tried again only when the webhook that it has failed at is ready, within `seconds` without progress."""

    async def apply(changes: Sequence[Change], report: Report) -> None:
        try:
            await step.apply(changes, report)
        except Transient as failure:
            if (webhook := silent_webhook(failure)) is None:
                raise
            raise await _outcome(await context.cluster(), webhook, failure, report, seconds) from None

    return replace(step, apply=apply)


async def _outcome(api: Cluster, webhook: Webhook, failure: Transient, report: Report, seconds: float) -> Trouble:
    """The error that ends the attempt; it is `Transient` if another one may succeed."""
    try:
        if not (await _observe(api, webhook)).reasons:
            fix = f"no pod of {webhook} is starting: check its certificate, and that the API server reaches it"
            return Transient(failure.what, where=failure.where, fix=fix)
    except Forbidden:
        return failure
    report(f"waiting for {webhook}")
    if reasons := await _wait(api, webhook, seconds):
        fix = "make its pods ready, or delete its configuration if what had installed it is gone; then deploy again"
        return Trouble(f"{webhook} is not ready: {'; '.join(reasons)}", where=api.name, fix=fix)
    return Transient(f"{webhook} was not ready, and is now")


@dataclass(frozen=True, slots=True)
class _State:
    """Why a webhook has no pod to answer; waiting cannot change what `is_final`."""

    reasons: Sequence[str] = ()
    is_final: bool = False


async def _wait(api: Cluster, webhook: Webhook, seconds: float) -> Sequence[str]:
    """Returns why the webhook is still not ready."""
    pauses, settled = Backoff(maximum=2), time.monotonic() + _REPLACING_SECONDS
    with awaiting_turn(), counting_down(seconds) as deadline:
        async with watching_pods(api, webhook.namespace):
            while (state := await _observe(api, webhook)).reasons and deadline.remaining > 0:
                if state.is_final and time.monotonic() > settled:
                    break
                await pauses.wait()
    return state.reasons


async def _observe(api: Cluster, webhook: Webhook) -> _State:
    service = await api.get(paths.item("v1", "services", webhook.namespace, webhook.service))
    if service is None:
        return _State(["the Service does not exist"])
    if not (labels := paths.selector(service["spec"].get("selector") or {})):
        return _State()
    pods = await api.list(paths.pods(webhook.namespace), PodRow, labels=labels)
    if any(map(is_serving, pods)):
        return _State()
    is_final = bool(pods) and all(unavailable_images([pod]) and not pod.metadata.deletion_timestamp for pod in pods)
    return _State(unready_reasons(pods)[:_SHOWN] or [f"no pod runs with the labels {labels}"], is_final)
