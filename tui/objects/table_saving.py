"""Saves a table of live objects to a file."""

from __future__ import annotations

from core.api.tables import LiveRow
from tui.state.shared import describe_error
from tui.terminal.saving import save
from tui.widgets.messages import Notice
from tui.widgets.table import Table
from tui.widgets.table_columns import table_text


def save_table(table: Table[LiveRow], name: str, now: float) -> Notice:
    """Save the table as tab-separated values, and return the notice with its path or the error."""
    text = table_text(table, now)
    try:
        path = save(name, "tsv", now, text.splitlines())
    except Exception as error:
        return Notice(describe_error(error))
    return Notice(f"saved: {path}", "ready")
