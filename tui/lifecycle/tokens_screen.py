"""The tokens and logins of a server."""

from __future__ import annotations

from collections.abc import Mapping
from typing import ClassVar

from textual.binding import Binding, BindingType

from core.agent.common.periods import parse_duration, parse_period
from core.api.access import ROLES, Permission, Token, describe_rights
from tui.dialogs.form import Field
from tui.dialogs.question import Question
from tui.dialogs.value import ValueScreen
from tui.lifecycle.asking import (
    ask,
    confirm,
)
from tui.lifecycle.list_page import ListPage, Row, number_column, text_column, time_column
from tui.state.shared import SharedState
from tui.widgets.table import Column, Table

_FIELDS = (
    Field("name", "Name", help="who or what uses it; the journal shows this name"),
    Field("environments", "Environments", help="names or patterns, such as: lab team-*"),
    Field("role", "Role", "choice", ROLES[0], ROLES, help="each includes those before it"),
    Field(
        "period",
        "Valid for",
        text="90d",
        check=lambda text: "" if parse_period(text) else "enter a period, such as 12h or 90d",
    ),
)


def _table() -> Table[Row[Token]]:
    columns: list[Column[Row[Token]]] = [
        number_column("ID", lambda token: token.id),
        text_column("NAME", lambda token: token.identity.name),
        text_column("KIND", lambda token: token.identity.kind),
        time_column("ENDS", lambda token: token.identity.expires),
        text_column("RIGHTS", lambda token: describe_rights(token.identity), stays=True),
    ]
    return Table(columns, lambda row: "ready")


class TokensScreen(ListPage[Token], inherit_bindings=True):
    """Lists a server's tokens and logins, for its administrators."""

    NAME = "tokens"
    KEYS = (("n", "New token"), ("del", "Revoke"), ("esc", "Back"))
    EMPTY = "the server has no token"
    INTERVAL = 10.0

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("n", "create", "Create a token", id="tokens.new"),
        Binding("delete,backspace", "revoke", "Revoke", id="tokens.revoke"),
    ]

    def __init__(self, shared: SharedState) -> None:
        super().__init__(shared, "Tokens and logins of the server", _table())

    async def read(self) -> Mapping[str, Token]:
        return {str(token.id): token for token in await self.shared.backend().team.tokens()}

    def action_create(self) -> None:
        self.attempt("Create a token", self._create)

    def action_revoke(self) -> None:
        self.with_one("Revoke", self._revoke)

    async def _create(self) -> None:
        question = Question("Create a token", [("Its secret is shown once, on the next page.", "text")], "Create")
        if values := await ask(self, question, _FIELDS):
            name, places = str(values["name"]), tuple(str(values["environments"]).replace(",", " ").split())
            permissions = [Permission(places, role) for role in ROLES if role == values["role"]]
            issued = await self.shared.backend().team.create_token(
                name, parse_duration(str(values["period"])), permissions
            )
            self.app.push_screen(ValueScreen(self.shared, name, "token", issued.secret.encode()))

    async def _revoke(self, token: Token) -> None:
        text = f"Whoever uses it loses these rights within five seconds: {describe_rights(token.identity)}."
        if await confirm(self, f"Revoke token {token.id} of {token.identity.name}?", text, "Revoke"):
            self.show_notice(await self.carry_out(self.shared.backend().team.revoke(f"id:{token.id}")), "ready")
