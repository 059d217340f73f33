"""An environment as a whole: its context, runs, status, backups and restores.

It combines the steps of providers, clusters and workloads, whose own logic does not belong here; start at `runs`.
"""
