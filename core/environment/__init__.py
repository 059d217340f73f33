"""One environment as a whole: its context, its runs, its status and its backups.

It puts the steps of providers, clusters and workloads together; `runs` is the way in.
"""
