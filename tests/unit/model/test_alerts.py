"""`alerts` needs a receiver, and takes no URL itself."""

from __future__ import annotations

import pytest
from pydantic import ValidationError

from core.model.schema.duties import Alerts
from core.model.schema.secret import SecretReference
from core.store.secrets import read_secret_url
from core.support.errors import Refusal

HOOK = {"env": "HOOK"}


@pytest.mark.parametrize(
    "fields",
    [
        {},
        {"webhook": "https://ntfy.sh/topic"},
        {"webhook": HOOK, "format": "irc"},
        {"heartbeat": HOOK, "format": "ntfy"},
    ],
)
def test_a_field_that_would_tell_nobody_or_everybody_is_refused(fields: dict[str, object]) -> None:
    with pytest.raises(ValidationError):
        Alerts.model_validate(fields)


@pytest.mark.parametrize(
    "text",
    ["ntfy.sh/topic", "file:///topic", "https:///topic", "https://a:topic", "https://[topic", "https://a/my topic"],
)
def test_a_secret_that_is_no_url_is_refused_without_being_shown(text: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOOK", text)
    with pytest.raises(Refusal, match="variable HOOK is not a URL") as refusal:
        read_secret_url(SecretReference(env="HOOK"))
    assert "topic" not in str(refusal.value)
