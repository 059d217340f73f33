"""The shell of a simulated machine: its parser, its interpreter, and the registries of commands and scripts.

No command is implemented here; those are in `commands`.
"""
