"""The steps of the clusters' add-ons, and what a failed add-on means for the pods that need it."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass, field

from core.cluster.plan.addon_failures import AddonFailures
from core.cluster.plan.addons import addon_steps, installed_addons
from core.engine.step import Step
from core.environment.context import EnvironmentContext
from core.model.phases import Phase
from core.model.schema.pod import KubernetesPod
from core.workloads.pods.claims import claim_manifests


@dataclass(slots=True)
class Addons:
    """The `steps` of an environment's add-ons. `needs` has, by pod and phase, the add-ons that have to run."""

    steps: list[Step] = field(default_factory=list)
    needs: dict[tuple[str, Phase], tuple[AddonFailures, set[str]]] = field(default_factory=dict)

    @classmethod
    async def of(cls, context: EnvironmentContext) -> Addons:
        """Raises `Refusal` if the document asks for a service that the cloud does not have."""
        addons, declaration = cls(), context.environment
        for cluster in context.clusters.values():
            cluster.addons, failures = await installed_addons(cluster, declaration), AddonFailures()
            addons.steps += await addon_steps(cluster, declaration, failures)
            for pod in declaration.pods(cluster.name):
                addons.needs[pod.name, Phase.PUBLISH] = failures, {"ingress"} if pod.has_hosts else set()
                addons.needs[pod.name, Phase.CLAIMS] = failures, _storage_addons(pod, cluster.addons)
        return addons

    def guarded(self, step: Step) -> Step:
        """The step, changed to fail if an add-on that it needs has failed; a step that needs none is unchanged."""
        if (step.component, step.phase) not in self.needs:
            return step
        failures, names = self.needs[step.component, step.phase]
        return failures.guarded(step, names)


def _storage_addons(pod: KubernetesPod, enabled: Collection[str]) -> set[str]:
    """The add-ons with the classes of a pod's claims. Without its class, a claim would get a worker's disk for good."""
    by_class = {"cinder": "cinder", "local-path": "storage", None: "cinder" if "cinder" in enabled else "storage"}
    classes = {claim["spec"].get("storageClassName") for claim in claim_manifests(pod)}
    return {by_class[name] for name in classes & by_class.keys()}
