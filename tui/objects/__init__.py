"""Tables and pages of live objects: kinds, endpoints, changes, diagnoses, releases and the pulse.

Actions that change objects belong to `tui.actions`.
"""
