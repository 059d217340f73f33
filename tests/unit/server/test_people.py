"""Which names are one person's, who is behind a job, and whose rights still count."""

from __future__ import annotations

import pytest

from core.api.team.errors import LoginRequired
from core.server.access.people import fit_name, is_same_person, person_behind, present_callers
from core.server.settings import CiJob, ServerSettings
from core.server.state.tokens import Rights, TokenRecord


@pytest.mark.parametrize(
    ("first", "second", "same"),
    [
        ("ada", "api:Ada", True),
        ("ada-laptop", "ada@example.org", True),
        ("api:ada-laptop", "octo-ada", True),
        ("ada", "job:ada", False),
        ("ada", "brian", False),
    ],
)
def test_names_are_joined_in_both_directions_and_over_several_entries(first: str, second: str, same: bool) -> None:
    settings = ServerSettings(aliases={"ada": ("ada-laptop", "ada@example.org"), "octo-ada": ("Ada@example.org",)})
    assert is_same_person(settings, first, second) == is_same_person(settings, second, first) == same


def test_a_jobs_person_is_in_the_claim_that_the_settings_name_or_in_a_usual_one() -> None:
    job = CiJob(name="a", issuer="https://b", audience="c", claims={"d": "e"}, environments=("f",), role="view")
    by_mail = job.model_copy(update={"person_claim": "user_email"})
    assert [person_behind([job], claims) for claims in ({"actor": "a"}, {"user_login": "b"}, {})] == ["a", "b", ""]
    assert person_behind([job, by_mail], {"user_login": "b", "user_email": "b@example.org"}) == "b@example.org"
    with pytest.raises(LoginRequired, match="no claim `user_email`"):
        person_behind([by_mail], {"user_login": "b"})


@pytest.mark.parametrize(("now", "names"), [(99, ["api:ci", "ada"]), (101, ["ada"]), (100_000, [])])
def test_a_persons_rights_outlast_the_session_by_a_day(now: float, names: list[str]) -> None:
    records = [
        TokenRecord(1, "api:ci", "token", Rights(), "", 0, 100),
        TokenRecord(2, "ada", "person", Rights(), "", 0, 100),
    ]
    assert [caller.name for caller in present_callers(records, ServerSettings(), now)] == names


@pytest.mark.parametrize(
    ("claimed", "name"),
    [
        ("李 雷", "李-雷"),
        ("Jose\u0301 García", "José-García"),
        ("अनिल", "अनिल"),
        ("\u0430da", "-da"),
        ("api:root\r\n", "api-root-"),
        ("\u202e🙂", "auth0-7"),
        ("", "auth0-7"),
    ],
)
def test_a_name_keeps_its_script_and_nothing_that_deceives(claimed: str, name: str) -> None:
    assert fit_name(claimed, "auth0|7") == name
