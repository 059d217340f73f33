"""The check before a release tells an outdated tag from a series."""

import pytest

from tests.catalogue_tags import fault, later_tags

PUBLISHED = ["1.9.0", "1.37.2", "1.37.10", "1.38.0-alpine", "2.0.0", "7.1-apache", "7.2-apache", "7.2-fpm", "latest"]


def test_later_tags_have_the_same_form() -> None:
    assert later_tags("1.37.2", PUBLISHED) == ["2.0.0", "1.37.10"]
    assert later_tags("7.1-apache", PUBLISHED) == ["7.2-apache"]


@pytest.mark.parametrize(
    ("tag", "text"),
    [("1.37.2", "lacks the fixes of 1.37.10"), ("1.37.10", ""), ("7.1-apache", ""), ("7.0-apache", "is not published")],
)
def test_only_a_missing_or_superseded_release_fails(tag: str, text: str) -> None:
    assert fault(tag, PUBLISHED) == text
