"""Moves the data of anonymous volumes into claims before a run could discard it, or names it as a loss.

`guarding` adds that to a run's graph by the table in `threats`; `on_hosts` and `in_clusters` do the moves.
"""
