"""Filters and selectors, tested with generated texts."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from core.api.live.filters import parse_filter
from core.api.live.selectors import Requirement, parse_selector, selector_text, selects
from core.support.errors import Refusal

_WORDS = st.text(st.characters(codec="ascii", categories=["Ll", "Nd"]), min_size=1, max_size=8)
_LABELS = st.dictionaries(_WORDS, _WORDS, max_size=4)
_REQUIREMENTS = st.one_of(
    st.builds(
        Requirement, _WORDS, st.sampled_from(["in", "notin"]), st.lists(_WORDS, min_size=1, max_size=3).map(tuple)
    ),
    st.builds(Requirement, _WORDS, st.sampled_from(["exists", "absent"])),
)


@given(st.text(), st.text())
def test_every_text_is_a_valid_filter(typed: str, line: str) -> None:
    assert parse_filter(typed).matches(line) in (True, False)


@given(_WORDS, st.text(st.characters(codec="ascii")))
def test_lower_case_words_ignore_case(word: str, line: str) -> None:
    assert parse_filter(word).matches(line) == (word in line.lower())
    assert parse_filter(word).matches(f"{line}{word.upper()}")


@given(_WORDS, st.text())
def test_the_inverse_matches_the_complement(word: str, line: str) -> None:
    assert parse_filter(f"!{word}").matches(line) is not parse_filter(word).matches(line)


@given(st.lists(_WORDS, min_size=1), st.text(max_size=3))
def test_fuzzy_filters_allow_gaps(parts: list[str], between: str) -> None:
    assert parse_filter(f"-f {''.join(parts)}").matches(between.join(parts))


@given(_WORDS)
def test_fuzzy_filters_need_every_letter(word: str) -> None:
    assert not parse_filter(f"-f {word}#").matches(word)
    assert parse_filter(f"-f {word}").matches(word)


@given(st.lists(_REQUIREMENTS, max_size=4), _LABELS)
def test_a_selector_survives_formatting_and_parsing(requirements: list[Requirement], labels: dict[str, str]) -> None:
    again = parse_selector(selector_text(requirements))
    assert again == tuple(requirements)
    assert selects(again, labels) == all(requirement.matches(labels) for requirement in requirements)


@given(_REQUIREMENTS, _LABELS, _WORDS)
def test_a_selector_may_be_followed_by_a_filter(requirement: Requirement, labels: dict[str, str], word: str) -> None:
    both = parse_filter(f"-l {requirement} {word}")
    assert both.problem == ""
    assert both.matches(word, labels) == requirement.matches(labels)
    assert not both.matches("#", labels)


def test_an_upper_case_letter_makes_the_filter_case_sensitive() -> None:
    assert parse_filter("web").matches("WEB")
    assert not parse_filter("Web").matches("web")


def test_an_invalid_regular_expression_is_matched_literally() -> None:
    assert parse_filter(r"^web-\d+$").matches("web-12")
    assert not parse_filter(r"^web-\d+$").matches("web-x")
    assert parse_filter("web(").matches("a web( b")
    assert not parse_filter("web(").matches("web")


def test_an_invalid_selector_is_reported_and_matches_everything() -> None:
    wrong = parse_filter("-l =web")
    assert "not a valid label selector" in wrong.problem
    assert wrong.matches("anything")


def test_sets_keep_their_spaces() -> None:
    both = parse_filter("-l app in (web, api),tier!=x site")
    assert both.matches("site", {"app": "api"})
    assert not both.matches("site", {"app": "api", "tier": "x"})
    assert not both.matches("other", {"app": "api"})


@pytest.mark.parametrize("text", ["a=b=c", "in (a)", "a b", "a in b"])
def test_an_invalid_selector_is_refused(text: str) -> None:
    with pytest.raises(Refusal, match="not a valid label selector"):
        parse_selector(text)
