"""The request that brings an event to each chat service; its text mentions nobody, whatever it contains.

Machines that send alerts get a copy of this module, so it needs only the standard library of Python 3.10.
"""

from __future__ import annotations

import html
import json
from collections.abc import Callable, Mapping
from typing import Literal, get_args
from urllib.parse import urlsplit

Format = Literal["json", "slack", "mattermost", "discord", "google-chat", "teams", "ntfy"]
FORMATS: tuple[Format, ...] = get_args(Format)

_LONGEST = 1900
"""The maximum length of a message.

Discord takes 2000 characters (its docs, "Execute Webhook"), Google Chat 32,000 bytes (`spaces.messages.create`).
"""
_LONGEST_FOR_NTFY = 4000
"""In bytes: ntfy turns a body of more than 4096 into an attachment (docs.ntfy.sh, "Publishing")."""
_HOSTS = {
    "slack": ("hooks.slack.com",),
    "discord": ("discord.com", "discordapp.com"),
    "google-chat": ("chat.googleapis.com",),
    "teams": ("webhook.office.com", "logic.azure.com", "api.powerplatform.com"),
    "ntfy": ("ntfy.sh",),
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


def format_of(address: str, named: str | None) -> str:
    """The `named` format, else that of the address's service. Discord also accepts Slack's format."""
    url = urlsplit(address)
    known = (name for name, hosts in _HOSTS.items() if f".{url.hostname}".endswith(tuple(f".{host}" for host in hosts)))
    service = next(known, "json")
    return named or ("slack" if service == "discord" and url.path.endswith("/slack") else service)


def request_for(address: str, named: str | None, event: str) -> tuple[bytes, dict[str, str]]:
    """The body and the headers to post for an event in JSON."""
    name, fields, headers = format_of(address, named), json.loads(event), {"Content-Type": "application/json"}
    if name == "json":
        return event.encode(), headers
    text = fields["text"] if len(fields["text"]) <= _LONGEST else f"{fields['text'][: _LONGEST - 1]}…"
    if name == "ntfy":
        return _ntfy(text, is_outage=fields.get("health") == "down")
    return json.dumps(_BODIES[name](text), ensure_ascii=False, separators=(",", ":")).encode(), headers


def _ntfy(text: str, *, is_outage: bool) -> tuple[bytes, dict[str, str]]:
    """ntfy takes the text itself as the body, at the address of a topic."""
    body = text.encode()[:_LONGEST_FOR_NTFY].decode(errors="ignore").encode()
    return body, {"Content-Type": "text/plain; charset=utf-8", "X-Priority": "high" if is_outage else "default"}
