"""The dialogs of a proposal, which are wide enough for a fingerprint or several destinations on one line."""

from __future__ import annotations

from tui.dialogs.ask import AskScreen
from tui.dialogs.confirm import ConfirmScreen


class InquiryScreen(AskScreen):
    """A wide form that shows findings above fields with short titles."""

    DEFAULT_CSS = """
    InquiryScreen #dialog { width: 96; max-width: 100%; }
    InquiryScreen FieldLine > StripLine { width: 22; }
    """


class FindingsScreen(ConfirmScreen):
    """A wide confirmation dialog that shows findings above its two answers."""

    DEFAULT_CSS = "FindingsScreen #dialog { width: 96; max-width: 100%; }"
