"""What every kind of component answers in an environment; `BaseComponent` has what the document alone can answer."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Protocol, TypeVar

from core.api.status import ComponentStatus, ConditionStatus
from core.engine.step import Step
from core.environment.context import EnvironmentContext
from core.environment.restricted_deployment import Restriction
from core.model.phases import Phase
from core.workloads.pods.context import WorkloadContext

Declared_contra = TypeVar("Declared_contra", contravariant=True)


class Kind(Protocol[Declared_contra]):
    """A kind of component; `tests/simulator/kinds` holds each one to the rules."""

    @property
    def templated(self) -> Collection[Phase]:
        """The phases that pass secrets to third parties' templates, whose output cannot be reliably redacted."""
        ...

    async def steps(self, context: EnvironmentContext, workloads: Sequence[WorkloadContext]) -> list[Step]:
        """The steps that deploy this kind's components and remove the undeclared ones; `workloads` are by cluster.

        A step that can lose data has `losses`, and one that makes a port reachable records its endpoints.
        """
        ...

    def restriction(self, context: EnvironmentContext) -> Restriction:
        """The limits on its steps in a run that is no deployment; asked before the run changes anything."""
        ...

    def status(self, component: Declared_contra, condition: ConditionStatus) -> ComponentStatus:
        """The component's status with one given condition, and otherwise only with facts from its declaration."""
        ...

    async def probe(self, context: EnvironmentContext, component: Declared_contra) -> ComponentStatus:
        """The component's current status, found without any secret; a failure to answer becomes a condition."""
        ...
