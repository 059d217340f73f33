"""Guardrails: which rule holds for an action, and what the user is told."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from core.actions import ACTIONS, LIVE_ACTIONS, Selection, action
from core.actions.guardrails import check_names, is_read_only, text_to_type
from core.api.objects import ClusterRef, Target
from core.api.status import ComponentStatus, EnvironmentStatus
from core.backend.guards import read_guardrails
from core.kube.tables.kinds import DEPLOYMENT, NAMESPACE, POD
from core.model.schema.guardrails import READ_ONLY, Guardrail, Guardrails
from core.store.settings import read_settings
from core.support.errors import Refusal

PROD = ClusterRef.of_context("eu-PROD-1")
DELETE = Guardrail(clusters=("*prod*",), actions=("delete",), deny=True, reason="deletions go through Git")


def pods(count: int = 1, cluster: ClusterRef = PROD, namespace: str = "payments") -> tuple[Target, ...]:
    return tuple(Target(cluster, POD, f"web-{number}", namespace) for number in range(count))


def selected(*rules: Guardrail, objects: tuple[Target, ...] | None = None, problem: str = "") -> Selection:
    status = EnvironmentStatus("lab", "ready", "nspawn", False, deployed=True)
    return Selection(status, objects=pods() if objects is None else objects, guardrails=Guardrails(rules, problem))


def refusal(name: str, selection: Selection) -> str:
    return action(name).refusal(selection) or ""


def test_a_denied_action_says_which_rule_and_why() -> None:
    assert refusal("delete", selected(DELETE)) == "guardrails[1] of the settings refuses this: deletions go through Git"
    assert refusal("delete", selected(DELETE, objects=pods(cluster=ClusterRef("lab", "alpha")))) == ""
    assert refusal("describe", selected(DELETE)) == ""


def test_the_strictest_rule_holds_in_any_order() -> None:
    loose, strict = Guardrail(at_once=5), Guardrail(namespaces=("pay*",), at_once=2)
    for rules in ((loose, strict), (strict, loose)):
        assert "allows 2 at a time, 3 are marked" in refusal("delete", selected(*rules, objects=pods(3)))
        assert "guardrails" not in refusal("delete", selected(*rules, objects=pods(2)))


def test_a_rule_without_actions_is_about_changes_only() -> None:
    everything = selected(Guardrail(deny=True))
    assert "refuses" in refusal("scale-up", everything)
    assert refusal("shell", everything) == ""
    assert "refuses" in refusal("shell", selected(Guardrail(actions=("sh*",), deny=True)))


def test_a_namespace_counts_as_what_is_in_it() -> None:
    rule = Guardrail(namespaces=("payments",), deny=True)
    assert "refuses" in refusal("delete", selected(rule, objects=(Target(PROD, NAMESPACE, "payments"),)))
    assert refusal("delete", selected(rule, objects=(Target(PROD, NAMESPACE, "other"),))) == ""


@pytest.mark.parametrize("kind", ["Deployment", "deployments", "deploy", "deployments.apps", "DEPLOY*"])
def test_a_kind_is_known_by_all_its_names(kind: str) -> None:
    rule = Guardrail(kinds=(kind,), deny=True)
    assert "refuses" in refusal("restart", selected(rule, objects=(Target(PROD, DEPLOYMENT, "web", "shop"),)))
    assert refusal("delete", selected(rule)) == ""


def test_the_name_is_asked_for_and_the_number_of_several() -> None:
    rule = Guardrail(confirm=True)
    assert text_to_type(action("delete"), selected(rule)) == "web-0"
    assert text_to_type(action("delete"), selected(rule, objects=pods(3))) == "3"
    assert text_to_type(action("describe"), selected(rule)) == ""


def test_actions_on_environments_can_be_denied() -> None:
    cluster = ComponentStatus("alpha", "KubernetesCluster", workers=1, workers_max=5)
    status = EnvironmentStatus("lab", "ready", "nspawn", False, (cluster,), deployed=True)
    rails = Guardrails((Guardrail(clusters=("lab/alpha",), actions=("scale-workers-*",), deny=True),))
    assert "refuses" in (action("scale-workers-up").refusal(Selection(status, cluster, guardrails=rails)) or "")
    assert action("deploy").refusal(Selection(status, guardrails=rails)) is None


@pytest.mark.parametrize(
    ("rule", "words"),
    [
        (Guardrail(actions=("delet",), deny=True), r"guardrails\[1\].actions: no action delet can be guarded"),
        (Guardrail(actions=("delete", "deploy"), confirm=True), "no action deploy"),
        (Guardrail(actions=("describe",), deny=True), "no action describe"),
    ],
)
def test_a_rule_that_would_guard_nothing_is_refused(rule: Guardrail, words: str) -> None:
    with pytest.raises(ValueError, match=words):
        check_names([rule], (*ACTIONS, *LIVE_ACTIONS))


def test_contexts_of_production_are_read_only_by_default() -> None:
    assert is_read_only("arn:aws:eks:eu-central-1:1234:cluster/Prod-1", READ_ONLY)
    assert not is_read_only("staging", READ_ONLY)
    assert not is_read_only("prod", ())


def test_nonprod_is_not_production() -> None:
    names = ["nonprod", "eu-Non-Prod-1", "non_production", "nonprod/prod", "canon-prod", "preprod"]
    assert [name for name in names if is_read_only(name, READ_ONLY)] == ["nonprod/prod", "canon-prod", "preprod"]
    assert is_read_only("nonprod", ["*"])
    assert is_read_only("nonprod", ["*prod*", "*nonprod*"])


WRONG = {
    "guardrails = 3": r"guardrails must be tables: begin each rule with \[\[guardrails\]\]",
    "[[guardrails]]\ncluster = 'a'": r"guardrails\[1\].cluster is unknown; allowed: clusters",
    "[[guardrails]]\nclusters = []\ndeny = true": r"guardrails\[1\].clusters is empty",
    "[[guardrails]]\nactions = [3]\ndeny = true": r"guardrails\[1\].actions must be a list of names",
    "[[guardrails]]\ndeny = true\n[[guardrails]]\ndeny = 'yes'": r"guardrails\[2\].deny must be true or false",
    "[[guardrails]]\nconfirm = true": r'guardrails\[1\].confirm must be "name"',
    "[[guardrails]]\nat_once = 0": r"guardrails\[1\].at_once must be a whole number from 1",
    "[[guardrails]]\nactions = ['delete']": r"guardrails\[1\] has no effect",
    "read_only = [1]": "read_only must be a list of names or patterns",
    "debug_image = ''": "debug_image must be the name of an image",
}


@pytest.mark.parametrize("text", WRONG)
def test_a_wrong_rule_is_refused_and_closes_everything(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, text: str
) -> None:
    file = tmp_path / "config.toml"
    file.write_text(text)
    with pytest.raises(Refusal, match=WRONG[text]):
        read_settings(file)
    monkeypatch.setenv("GONDOLIER_CONFIG", str(file))
    rails = read_guardrails()
    assert str(file) in rails.problem
    assert "a guardrail could be missing" in refusal("scale-up", selected(problem=rails.problem))
    assert refusal("describe", selected(problem=rails.problem)) == ""


def test_rules_are_read_from_the_settings(tmp_path: Path) -> None:
    file = tmp_path / "config.toml"
    file.write_text(
        'read_only = []\n[[guardrails]]\nclusters = "*prod*"\nactions = ["delete"]\ndeny = true\n'
        'reason = "deletions go through Git"\n[[guardrails]]\nconfirm = "name"\nat_once = 3\n'
    )
    settings = read_settings(file)
    assert settings.guardrails == (DELETE, Guardrail(confirm=True, at_once=3))
    assert settings.read_only == ()


@pytest.mark.parametrize("fields", [{"namespaces": ("pay",)}, {"kinds": ("Pod",)}, {"clusters": ("lab/alpha",)}])
def test_recreating_a_declared_pod_deletes_its_replicas(fields: dict[str, Any]) -> None:
    web = ComponentStatus("web", "KubernetesPod", cluster="alpha", namespace="pay", replicas=2)
    selection = replace(selected(Guardrail(actions=("delete",), deny=True, **fields), objects=()), component=web)
    assert "refuses" in refusal("recreate-pod", selection)
    assert refusal("scale-pod-up", selection) == ""
