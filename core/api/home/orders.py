"""Orders: descriptions of what another process is to do in an environment.

The console hands an order to a background process, and a server stores one with each task.
"""

from __future__ import annotations

from dataclasses import KW_ONLY, asdict, dataclass, field
from typing import Protocol

from core.api.home.foreground import Outcome
from core.api.home.printer import Printer

DEPLOY, DESTROY, MAINTAIN, CHECK_DRIFT = "deploy", "destroy", "maintain", "check-drift"
RESTORE, RECOVER, ROTATE = "restore", "recover", "rotate"
EXPORT, BACKUP, IMPORT, HAND_OVER = "export", "backup", "import", "hand-over"
MOVE_TO_SERVER, MOVE_HOME, DEPLOY_PLAN = "move-to-server", "move-home", "deploy-plan"
REPAIR, VERIFY_BACKUP, FETCH_BACKUP = "repair", "verify-backup", "fetch-backup"
REQUEST_BACKUP = "request-backup"

TERMS = ("accepted", "plan", "passphrase", "author", "retention", "by_alert")
"""The fields of an order that have no effect on its plan."""


@dataclass(frozen=True, slots=True)
class Order:
    """An action with its arguments.

    Attributes:
        action: one of the names above, or the id of a component's action.
        target: the component or part to act on, or the name of a server's backup; empty for the whole environment.
        document: the draft to deploy, based on version `base`. Without one, a server deploys the current document.
        keys: the keys to rotate.
        file: the file to read or write. On a server, its path is relative to the home.
        volume: the only volume to restore, and `into` where it goes: "ENVIRONMENT[/COMPONENT[/CLAIM]]".
        accepted: the names of the losses that the user accepts.
        plan: the id of the stored plan that the run must not exceed.
        passphrase: the file's passphrase in UTF-8. A server seals it before it stores the order.
        author: the user's name in the home that an imported environment comes from.
        retention: how many snapshots to keep, and for how many days.
        by_alert: whether an alert gave the order, which then starts a cool-down.
    """

    action: str
    target: str = ""
    _: KW_ONLY
    document: str | None = None
    base: int = 0
    take_over: tuple[str, ...] = ()
    only: tuple[str, ...] = ()
    count: int = 0
    keys: str = ""
    file: str = ""
    volumes: bool = False
    volume: str = ""
    into: str = ""
    roll_back: bool = False
    accepted: tuple[str, ...] = ()
    plan: int | None = None
    passphrase: bytes = field(default=b"", repr=False)
    author: str = ""
    retention: tuple[int, float] | None = None
    by_alert: bool = False

    def without_terms(self) -> Order:
        """The part of the order that a plan is made for."""
        return Order(**{name: value for name, value in asdict(self).items() if name not in TERMS})


class OrdersApi(Protocol):
    """Runs orders in background processes on this computer, including orders for a server's environments."""

    async def run(self, environment: str, order: Order, printer: Printer) -> Outcome:
        """Start an order, print its report, and raise the error that it ends with, if any.

        The process continues if this call is cancelled.
        """
        ...

    async def cancel(self, environment: str, order: Order) -> None:
        """Stop an order gracefully, or at once on the second call. Raises `Refusal` unless `run` is following it."""
        ...
