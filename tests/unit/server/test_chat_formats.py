"""Each chat service gets the body that its docs ask for, and a text that mentions nobody."""

from __future__ import annotations

import json
from typing import Any

import pytest

from core.agent.common.chat_formats import FORMATS, request_for

TEXT = "lab: down: <!channel> <users/all> @everyone ``` & more"


def body(url: str, text: str = TEXT, format: str | None = None) -> Any:
    return json.loads(request_for(url, format, json.dumps({"event": "incident", "text": text}))[0])


@pytest.mark.parametrize(
    ("url", "fields"),
    [
        ("https://hooks.slack.com/services/T/B/x", {"text", "mrkdwn"}),
        ("https://discord.com/api/webhooks/1/x", {"content", "allowed_mentions"}),
        ("https://discord.com/api/webhooks/1/x/slack", {"text", "mrkdwn"}),
        ("https://chat.googleapis.com/v1/spaces/a/messages?key=k", {"text"}),
        ("https://prod-1.westeurope.logic.azure.com/workflows/x", {"type", "attachments"}),
        ("https://not-discord.com/x", {"event", "text"}),
    ],
)
def test_the_url_chooses_the_format(url: str, fields: set[str]) -> None:
    assert body(url).keys() == fields


def test_nobody_is_mentioned() -> None:
    bodies = {name: body("https://chat.example.org", format=name) for name in FORMATS if name != "ntfy"}
    assert "<" not in bodies["slack"]["text"] and bodies["discord"]["allowed_mentions"] == {"parse": []}
    for text in (bodies[name]["text"] for name in ("mattermost", "google-chat")):
        assert "@everyone" not in text and "<users/all>" not in text and text.count("```") == 2
    (block,) = bodies["teams"]["attachments"][0]["content"]["body"]
    assert block["inlines"] == [{"type": "TextRun", "text": TEXT}]


def test_a_long_text_fits_into_discord() -> None:
    assert len(body("https://discord.com/api/webhooks/1/x", "x" * 9000)["content"]) <= 2000


@pytest.mark.parametrize(("health", "priority"), [("down", "high"), ("degraded", "default")])
def test_ntfy_gets_the_text_itself_and_never_an_attachment(health: str, priority: str) -> None:
    content, headers = request_for("https://ntfy.sh/topic", None, json.dumps({"text": "€" * 9000, "health": health}))
    assert set(content.decode()) == {"€"} and len(content) <= 4096
    assert headers["X-Priority"] == priority
