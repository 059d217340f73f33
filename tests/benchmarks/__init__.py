"""Figures of this machine, beside a calibration of it."""

from __future__ import annotations

import os

from tui.start import FRAME_RATE

# Textual reads it when it is imported, which the console's command does later.
os.environ.setdefault(*FRAME_RATE)
