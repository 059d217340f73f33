"""The schemas of workloads and disruption budgets.

Source: k8s.io/api.
"""

from __future__ import annotations

from core.simulator.kubernetes.validation.pod_schemas import (
    AnyObject,
    Condition,
    IntOrString,
    Metadata,
    Schema,
    StringMap,
    Template,
)


class Requirement(Schema):
    """An expression in a label selector."""

    key: str
    operator: str
    values: list[str] | None = None


class LabelSelector(Schema):
    """A label selector."""

    match_labels: StringMap | None = None
    match_expressions: list[Requirement] | None = None


class RollingUpdate(Schema):
    """The parameters of a rolling update."""

    max_surge: IntOrString = 0
    max_unavailable: IntOrString = 0
    partition: int = 0


class Strategy(Schema):
    """A workload's update strategy."""

    type: str = ""
    rolling_update: RollingUpdate | None = None


class WorkloadSpec(Schema):
    """The common spec of Deployments, ReplicaSets, StatefulSets and DaemonSets."""

    replicas: int = 1
    selector: LabelSelector | None = None
    template: Template | None = None
    strategy: Strategy | None = None
    update_strategy: Strategy | None = None
    revision_history_limit: int = 10
    progress_deadline_seconds: int = 600
    min_ready_seconds: int = 0
    paused: bool = False
    service_name: str = ""
    persistent_volume_claim_retention_policy: StringMap | None = None


class WorkloadStatus(Schema):
    """The counts in a workload's status."""

    replicas: int = 0
    ready_replicas: int = 0
    updated_replicas: int = 0
    available_replicas: int = 0
    observed_generation: int = 0
    desired_number_scheduled: int = 0
    current_number_scheduled: int = 0
    number_ready: int = 0
    updated_number_scheduled: int = 0
    number_available: int = 0
    conditions: list[Condition] | None = None


class Workload(Schema):
    """A workload."""

    metadata: Metadata
    spec: WorkloadSpec
    status: WorkloadStatus | None = None


class ReplicationSpec(Schema):
    """A ReplicationController's spec."""

    replicas: int = 1
    selector: StringMap | None = None
    template: Template | None = None


class Replication(Schema):
    """A ReplicationController."""

    metadata: Metadata
    spec: ReplicationSpec
    status: WorkloadStatus | None = None


class JobSpec(Schema):
    """A Job's spec."""

    template: Template | None = None
    selector: LabelSelector | None = None
    parallelism: int = 1
    completions: int | None = None
    backoff_limit: int = 6
    suspend: bool = False
    manual_selector: bool = False


class JobStatus(Schema):
    """A Job's status."""

    active: int = 0
    succeeded: int = 0
    failed: int = 0
    start_time: str = ""
    completion_time: str = ""
    conditions: list[Condition] | None = None


class Job(Schema):
    """A Job."""

    metadata: Metadata
    spec: JobSpec
    status: JobStatus | None = None


class JobTemplate(Schema):
    """The Job template of a CronJob."""

    metadata: Metadata | None = None
    spec: JobSpec | None = None


class CronJobSpec(Schema):
    """A CronJob's spec."""

    schedule: str = ""
    suspend: bool = False
    job_template: JobTemplate | None = None


class CronJobStatus(Schema):
    """A CronJob's status."""

    active: list[AnyObject] | None = None
    last_schedule_time: str = ""


class CronJob(Schema):
    """A CronJob."""

    metadata: Metadata
    spec: CronJobSpec
    status: CronJobStatus | None = None


class BudgetSpec(Schema):
    """A PodDisruptionBudget's spec."""

    selector: LabelSelector | None = None
    min_available: IntOrString | None = None
    max_unavailable: IntOrString | None = None


class BudgetStatusSchema(Schema):
    """A PodDisruptionBudget's status."""

    disruptions_allowed: int = 0
    current_healthy: int = 0
    desired_healthy: int = 0
    expected_pods: int = 0
    conditions: list[Condition] | None = None


class Budget(Schema):
    """A PodDisruptionBudget."""

    metadata: Metadata
    spec: BudgetSpec
    status: BudgetStatusSchema | None = None
