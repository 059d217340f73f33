"""The commands that declare, deploy and show environments.

Commands for the objects in a cluster are in `core.cli.clusters`.
"""
