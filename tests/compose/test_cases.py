"""Each converted Compose file behaves as under real Compose, or the conversion has said what differs."""

from __future__ import annotations

import os

import pytest

from tests.compose.cases import CASES, TARGETS, Case
from tests.compose.trial import JUDGE, NOBODY, Trial, hold_trial
from tests.kubernetes.lab import obstacle
from tests.last_release import unpack_last_release

pytestmark = [pytest.mark.long, pytest.mark.kubernetes, pytest.mark.timeout(5400)]

each_target = pytest.mark.parametrize("target", TARGETS)
each_case = pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)


@pytest.fixture(scope="module")
def trial(tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest) -> Trial:
    """Only the cases of the selected tests are tried."""
    if reason := obstacle():
        pytest.skip(reason)
    commit = os.environ.get("GONDOLIER_TEST_COMMIT")
    variables = unpack_last_release(tmp_path_factory.mktemp("code"), commit) if commit else {}
    selected = [item.callspec.params.get("case") for item in request.session.items if hasattr(item, "callspec")]
    cases = [case for case in CASES if case in selected] or CASES
    return hold_trial(tmp_path_factory.mktemp("trial"), cases, variables)


@each_case
def test_the_case_works_under_compose(trial: Trial, case: Case) -> None:
    """Otherwise a target that fails in the same way would pass."""
    phases = trial.observers[JUDGE].phases
    seen = {
        phase: {aspect: value for (name, aspect), value in phases[phase].items() if name == case.name}
        for phase in phases
    }
    assert "FAILED" not in str(seen)
    assert seen["up"] and all(seen["up"].values())
    assert [text for text in case.data["x-shows"] if text not in str(seen)] == []


@each_target
@each_case
def test_it_behaves_as_under_compose(trial: Trial, case: Case, target: str) -> None:
    conversion = trial.deployments[target].conversions[case.name]
    print(conversion.report, conversion.document, sep="\n\n")
    assert not conversion.refusal
    assert not (differences := trial.differences(target, case.name)), "\n".join(differences)


@each_target
@pytest.mark.parametrize("case", [case for case in CASES if "x-secrets" in case.data], ids=lambda case: case.name)
def test_its_secrets_stay_out_of_sight(trial: Trial, case: Case, target: str) -> None:
    deployment = trial.deployments[target]
    conversion = deployment.conversions[case.name]
    places = {"document": conversion.document, "report": conversion.report, "objects": deployment.exposed}
    assert [(place, secret) for place in places for secret in case.data["x-secrets"] if secret in places[place]] == []


@each_target
def test_no_further_port_is_open(trial: Trial, target: str) -> None:
    assert trial.differences(target, NOBODY) == []


@each_target
def test_every_command_has_succeeded(trial: Trial, target: str) -> None:
    assert not (failures := trial.deployments[target].failures), "\n".join(failures)
