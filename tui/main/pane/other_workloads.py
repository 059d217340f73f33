"""The overview of what a cluster runs beside its document, and of one of its faults."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from core.api.status import ObjectFault, OtherWorkloads
from tui.main.pane.hints import Hints
from tui.main.pane.sheet import Sheet, SheetRow
from tui.state.tree import TreeLine
from tui.widgets.health import object_state
from tui.widgets.text import format_count

_EXPLANATION = "No document declares these, so they count neither for `status` nor for alarms."


def others_overview(line: TreeLine, diagnosis: str, hints: Hints) -> Sheet:
    """`diagnosis` is the sentence of `why` about a fault, once it is known."""
    if (fault := line.fault) is not None:
        keys = [hints.action(name) for name in ("why", "instance-logs", "describe", "edit")]
        return Sheet(line.shown_state, line.title, causes=[diagnosis or fault.cause], keys=keys)
    others = (line.component and line.component.others) or OtherWorkloads()
    rest = others.broken - len(others.faults)
    rows = [*fault_rows(line, others.faults), SheetRow("", f"and {rest:,} more" if rest else "")]
    return Sheet(
        line.shown_state,
        f"{line.title}: {line.note or line.state}",
        "" if others.trouble else format_count(others.workloads, "workload"),
        [others.trouble or _EXPLANATION],
        [hints.action("why")] if others.faults else [],
        {"Faults": rows},
    )


def fault_rows(line: TreeLine, faults: Sequence[ObjectFault]) -> Iterator[SheetRow]:
    """A row for each object that is broken."""
    for fault in faults:
        state = object_state(line.environment, fault) if line.branch.stale_since is None else "stale"
        yield SheetRow(f"{fault.kind} in {fault.namespace}", fault.cause, state)
