"""The interface for live clusters."""

from __future__ import annotations

from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager
from typing import Protocol

from core.api.live.access import AccessRules
from core.api.logs import LogQuery, LogRecord
from core.api.objects import ClusterRef, Kind, Right, Rights, Target
from core.api.operations import EditConflict, Finished, Forward, Progress, Replaced
from core.api.status import EndpointStatus
from core.api.tables import LiveRow, SourceState, TableChanged, TableQuery, TableShape
from core.api.terminal import Terminal
from core.api.views import Reachability, Usage

Arguments = Mapping[str, str | int | bool | None]


class Listing(Protocol):
    """A table that is kept current while `changes` is read; `rows` is by key."""

    @property
    def query(self) -> TableQuery: ...

    @property
    def shape(self) -> TableShape: ...

    @property
    def rows(self) -> Mapping[str, LiveRow]: ...

    @property
    def sources(self) -> Sequence[SourceState]: ...

    def changes(self) -> AsyncIterator[TableChanged]:
        """Endless changes, at most ten a second; errors are reported in `sources` and never raised."""
        ...

    def retry(self) -> None:
        """Retry disconnected sources now."""
        ...


class TablesApi(Protocol):
    """Clusters and tables of their objects.

    Raises (every method):
        Trouble: with a message for the user; Refusal if it is not allowed.
    """

    async def clusters(self) -> Sequence[ClusterRef]:
        """Every deployed cluster of every environment, then every context of the user's kubeconfigs."""
        ...

    async def kinds(self, cluster: ClusterRef) -> Sequence[Kind]:
        """Every kind that the cluster can list, including custom resources, by name."""
        ...

    async def kind(self, cluster: ClusterRef, name: str) -> Kind:
        """The kind with this name, plural or short name.

        Raises:
            Refusal: the cluster does not serve it.
        """
        ...

    async def namespaces(self, cluster: ClusterRef) -> Sequence[str]: ...

    async def require_namespace(self, cluster: ClusterRef, name: str) -> None:
        """Raises `NotFound` if the namespace does not exist; passes if the user may not read it."""
        ...

    def listing(self, query: TableQuery) -> AbstractAsyncContextManager[Listing]:
        """A table.

        Raises:
            Refusal: none of the clusters serves this kind.
        """
        ...

    async def rights(self, questions: Sequence[tuple[ClusterRef, Right]]) -> Rights:
        """The cached results of access reviews; reviews that fail are left out."""
        ...

    def usage(self, cluster: ClusterRef) -> AsyncIterator[Usage]:
        """CPU and memory at intervals; if the cluster serves no metrics, each value says so."""
        ...


class LiveApi(TablesApi, Protocol):
    """Everything that the API servers of live clusters offer.

    Raises (every method):
        Trouble: with a message for the user; Refusal if it is not allowed.
    """

    async def close(self) -> None:
        """End the port-forwards and close every connection."""
        ...

    # One object

    async def access_rules(self, cluster: ClusterRef, namespace: str) -> AccessRules:
        """What the user may do in a namespace."""
        ...

    async def describe(self, target: Target) -> str:
        """A description with events, like `kubectl describe`."""
        ...

    async def yaml(self, target: Target, *, managed_fields: bool = False, reveal: bool = False) -> str:
        """The object as YAML; without `reveal`, a Secret's values and copies in annotations are hidden."""
        ...

    async def editable(self, target: Target) -> str:
        """The object as YAML to edit; a Secret has its values as plain texts, which counts as revealing them.

        Where a guardrail is against that, they stay hidden, and can still be replaced.
        """
        ...

    async def replace(self, target: Target, base: str, edited: str) -> Replaced | EditConflict:
        """Replace an object with its edited YAML; `base` is the original text from `editable` or `yaml`.

        Raises:
            Refusal: the text does not describe this object, or the server rejects it.
        """
        ...

    async def secret(self, target: Target) -> Mapping[str, bytes]:
        """The values of a Secret, byte for byte."""
        ...

    async def variables(self, target: Target, *, reveal: bool = False) -> str:
        """The resolved variables of a pod's containers; `reveal` shows the values of Secrets, as `secret` does."""
        ...

    async def owners(self, target: Target) -> Sequence[Target]:
        """The chain of its owners, the direct owner first; the node of a pod does not count."""
        ...

    async def used_by(self, target: Target) -> Sequence[Target]:
        """The objects that use it: pods that use a config map, secret or claim, ingresses of a service, …"""
        ...

    async def rollout(self, target: Target) -> Sequence[str]:
        """The status of a rollout and its revisions, a line each."""
        ...

    # Operations: ids of `core.actions`, each with a journal entry

    def perform(
        self, action: str, targets: Sequence[Target], arguments: Arguments | None = None
    ) -> AsyncIterator[Progress | Finished]:
        """Perform an operation and report its progress, with `Finished` last; closing the iterator cancels it.

        Raises:
            Refusal: the guard of the action refuses it, with the reason.
        """
        ...

    async def check_allowed(self, name: str, targets: Sequence[Target], arguments: Arguments | None = None) -> None:
        """Check an action as `perform` does, also for what it would remove, and change nothing.

        Raises:
            Refusal: with the reason. Unconfirmed: the user has to type what a guardrail asks for.
        """
        ...

    def command(self, action: str, targets: Sequence[Target], arguments: Arguments | None = None) -> str:
        """The equivalent command line."""
        ...

    # Streams

    def logs(self, query: LogQuery) -> AsyncIterator[Sequence[LogRecord]]:
        """Existing records in batches ordered by time, then new ones; reading pauses while the caller is busy."""
        ...

    async def log_containers(self, query: LogQuery) -> Sequence[str]:
        """The containers of the selected pods, in the order in which they start, also silent and finished ones."""
        ...

    async def containers(self, target: Target) -> Sequence[str]:
        """The containers of a pod, the default container first, running debug containers last."""
        ...

    def shell(
        self, target: Target, command: Sequence[str] = (), *, columns: int = 80, rows: int = 24
    ) -> AbstractAsyncContextManager[Terminal]:
        """An interactive command in a container of a pod, by default a shell."""
        ...

    def attach(self, target: Target, *, columns: int = 80, rows: int = 24) -> AbstractAsyncContextManager[Terminal]:
        """A terminal attached to the main process of a container."""
        ...

    async def ports(self, target: Target) -> Sequence[int]:
        """The ports that a pod, a workload or a service declares, in their order."""
        ...

    async def forward(self, target: Target, remote: int, local: int = 0) -> Forward:
        """Forward a port of the loopback (0: any free port) to a pod, or to a pod of a workload or service."""
        ...

    def forwards(self) -> Sequence[Forward]: ...

    async def stop_forward(self, id: int) -> None: ...

    async def reachability(self, endpoint: EndpointStatus) -> Reachability:
        """Whether an endpoint is reachable from this computer; never raises."""
        ...

    # The user's own programs

    def program(
        self, target: Target, command: str, *, dangerous: bool = False
    ) -> AbstractAsyncContextManager[Mapping[str, str]]:
        """Environment variables for a program of the user's own: KUBECONFIG, and the object in NAME, NAMESPACE, KIND …

        The kubeconfig exists only inside the block; the command is recorded in the journal. A `dangerous` one is
        refused where deleting the object would be.
        """
        ...
