"""The body of an event for each chat service; its text mentions nobody, whatever it contains."""

from __future__ import annotations

import html
from collections.abc import Callable, Mapping
from urllib.parse import urlsplit

import msgspec

from core.server.settings import Webhook

_LONGEST = 1900
"""The maximum length of a message.

Discord takes 2000 characters (its docs, "Execute Webhook"), Google Chat 32,000 bytes (`spaces.messages.create`).
"""
_HOSTS = {
    "slack": ("hooks.slack.com",),
    "discord": ("discord.com", "discordapp.com"),
    "google-chat": ("chat.googleapis.com",),
    "teams": ("webhook.office.com", "logic.azure.com", "api.powerplatform.com"),
}


def _slack(text: str) -> object:
    """The body for Slack, with `&`, `<` and `>` escaped.

    These characters begin links and mentions (docs.slack.dev, "Formatting message text").
    """
    return {"text": html.escape(text, quote=False), "mrkdwn": False}


def _plain(text: str) -> object:
    """A body with only a text, for Google Chat and Mattermost.

    Google Chat refuses further fields (ansible/awx#4665); Mattermost needs no more ("Incoming webhooks").
    """
    return {"text": _verbatim(text.replace("@", "@\u200b").replace("<", "<\u200b"))}


def _discord(text: str) -> object:
    return {"content": _verbatim(text), "allowed_mentions": {"parse": []}}


def _teams(text: str) -> object:
    """The body for Microsoft Teams: an Adaptive Card with plain text.

    Workflows take only such cards (learn.microsoft.com, "Create and send messages"), and a TextBlock would be Markdown.
    """
    body = [{"type": "RichTextBlock", "inlines": [{"type": "TextRun", "text": text}]}]
    card = {"$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard", "version": "1.2"}
    attachment = {"contentType": "application/vnd.microsoft.card.adaptive", "contentUrl": None}
    return {"type": "message", "attachments": [attachment | {"content": card | {"body": body}}]}


def _verbatim(text: str) -> str:
    return "```\n" + text.replace("```", "'''")[:_LONGEST] + "\n```"


_BODIES: Mapping[str, Callable[[str], object]] = {
    "slack": _slack,
    "mattermost": _plain,
    "discord": _discord,
    "google-chat": _plain,
    "teams": _teams,
}


def format_of(webhook: Webhook) -> str:
    """The format that the settings name, else that of the URL's service. Discord also accepts Slack's format."""
    url = urlsplit(webhook.url)
    known = (name for name, hosts in _HOSTS.items() if f".{url.hostname}".endswith(tuple(f".{host}" for host in hosts)))
    service = next(known, "json")
    return webhook.format or ("slack" if service == "discord" and url.path.endswith("/slack") else service)


def body_for(webhook: Webhook, event: str) -> bytes:
    """The body to post for an event in JSON."""
    if (name := format_of(webhook)) == "json":
        return event.encode()
    text = msgspec.json.decode(event)["text"]
    return msgspec.json.encode(_BODIES[name](text if len(text) <= _LONGEST else f"{text[: _LONGEST - 1]}…"))
