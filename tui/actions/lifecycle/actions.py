"""The function of each action in `tui.state.lifecycle_actions`."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping

from core.api.home import orders
from core.api.home.maintenance import Retention
from core.api.home.orders import Order
from core.support.errors import Refusal
from tui.actions.lifecycle.files import back_up, export, save_kubeconfig
from tui.actions.lifecycle.orders import report_order, run_order
from tui.actions.lifecycle.restores import recover
from tui.actions.main_view import MainView
from tui.dialogs.form import Field
from tui.dialogs.question import Question
from tui.lifecycle.asking import (
    ask,
    confirm,
)
from tui.state.console_actions import Offer
from tui.widgets.messages import Notice

_ROTATIONS = {
    "authorities": "Every certificate is replaced, and kubeconfigs with a key of their own stop working.",
    "encryption-key": "Every Secret in etcd is encrypted with a new key, and a snapshot is taken.",
}
_RESTARTS = "Daemons restart in three rounds; with a single control plane, the API is briefly away each time."


async def _maintain(screen: MainView, offer: Offer) -> None:
    name, usual = offer.selection.environment.environment, Retention()
    text = "Takes snapshots, renews certificates that expire soon, defragments etcd, and checks all conditions."
    fields = [
        Field(
            "count",
            "Snapshots to keep",
            "number",
            str(usual.count),
            help="of each cluster; older ones are deleted",
            check=_positive,
        ),
        Field("days", "Days to keep them", "number", str(usual.days), help="older ones are deleted", check=_positive),
    ]
    if values := await ask(screen, Question(f"Maintain {name}", [(text, "text")], "Maintain"), fields):
        retention = int(str(values["count"])), int(str(values["days"]))
        await report_order(screen, f"Maintenance of {name}", name, Order(orders.MAINTAIN, retention=retention))


def _positive(text: str) -> str:
    return "" if int(text) > 0 else "must be 1 or more"


async def _rotate(screen: MainView, offer: Offer) -> None:
    name, cluster = offer.selection.environment.environment, offer.selection.place
    keys, title = offer.action.id.removeprefix("rotate-"), f"{offer.action.title} of {name}/{cluster}"
    text = f"{_ROTATIONS[keys]} {_RESTARTS}"
    if await confirm(screen, f"{title}?", text, "Rotate"):
        await run_order(screen, title, name, Order(orders.ROTATE, cluster, keys=keys))


async def _move(screen: MainView, offer: Offer) -> None:
    status = offer.selection.environment
    if screen.shared.permissions.identity is None:
        raise Refusal("this needs a server, and the home is not logged in to one", fix="`gondolier login URL`")
    action, place = (orders.MOVE_HOME, "this home") if status.server else (orders.MOVE_TO_SERVER, "the server")
    title = f"Move {status.environment} to {place}"
    if await confirm(
        screen, f"{title}?", f"Its keys, history and snapshots move, and only {place} operates it then.", "Move"
    ):
        await report_order(screen, title, status.environment, Order(action))
        screen.action_retry()


async def _send(screen: MainView, offer: Offer) -> None:
    name, team = offer.selection.environment.environment, screen.shared.backend().team
    stored = ", ".join(secret.name for secret in await team.secrets(name)) or "none"
    text = f"Replaces the server's copy with this computer's; the next run uses it. The server has: {stored}."
    field = Field("secret", "Secret", help="file:PATH or env:VARIABLE, as the document names it")
    if values := await ask(screen, Question(f"Send a secret of {name}", [(text, "text")], "Send"), [field]):
        await team.send_secrets(name, [str(values["secret"])])
        screen.show_notice(Notice(f"sent {values['secret']} to the server", "ready"))


FUNCTIONS: Mapping[str, Callable[[MainView, Offer], Awaitable[None]]] = {
    "backup": back_up,
    "maintain": _maintain,
    "export": export,
    "move": _move,
    "send": _send,
    "kubeconfig": save_kubeconfig,
    "rotate-authorities": _rotate,
    "rotate-encryption-key": _rotate,
    "recover": recover,
}
