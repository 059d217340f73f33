"""The step that waits until a custom network runs on a node, and explains why it does not."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from core.cluster.context import ClusterContext, single_change
from core.cluster.health.addons import explain, keeps_crashing
from core.cluster.networks.agents import find_agents
from core.cluster.nodes.readiness import label_node
from core.cluster.nodes.registration import KubeletRestarter, pending_registration
from core.cluster.spec.layout import Node
from core.cluster.waiting import api_problem, wait_until_done
from core.engine.step import Change, Report, Step
from core.kube.client import paths
from core.kube.objects.pod_progress import watching_pods
from core.kube.rows.status_text import pod_ready
from core.model.phases import Phase
from core.support.deadlines import Deadline
from core.support.errors import Trouble

NETWORK_SECONDS = 300.0


def custom_network_step(context: ClusterContext, node: Node) -> Step:
    wait, title = _NetworkWait(context, node), f"wait for the pod network on {node.name}"
    # Longer than the wait, so that its own error says what is missing.
    return context.step(Phase.CUSTOM_NETWORK, title, wait.probe, wait.apply, node=node, deadline=NETWORK_SECONDS + 60)


@dataclass(frozen=True, slots=True)
class _NetworkWait:
    context: ClusterContext
    node: Node

    async def probe(self) -> Sequence[Change]:
        name = self.node.name
        if not (problem := await api_problem(self.context)):
            api = await self.context.api()
            if await api.get(paths.node(name)) is None:
                return pending_registration(self.node)
            problem = (await find_agents(api, name)).problem(name)
        return single_change("wait", f"the pod network on {name}", problem) if problem else []

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        """Wait until the network runs on the node.

        Pods that an earlier run left crashing are deleted first: their back-off may be longer than this wait.
        """
        api = await self.context.api()
        for pod in filter(keeps_crashing, (await find_agents(api, self.node.name)).pods):
            await api.delete(paths.pod(pod.metadata.namespace, pod.metadata.name), uid=pod.metadata.uid)
        try:
            async with Deadline(NETWORK_SECONDS), watching_pods(api, is_relevant=lambda pod: pod.spec.host_network):
                await self._wait(report)
        except TimeoutError:
            if pending := await self.probe():
                raise await self._failure(pending[0]) from None

    async def _wait(self, report: Report) -> None:
        api, restarter = await self.context.api(), KubeletRestarter(self.context, self.node, report)

        async def on_pending(pending: Sequence[Change]) -> None:
            await restarter.observe(pending)
            # Labels and taints decide where the network's pods run.
            if live := await api.get(paths.node(self.node.name)):
                await label_node(self.context, self.node, live)

        await wait_until_done(self.probe, report, on_pending)

    async def _failure(self, pending: Change) -> Trouble:
        api, name = await self.context.api(), self.node.name
        if [pending] == pending_registration(self.node):
            return Trouble("the node has not registered", where=name, fix="see `journalctl -u kubelet` on the machine")
        agents = await find_agents(api, name)
        unready = [pod for pod in agents.pods if not pod_ready(pod)]
        cause = await explain(api, unready) if unready else pending.after
        fix = "correct the component with `pod_network: true`, then deploy again"
        if agents.daemon_sets and not agents.pods:
            fix += "; its pods must be admitted to their namespace, and tolerate the taints of every node"
        elif unready and not self.context.blueprint.cluster.kube_proxy:
            fix += "; without kube-proxy, it must use the API at 127.0.0.1:6443"
        return Trouble(f"no pod network after {NETWORK_SECONDS:.0f} s without progress: {cause}", where=name, fix=fix)
