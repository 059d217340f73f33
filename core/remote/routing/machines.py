"""Machines, applications and kubeconfigs, for environments in the home and on the server."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from core.api.home.applications import ApplicationsApi
    from core.api.home.kubeconfigs import KubeconfigsApi
    from core.operations.home import MachinesPart
    from core.remote.routing.places import Router


class AllMachines:
    """Implements `MachinesApi` and `NodeAccess`."""

    def __init__(self, router: Router, local: MachinesPart, remote: MachinesPart) -> None:
        self.service_logs = router.stream(local.service_logs, remote.service_logs)
        self.ssh = router.call(local.ssh, remote.ssh)
        self.gateway = router.call(local.gateway, remote.gateway)
        self.etcd = router.call(local.etcd, remote.etcd)
        self.inspect_units = router.call(local.inspect_units, remote.inspect_units)
        self.stop_containers = router.call(local.stop_containers, remote.stop_containers)


class AllApplications:
    """Implements `ApplicationsApi`."""

    def __init__(self, router: Router, local: ApplicationsApi, remote: ApplicationsApi) -> None:
        self.profile = router.call(local.profile, remote.profile)
        self.logs = router.stream(local.logs, remote.logs)
        self.host_logs = router.stream(local.host_logs, remote.host_logs)
        self.usage = router.call(local.usage, remote.usage)
        self.describe = router.call(local.describe, remote.describe)
        self.passwords = router.call(local.passwords, remote.passwords)
        self.job_runs = router.call(local.job_runs, remote.job_runs)
        self.job_log = router.call(local.job_log, remote.job_log)
        self.run = router.context(local.run, remote.run)
        self.shell = router.context(local.shell, remote.shell)


class AllKubeconfigs:
    """Implements `KubeconfigsApi`."""

    def __init__(self, router: Router, local: KubeconfigsApi, remote: KubeconfigsApi) -> None:
        self.clusters = router.call(local.clusters, remote.clusters)
        self.text = router.call(local.text, remote.text)
        self.file = router.context(local.file, remote.file)
