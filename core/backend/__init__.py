"""The implementation of `core.api` on a local home: one object with a part for each subject.

It prints nothing and asks nothing except through the callbacks that it is given.
"""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING

from core.backend.base import BaseBackend
from core.support.errors import Refusal

if TYPE_CHECKING:
    from core.api.team.interface import TeamApi
    from core.backend.access.clusters import Clusters
    from core.backend.access.kubeconfigs import Kubeconfigs
    from core.backend.applications import Applications
    from core.backend.documents.catalogue import Catalogue
    from core.backend.documents.drafts import Documents
    from core.backend.environments import Environments
    from core.backend.guards import Guards
    from core.backend.journal import Journal
    from core.backend.machines.service import Machines
    from core.backend.maintenance.artifacts import ArtifactFiles
    from core.backend.maintenance.backups import Backups
    from core.backend.maintenance.orphans import Orphans
    from core.backend.maintenance.restores import Restores
    from core.backend.maintenance.transfer import Transfer
    from core.backend.maintenance.trash import TrashBin
    from core.backend.maintenance.upkeep import Maintenance
    from core.backend.maintenance.versions import Versions
    from core.backend.records import Records
    from core.backend.runs.background import Runs
    from core.backend.runs.foreground import ForegroundRuns
    from core.backend.runs.orders import Orders
    from core.backend.runs.plans import Plans

__all__ = ["Backend"]


class Backend(BaseBackend):
    """Implements `BackendApi`; a part is imported on first use, so that live views do not wait for the others."""

    @property
    def guards(self) -> Guards:
        return self._local_guards

    @cached_property
    def environments(self) -> Environments:
        from core.backend.environments import Environments

        return self._hosted(Environments(self.store, lambda: self.records))

    @cached_property
    def applications(self) -> Applications:
        from core.backend.applications import Applications

        return self._hosted(Applications(self.records, self._hosted))

    @cached_property
    def documents(self) -> Documents:
        from core.backend.documents.drafts import Documents

        return self._hosted(Documents(self.records))

    @cached_property
    def catalogue(self) -> Catalogue:
        from core.backend.documents.catalogue import Catalogue

        return self._hosted(Catalogue(self.records, self.documents))

    @cached_property
    def runs(self) -> Runs:
        from core.backend.runs.background import Runs

        return self._hosted(Runs(self.records, self.documents))

    @cached_property
    def orders(self) -> Orders:
        from core.backend.runs.orders import Orders

        return self._hosted(Orders(self.store))

    @cached_property
    def plans(self) -> Plans:
        from core.backend.runs.plans import Plans

        return self._hosted(Plans(self.records))

    @cached_property
    def foreground(self) -> ForegroundRuns:
        from core.backend.runs.foreground import ForegroundRuns

        return self._hosted(ForegroundRuns(self.records))

    @cached_property
    def journal(self) -> Journal:
        from core.backend.journal import Journal

        return self._hosted(Journal(self.store))

    @cached_property
    def machines(self) -> Machines:
        from core.backend.machines.service import Machines

        return self._hosted(Machines(self.store, self._access))

    @cached_property
    def kubeconfigs(self) -> Kubeconfigs:
        from core.backend.access.kubeconfigs import Kubeconfigs

        return self._hosted(Kubeconfigs(self.records))

    @cached_property
    def maintenance(self) -> Maintenance:
        from core.backend.maintenance.upkeep import Maintenance

        return self._hosted(Maintenance(self.records, self.foreground))

    @cached_property
    def restores(self) -> Restores:
        from core.backend.maintenance.restores import Restores

        return self._hosted(Restores(self.records, self.foreground))

    @cached_property
    def transfer(self) -> Transfer:
        from core.backend.maintenance.transfer import Transfer

        return self._hosted(Transfer(self.records))

    @cached_property
    def backups(self) -> Backups:
        from core.backend.maintenance.backups import Backups

        return self._hosted(Backups(self.store))

    @cached_property
    def trash(self) -> TrashBin:
        from core.backend.maintenance.trash import TrashBin

        return self._hosted(TrashBin(self.records))

    @cached_property
    def artifacts(self) -> ArtifactFiles:
        from core.backend.maintenance.artifacts import ArtifactFiles

        return self._hosted(ArtifactFiles(self.records))

    @cached_property
    def orphans(self) -> Orphans:
        from core.backend.maintenance.orphans import Orphans

        return self._hosted(Orphans(self.store, self._ask_secret))

    @cached_property
    def versions(self) -> Versions:
        from core.backend.maintenance.versions import Versions

        return self._hosted(Versions(self.records))

    @property
    def team(self) -> TeamApi:
        raise Refusal("this needs a server, and the home is not logged in to one", fix="`gondolier login URL`")

    # Not part of `BackendApi`.

    @cached_property
    def records(self) -> Records:
        from core.backend.records import Records

        return Records(self.store, self._ask_secret)

    @cached_property
    def clusters(self) -> Clusters:
        from core.backend.access.clusters import Clusters

        return Clusters(self.records)
