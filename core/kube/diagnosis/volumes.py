"""Why a volume is unavailable: unbound claims, and volumes that cannot be mounted.

The events are those of kubernetes/pkg/controller/volume/persistentvolume/pv_controller.go and of the kubelet
(pkg/kubelet/events/event.go, pkg/volume/util/operationexecutor/operation_generator.go).
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from core.api.live.diagnosis import ActionLink, Evidence, Finding
from core.api.tables import Health
from core.kube.diagnosis.facts import Facts, event_evidence
from core.kube.diagnosis.objects import Claim, Pod, StorageClass
from core.kube.diagnosis.phrases import for_time, one_line
from core.kube.tables.kinds import CLAIM

_MISSING = re.compile(r'(configmap|secret|persistentvolumeclaim) "([^"]+)" not found')
_VOLUME = re.compile(r'volume "([^"]+)"')
_KEY = re.compile(r"references non-existent (?:config|secret) key: (\S+)")
_KINDS = {"configmap": "ConfigMap", "secret": "Secret", "persistentvolumeclaim": "PersistentVolumeClaim"}


def diagnose_claim(claim: Claim, facts: Facts) -> Iterator[Finding]:
    """The claim has no volume, or has lost it."""
    name = claim.metadata.name
    if claim.status.phase == "Lost":
        text = f"the volume {claim.spec.volume_name} of claim {name} no longer exists, and its data with it"
        yield Finding("volume-lost", text, "bad", link=_describe_link(claim, facts))
    elif claim.status.phase == "Pending":
        cause, health, why = _unbound_cause(claim, facts)
        text = f"claim {name} has no volume{for_time(claim.metadata.creation_timestamp, facts.now)}: {why}"
        yield Finding(cause, text, health, _events(claim, facts), _describe_link(claim, facts))


def missing_volumes(pod: Pod, facts: Facts) -> Iterator[Finding]:
    """The pod waits for a claim that does not exist or has no volume."""
    if pod.spec.node_name or facts.claims is None:
        return
    name, namespace = pod.metadata.name, pod.metadata.namespace
    for volume, claim_name in claims_of(pod):
        claim = facts.claims.get(claim_name)
        if claim is None:
            text = f"{name} cannot start: its claim {claim_name} does not exist"
            yield Finding(
                "claim-missing", text, "bad", link=ActionLink("describe", facts.target(CLAIM, claim_name, namespace))
            )
        elif claim.status.phase == "Pending":
            cause, health, why = _unbound_cause(claim, facts)
            if cause != "volume-later":
                text = f"{name} waits for the volume {volume}: {why}"
                yield Finding(cause, text, health, _events(claim, facts), _describe_link(claim, facts))


def claims_of(pod: Pod) -> list[tuple[str, str]]:
    """The volumes of a pod that have a claim, with its name.

    The claim of an ephemeral volume is named after both (component-helpers/storage/ephemeral/ephemeral.go).
    """
    claims = []
    for volume in pod.spec.volumes:
        if volume.persistent_volume_claim is not None:
            claims.append((volume.name, volume.persistent_volume_claim.claim_name))
        elif volume.ephemeral is not None:
            claims.append((volume.name, f"{pod.metadata.name}-{volume.name}"))
    return claims


def cannot_mount(pod: Pod, facts: Facts) -> Iterator[Finding]:
    """The node cannot attach or mount a volume of the pod."""
    event = facts.event(pod.metadata.uid, ("FailedMount", "FailedAttachVolume", "FailedMapVolume"))
    if event is None or pod.status.phase != "Pending":
        return
    cause, why = _mount_fault(event.message)
    text = f"{pod.metadata.name} cannot start: {why}"
    # A missing reference is not the node's fault.
    node = pod.spec.node_name if cause in ("mount", "volume-used") else ""
    evidence = event_evidence(event, facts.cluster)
    yield Finding(cause, text, "bad", evidence, remedies=facts.change(pod, "edit"), node=node)


def _mount_fault(message: str) -> tuple[str, str]:
    volume = _VOLUME.search(message)
    name = f" {volume[1]}" if volume else ""
    if match := _MISSING.search(message):
        return "reference-missing", f"its {_KINDS[match[1]]} {match[2]} does not exist"
    if match := _KEY.search(message):
        return "key-missing", f"its volume{name} asks for the key {match[1]}, which does not exist"
    if "Multi-Attach" in message:
        return "volume-used", f"its volume{name} is still attached to another node"
    return "mount", f"its volume{name} cannot be mounted: {one_line(message.rpartition(' : ')[2])}"


def _unbound_cause(claim: Claim, facts: Facts) -> tuple[str, Health, str]:
    """The name of the cause, how bad it is, and the sentence."""
    class_name, classes = claim.spec.storage_class_name, facts.classes
    if (
        class_name
        and classes is not None
        and class_name not in {storage_class.metadata.name for storage_class in classes}
    ):
        return "class-missing", "bad", f"its StorageClass {class_name} does not exist{_available_classes(classes)}"
    if not class_name and classes is not None and not classes:
        return "class-missing", "bad", "no StorageClass exists that could provision one"
    if (
        class_name is None
        and classes
        and not any(storage_class.metadata.annotations.default == "true" for storage_class in classes)
    ):
        return "class-missing", "bad", f"it names no StorageClass, and none is the default{_available_classes(classes)}"
    failed = facts.event(claim.metadata.uid, ("ProvisioningFailed", "FailedBinding", "VolumeMismatch"))
    if failed is not None:
        return "provisioning", "bad", one_line(failed.message)
    if facts.event(claim.metadata.uid, ("WaitForFirstConsumer", "WaitForPodScheduled")):
        return "volume-later", "busy", "it is provisioned as soon as a pod that uses it has a node"
    provisioner = next(
        (storage_class.provisioner for storage_class in classes or () if storage_class.metadata.name == class_name), ""
    )
    return "provisioning", "busy", f"waiting for {provisioner or 'its provisioner'} to create it"


def _available_classes(classes: Sequence[StorageClass]) -> str:
    names = ", ".join(storage_class.metadata.name for storage_class in classes[:5])
    return f" (there is {names})" if names else ""


def _events(claim: Claim, facts: Facts) -> tuple[Evidence, ...]:
    event = next(iter(facts.events.get(claim.metadata.uid, ())), None)
    return event_evidence(event, facts.cluster)


def _describe_link(claim: Claim, facts: Facts) -> ActionLink:
    return ActionLink("describe", facts.target(CLAIM, claim.metadata.name, claim.metadata.namespace))
