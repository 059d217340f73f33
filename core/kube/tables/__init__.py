"""The columns and health of each kind's table, and filters and searches over their rows.

These are pure functions of rows; `core.kube.listings` keeps the rows current.
"""
