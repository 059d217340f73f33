"""The main screen: its tree, pane, header, key line and command prompt.

Its parts know only `BaseScreen`, and import what the first paint does not need on first use.
"""
