"""A table of endpoints with the results of reachability checks."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial

from core.api.status import EndpointStatus
from core.api.views import Reachability
from tui.objects.endpoints import address_of, name_of, scope_rank
from tui.widgets.glyphs import FAULTS, TONE_OF, State
from tui.widgets.table import Column, Table, natural_key

KEYS = (
    ("enter", "Check"),
    ("a", "Check all"),
    ("m", "More scopes"),
    ("o", "Open"),
    ("c", "Copy"),
    ("F", "Port-forward"),
)
"""Key hints of the endpoints."""


@dataclass(frozen=True, slots=True)
class EndpointRow:
    """An endpoint in the table. Until it is checked, it has the state of the component or container `behind` it."""

    endpoint: EndpointStatus
    behind: State = "unknown"

    @property
    def key(self) -> str:
        endpoint = self.endpoint
        place = f"{endpoint.component}/{endpoint.application}/{endpoint.scope}"
        return f"{place}/{endpoint.address}:{endpoint.port}/{endpoint.protocol}"

    @property
    def url(self) -> str:
        """The URL for a browser. An address without a scheme gets http://, since any port may be a web server's."""
        return self.address if "://" in self.address else f"http://{self.address}"

    @property
    def address(self) -> str:
        return address_of(self.endpoint)


Results = Mapping[str, Reachability | None]
"""Results of reachability checks by endpoint key; None while a check is running."""


def endpoint_table(results: Results) -> Table[EndpointRow]:
    """Create an empty table of endpoints, sorted by component and application; rarely needed columns come last."""

    def reachability_text(row: EndpointRow, now: float) -> str:
        if row.key not in results:
            return "not checked"
        result = results[row.key]
        return result.text if result is not None else "checking"

    return Table(
        [
            Column("APPLICATION", lambda row, now: name_of(row.endpoint), _order),
            Column("ADDRESS", lambda row, now: row.address, lambda row: (natural_key(row.address),),
                   shows_state=True, stays=True),
            Column("SCOPE", lambda row, now: row.endpoint.scope, lambda row: (scope_rank(row.endpoint),), worth=1),
            Column("REACH", reachability_text, lambda row: (reachability_text(row, 0),),
                   tone=lambda row: TONE_OF[reachability_state(results, row.key)], stays=True, names=True),
            Column("CONTAINER PORT", lambda row, now: f"{row.endpoint.container_port}/{row.endpoint.protocol.upper()}",
                   lambda row: (row.endpoint.container_port,), right=True),
        ],
        partial(_state, results),
    )  # fmt: skip


def _state(results: Results, row: EndpointRow) -> State:
    """A row's state, from its last check.

    The check may be old, so it never hides a current fault behind the endpoint.
    """
    if row.key not in results:
        return row.behind
    checked = reachability_state(results, row.key)
    return row.behind if row.behind in (*FAULTS, "stale") and checked in ("ready", "unknown") else checked


def reachability_state(results: Results, key: str) -> State:
    """The state of an endpoint according to its reachability check."""
    if key not in results:
        return "unknown"
    result = results[key]
    if result is None:
        return "working"
    return "unknown" if result.reachable is None else "ready" if result.reachable else "failed"


def _order(row: EndpointRow) -> tuple[str, str, int, int]:
    endpoint = row.endpoint
    return (endpoint.component, endpoint.application, endpoint.container_port, scope_rank(endpoint))
