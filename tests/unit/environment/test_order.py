"""How rules tie steps together, and that the tables of rules are the only source of a run's order."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from typing import Any
from unittest.mock import Mock, patch

import pytest

from core.cluster.daemons.addons import ADDONS
from core.engine.step import Graph, Step
from core.environment.context import EnvironmentContext
from core.environment.order.deployment import DEPLOYMENT_RULES
from core.environment.order.other_runs import DESTRUCTION_RULES, REPLACEMENT_RULES, UPKEEP_RULES, VOLUME_RULES
from core.environment.order.rule import AFTER, BEHIND, REQUIRES, Only, Rule, ordered
from core.environment.runs import LIVE
from core.model.phases import Extent, Phase
from core.progress.stages import StepKind, is_cluster, kind_of
from tests.rendered.graphs.runs import graphs_of
from tests.rendered.graphs.text import direct_waits
from tests.rendered.graphs.world import opened, read_scenarios
from tests.unit.source_files import ROOT, sources

SCENARIOS = read_scenarios()
RULES = (*DEPLOYMENT_RULES, *REPLACEMENT_RULES, *DESTRUCTION_RULES, *UPKEEP_RULES, *VOLUME_RULES)

RELEASED = """
    access acme acme-agent addresses api apply balancer calico calico-settings cinder claims clear cleared cloud
    cloud-login conditions container control-plane create custom-network delete delete-node dns docker-images
    download drain endpoints engine etcd etcd-access etcd-leave etcd-restore etcd-restored etcd-strays fence
    finished flannel forget forget-network former-fences former-gateways former-nodes former-roles former-workers
    gateway ground host-certificates identity image images ingress kubelet liveness lost-data machine-settings
    metrics move-data network new-fence octavia open-ports options packages pki place policies programs proxy
    publish published ready reboot recreate-containers recreate-pod registry release release-ready remove removed
    renew-node restart-containers restore-volumes returned-hosts rolled-back runtime secrets services settings
    snapshot snapshots spread ssh stand-in start-kubelets started stop-api stop-controllers storage system turn
    unpark upgrade version volumes workload
"""
"""The phases in the journals and the JSON of 0.4.0."""

ALONE = {Phase.STAND_IN, Phase.SNAPSHOT, Phase.ENCRYPT_SECRETS, *map(Phase.named, LIVE)}
"""The phases whose steps wait for no other, so that they need no committed graph."""


def step(step_id: str, phase: Phase) -> Step:
    component, *middle, _ = step_id.split("/")
    return Step(step_id, component, [*middle, component][0], phase, "", Mock(), Mock())


STEPS = [
    step("lab/ground", Phase.CLOUD_NETWORK),
    step("alpha/pki", Phase.AUTHORITIES),
    *(
        step(f"{machine}/{phase}", phase)
        for machine in ("alpha/kube-1", "alpha/kube-2", "box/box")
        for phase in (Phase.CREATE, Phase.SSH)
    ),
    *(
        step(f"{name}/{phase}", phase)
        for name in ("db", "box/wiki")
        for phase in (Phase.APPLICATION_READY, Phase.ENDPOINTS)
    ),
]


def waits(*rules: Rule) -> set[str]:
    """All waits that the rules give to `STEPS`."""
    with opened(SCENARIOS["restore-with-volumes"]) as context:
        context.load_components()
        graph = ordered(context, STEPS, rules)
    return {
        f"{later.id} {kind} {earlier}"
        for later in graph.steps
        for kind in ("requires", "after", "behind")
        for earlier in getattr(later, kind)
    }


def test_a_rule_between_machines_or_applications_ties_only_the_steps_of_the_same_one() -> None:
    assert waits(Rule(Phase.SSH, AFTER, Phase.CREATE, "")) == {
        f"{machine}/ssh after {machine}/create" for machine in ("alpha/kube-1", "alpha/kube-2", "box/box")
    }
    assert waits(Rule(Phase.ENDPOINTS, BEHIND, Phase.APPLICATION_READY, "")) == {
        f"{name}/endpoints behind {name}/ready" for name in ("db", "box/wiki")
    }


def test_any_other_rule_ties_all_steps_within_a_cluster_or_host() -> None:
    assert waits(Rule(Phase.ENDPOINTS, REQUIRES, (Phase.SSH, Phase.AUTHORITIES, Phase.CLOUD_NETWORK), "")) == {
        *(
            f"db/endpoints requires {other}"
            for other in ("alpha/kube-1/ssh", "alpha/kube-2/ssh", "alpha/pki", "lab/ground")
        ),
        *(f"box/wiki/endpoints requires {other}" for other in ("box/box/ssh", "lab/ground")),
    }


@pytest.mark.parametrize(
    ("options", "earlier"),
    [
        ({}, ["alpha/kube-2"]),
        ({"across": Extent.COMPONENT}, ["alpha/kube-1", "alpha/kube-2"]),
        ({"across": Extent.ENVIRONMENT}, ["alpha/kube-1", "alpha/kube-2", "box/box"]),
        ({"pairs": lambda site: [("alpha/kube-1", "alpha/kube-2"), ("box/box", "alpha/kube-2")]}, ["alpha/kube-1"]),
        ({"when": lambda site: site.name != "alpha"}, []),
    ],
)
def test_options_widen_or_narrow_a_rule(options: dict[str, Any], earlier: list[str]) -> None:
    rule = Rule(Only(Phase.SSH, lambda site, node: node.runs_pods), REQUIRES, Phase.CREATE, "", **options)
    assert waits(rule) == {f"alpha/kube-2/ssh requires {machine}/create" for machine in earlier}


def test_contradicting_rules_fail_unless_one_yields_which_it_does_only_where_it_must() -> None:
    firm = Rule(Only(Phase.SSH, lambda site, node: node.runs_pods), REQUIRES, Phase.AUTHORITIES, "")
    with pytest.raises(ValueError, match="steps wait for each other"):
        waits(firm, Rule(Phase.AUTHORITIES, AFTER, Phase.SSH, ""))
    assert waits(Rule(Phase.AUTHORITIES, AFTER, Phase.SSH, "", yields=True), firm) == {
        "alpha/kube-2/ssh requires alpha/pki",
        "alpha/pki after alpha/kube-1/ssh",
    }


@contextmanager
def noting_shown(unshown: list[Rule]) -> Iterator[None]:
    """Take each rule off the list that causes a wait in the text of a graph that is made in the block."""

    def note(context: EnvironmentContext, steps: Sequence[Step], rules: Sequence[Rule]) -> Graph:
        shown = direct_waits(graph := ordered(context, steps, rules))
        for rule in [rule for rule in rules if rule in unshown]:
            kind = rule.wait.name.lower()
            if any(getattr(later, kind) & shown[later.id][kind] for later in ordered(context, steps, [rule]).steps):
                unshown.remove(rule)
        return graph

    with ExitStack() as patches:
        for module in ("plan.graph", "plan.removal", "plan.replacements", "restore.one_volume", "upkeep"):
            patches.enter_context(patch(f"core.environment.{module}.ordered", note))
        yield


async def test_each_rule_shows_in_a_committed_graph() -> None:
    with noting_shown(unshown := list(RULES)):
        for scenario in SCENARIOS.values():
            await graphs_of(scenario)
    assert [rule.why for rule in unshown] == [], "add a scenario for it, or remove it if other rules imply it"


def test_each_rule_has_a_reason() -> None:
    assert [rule for rule in RULES if not (rule.why.endswith(".") and len(rule.why.split()) >= 3)] == []


async def test_each_phase_is_in_a_committed_graph_and_is_found_again_from_what_a_journal_stores() -> None:
    graphs = [graph for scenario in SCENARIOS.values() for graph in await graphs_of(scenario)]
    assert set(Phase) - {each.phase for graph in graphs for each in graph.steps} <= ALONE
    for graph in graphs:
        clusters = {each.component for each in graph.steps if is_cluster([each.phase.stored])}
        for each in graph.steps:
            kind = kind_of(each.id, each.phase.stored, in_cluster=each.component in clusters)
            assert kind == StepKind(each.phase.stage, each.phase.title), each.id
            assert each.id.endswith(f"/{each.phase.key}")


def test_the_stored_names_of_the_last_release_stay() -> None:
    assert set(RELEASED.split()) <= {phase.stored for phase in Phase}


def test_each_addon_has_its_phase() -> None:
    assert [Phase.named(addon.name).title for addon in ADDONS] == [addon.title for addon in ADDONS]


def test_only_the_rules_make_a_step_wait() -> None:
    def sets_wait(node: ast.AST) -> bool:
        is_step = isinstance(node, ast.Call) and ast.unparse(node.func) in ("Step", "replace", "dataclasses.replace")
        names = {keyword.arg: keyword.value for keyword in node.keywords} if isinstance(node, ast.Call) else {}
        # A `Change` has the texts `before` and `after`.
        return (
            is_step
            and "before" not in names
            and any(
                name in names and not isinstance(names[name], ast.Constant) for name in ("requires", "after", "behind")
            )
        )

    files = (file for file in sources() if "core.engine.step" in file.read_text("utf-8"))
    setting = [file for file in files if any(map(sets_wait, ast.walk(ast.parse(file.read_bytes()))))]
    assert setting == [ROOT / "core/environment/order/rule.py"]
